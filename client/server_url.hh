#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::client {

enum class transport : std::uint8_t { tcp, unix_socket, shared_memory };

/// Where a server is, and how a client logs in there.
struct server_url {
  std::string user_info{};  ///< `USER:PASSWORD` or `TOKEN`, with %XX; empty: none
  std::string host{};       ///< an IPv6 address without brackets; or the path of a Unix socket
  std::string port{};
  bool demands_tls = false;
  std::string certified_name{};  ///< the name that its certificate must have; empty: `host`
  transport over = transport::tcp;
  std::string address{};  ///< one IP address of `host`, after the lookup
  bool is_announced = false;

  /// Reads one URL in a form that docs/library.md lists. Throws a failure that names the reason
  /// and the position of the URL in its list, and quotes no part of the text.
  [[nodiscard]] static server_url parse(std::string_view text, std::size_t position = 1);
  /// Reads URLs that are separated by commas. If one demands TLS, all do, because they all get the
  /// same credentials (NATS ADR-40). returns: `all` with these URLs at its end.
  [[nodiscard]] static std::vector<server_url> parse_list(std::string_view text,
                                                          std::vector<server_url> all = {});
  /// For messages. It contains no part of the login.
  [[nodiscard]] std::string text() const;
  [[nodiscard]] bool is_local() const noexcept { return over != transport::tcp; }
  [[nodiscard]] const std::string& tls_name() const noexcept {
    return certified_name.empty() ? host : certified_name;
  }
};

/// An IPv6 address may have a zone.
[[nodiscard]] bool is_ip_address(const std::string& host);

}  // namespace wirebird::client
