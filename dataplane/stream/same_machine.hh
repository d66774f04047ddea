#pragma once

#include "dataplane/base/loopback.hh"
#include "dataplane/stream/connection.hh"
#include "dataplane/stream/websocket_link.hh"

namespace wirebird::stream {

/// Whether the program at the other end runs on this machine. A client behind a local proxy does
/// not, provided that the proxy says so with a PROXY header or with `X-Forwarded-For`.
[[nodiscard]] inline bool is_on_this_machine(connection& wire) noexcept {
  if (wire.process().is_local) return true;
  const auto is_own = [own = wire.local().address](const ip_address& address) {
    return is_loopback(address) || address == own;
  };
  const websocket_link* const upgraded = wire.websocket();
  return is_own(wire.remote().address) && is_own(wire.peer().address) &&
         (upgraded == nullptr || !upgraded->forwarded_for);
}

}  // namespace wirebird::stream
