#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird::control {

/// A host and a port; as text `host:port`, an IPv6 address in brackets.
struct host_port {
  std::string host;  ///< a name, or an address without brackets
  std::uint16_t port = 0;

  /// `text`: `host:port`, perhaps as a URL with a scheme, user and path, which are ignored.
  /// returns: port 0 for malformed text.
  [[nodiscard]] static host_port parse(std::string_view text);
  [[nodiscard]] std::string text() const;
  /// returns: whether `host` is an IPv4 or IPv6 address.
  [[nodiscard]] bool is_address() const;
  /// returns: whether `host` is an address that means every interface: 0.0.0.0 or ::.
  [[nodiscard]] bool is_unspecified() const;
  [[nodiscard]] auto operator<=>(const host_port&) const = default;
};

}  // namespace wirebird::control
