#pragma once

#include <cstdint>
#include <span>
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
  /// The host or the port may be part of a login with an unescaped slash or comma.
  bool may_be_secret = false;
  /// Why this entry of a list is unusable. An attempt to connect to it fails with this text.
  std::string defect{};

  /// Reads one URL in a form that docs/library.md lists. Throws a failure that names the reason
  /// and quotes no part of the text.
  [[nodiscard]] static server_url parse(std::string_view text);
  /// `text`: URLs separated by commas. Applies share_tls_demand(). A wrong host or port gives
  /// its entry a `defect`; other errors are thrown.
  [[nodiscard]] static std::vector<server_url> parse_list(std::string_view text);
  /// For messages. It contains no part of the login.
  [[nodiscard]] std::string text() const;
  [[nodiscard]] bool is_local() const noexcept { return over != transport::tcp; }
  [[nodiscard]] const std::string& tls_name() const noexcept {
    return certified_name.empty() ? host : certified_name;
  }
};

/// Throws a failure unless one of the URLs has no defect.
const server_url& first_usable(std::span<const server_url>);

/// If one URL demands TLS, all do, because they all get the same credentials (NATS ADR-40).
void share_tls_demand(std::span<server_url>) noexcept;

/// An IPv6 address may have a zone.
[[nodiscard]] bool is_ip_address(const std::string& host);

}  // namespace wirebird::client
