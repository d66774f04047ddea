#pragma once

#include "control/common/http_client.hh"
#include "control/discovery/registry.hh"

#include <cstdint>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

namespace wirebird::control {

/// etcd's version 3 by its JSON gateway. Each server has the key /wirebird/SERVICE/ID with a lease,
/// each instance of an HTTP service /wirebird/SERVICE.http/ID. One range of keys covers both.
class etcd final : public registry {
 public:
  explicit etcd(const discovery_settings&);

  [[nodiscard]] std::string name() const override { return "etcd"; }
  void announce() override;
  void withdraw() override;
  [[nodiscard]] std::vector<server_entry> next_view() override;

 private:
  /// Logs in if there is a user. Throws for every answer but 200.
  [[nodiscard]] boost::json::value call(const std::string& target, boost::json::value asked);
  void log_in();
  void put();

  discovery_settings settings_;
  http_client http_;
  std::string servers_prefix_, instances_prefix_;
  std::string lease_;     ///< empty: none
  std::string revision_;  ///< of the last view; empty: there was none
  bool is_logged_in_ = false;
};

}  // namespace wirebird::control
