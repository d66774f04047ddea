#pragma once

#include "control/cluster/types.hh"

#include <chrono>
#include <set>
#include <string>
#include <vector>

struct ares_channeldata;

namespace wirebird::control {

/// Looks up addresses of servers with the time that each answer is good for. Uses the machine's
/// hosts file and DNS servers, or the server it is given. One thread uses an object; a lookup waits
/// for the answer. Failures are exceptions derived from std::exception.
class dns {
 public:
  struct answer {
    std::set<host_port> servers;
    std::chrono::seconds ttl{};  ///< smallest of all records
  };

  /// `server`: `address:port`; empty: those of the machine.
  explicit dns(const std::string& server);
  ~dns();
  dns(const dns&) = delete;
  dns& operator=(const dns&) = delete;

  /// `name`: `host:port` for its A and AAAA records; or, with `_` in front, the name of SRV
  /// records (RFC 2782), whose targets are looked up in turn.
  [[nodiscard]] answer look_up(const std::string& name);

 private:
  /// Waits until no query is open.
  void wait();
  /// returns: the status of c-ares.
  [[nodiscard]] int add_addresses(const std::string& host, std::uint16_t port, answer&);

  ares_channeldata* channel_ = nullptr;
};

}  // namespace wirebird::control
