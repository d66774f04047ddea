#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace wirebird::config {

/// The parts of a URL that say where to connect and as which user.
struct url {
  std::string scheme;  ///< lower case; may be empty
  std::string host;    ///< `HOST:PORT` or `HOST`, IPv6 in brackets, as written
  bool has_user = false;
  std::string user;
  std::optional<std::string> password;  ///< nothing: there is no colon behind the user
  std::string error;                    ///< Go's words; not empty: the text is no URL
};

/// Reads a URL as Go's net/url does, since nats-server accepts and refuses what that accepts and
/// refuses: `a:1` is a URL without a host, `127.0.0.1:1` is none.
[[nodiscard]] url parse_url(std::string_view text);
/// returns: the URL without a user and a password, for logs and for `--effective`.
[[nodiscard]] std::string without_credentials(std::string_view text);

}  // namespace wirebird::config
