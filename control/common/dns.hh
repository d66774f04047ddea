#pragma once

// All name lookups of control, by the resolver of the C library. Calls wait for the answer, and
// need files and sockets, so they run in a child process outside the sandbox. Any thread.

#include "control/common/host_port.hh"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::control::dns {

struct answer {
  /// Addresses or SRV targets, each once. Ports are 0 for addresses.
  std::vector<host_port> found{};
  /// The smallest time to live of the records; nothing if the source does not tell.
  std::optional<std::chrono::seconds> ttl{};
  /// Why nothing was found; empty: something was.
  std::string error{};
  /// The error says nothing about whether the name exists: a timeout, or SERVFAIL.
  bool is_temporary = false;
};

/// The IPv4 and IPv6 addresses of `host`, with the search list unless it ends with a dot.
/// `server`: `address:port` of the DNS server to ask; empty: resolve as other programs on this
/// machine do, by hosts file, DNS, mDNS and so on. A server applies to all later calls of the
/// thread.
[[nodiscard]] answer addresses_of(const std::string& host, const std::string& server = {});

/// The targets of the SRV records of `name` (RFC 2782), at most 256, without the final dot. The
/// target `.`, which says that there is no service, is left out. `server`: as above.
[[nodiscard]] answer targets_of(const std::string& name, const std::string& server = {});

}  // namespace wirebird::control::dns
