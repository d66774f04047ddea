#pragma once

#include "control/server/network/transport.hh"
#include "protocol/route/link_kind.hh"

#include <cstdint>
#include <string>

namespace wirebird::agent {

/// The listener for one kind of links. Main thread.
class link_listener {
 public:
  explicit link_listener(protocol::link_kind kind) noexcept : kind_(kind) {}

  /// `port`: 0 for any free one. returns: one sentence on why not, or an empty text.
  [[nodiscard]] std::string bind(transport&, const std::string& host, std::uint16_t port);
  /// Peers can connect from now on, if it is bound. returns: likewise.
  [[nodiscard]] std::string listen(transport&) const;

  /// 0 unless it is bound.
  [[nodiscard]] std::uint16_t port() const noexcept { return port_; }
  /// `host:port`.
  [[nodiscard]] const std::string& address() const noexcept { return address_; }

 private:
  [[nodiscard]] std::string error(const std::string& cause) const;

  protocol::link_kind kind_;
  std::uint16_t port_ = 0;
  std::string address_;
};

}  // namespace wirebird::agent
