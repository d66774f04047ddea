#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// Splits URLs and addresses. Views point into the argument. No error quotes its input, because a
/// password may stand anywhere in a malformed URL.
namespace wirebird::protocol {

/// The parts of `HOST`, `HOST:PORT`, `[HOST]` or `[HOST]:PORT`.
struct authority {
  std::string_view host;                   ///< without brackets
  std::optional<std::string_view> port{};  ///< the text behind the last colon, which may be empty
  /// The words of Go's net.SplitHostPort if brackets do not pair, or if the host lacks them.
  std::string_view error{};
};

[[nodiscard]] authority split_authority(std::string_view text) noexcept;
/// As Go's net.JoinHostPort: a host with colons gets brackets.
[[nodiscard]] std::string join_host_port(std::string_view host, std::uint16_t port);

/// The parts of `[SCHEME://][LOGIN@]AUTHORITY[REST]`, which are neither checked nor decoded.
struct url_parts {
  std::optional<std::string> scheme{};  ///< in lower case
  std::string_view after_scheme{};
  std::optional<std::string_view> login{};  ///< ends at the last `@` before the first slash
  std::string_view authority{};
  std::string_view rest{};  ///< the path, the query and the fragment
};

[[nodiscard]] url_parts split_url(std::string_view text);

/// A URL that has passed the checks of Go. After an error, all other members are empty.
struct url {
  std::string scheme{};  ///< in lower case; may be empty
  std::string host{};    ///< `HOST:PORT` or `HOST`, with an IPv6 address in brackets
  bool has_user = false;
  std::string user{};
  std::optional<std::string> password{};  ///< nothing if no colon follows the user
  std::string rest{};                     ///< as written behind the host, or else the scheme
  std::string error{};                    ///< Go's words, if the text is no URL
};

/// Reads a URL as Go's net/url does, since nats-server accepts and refuses what that accepts and
/// refuses: `a:1` is a URL without a host, and `127.0.0.1:1` is none.
[[nodiscard]] url parse_url(std::string_view text);
/// returns: the URL without its login, for logs and for `--effective`. If it is malformed or has an
/// `@` behind the host, nothing of it is shown.
[[nodiscard]] std::string without_credentials(std::string_view text);

}  // namespace wirebird::protocol
