#pragma once

#include "control/config/rows/row.hh"
#include "protocol/url.hh"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

/// Fields that the blocks for links to other servers have in common.
namespace wirebird::config {

/// Messages name a URL by its position in its list, as in `route url 2`, and never quote it.
[[nodiscard]] std::string url_name(std::string_view kind, std::size_t number);
/// returns: Go's error, or the refusal of an `@` behind the host; empty if the URL is valid.
[[nodiscard]] std::string url_fault(const protocol::url&);
/// `name`: what an error calls the URL. returns: nothing after an error.
[[nodiscard]] std::optional<route_url> read_link_url(reading&, const position&, std::string written,
                                                     const std::string& name);
/// A URL with a user is printed as the `variable`, since it may have a password.
[[nodiscard]] value link_url_value(const route_url&, std::string variable);
[[nodiscard]] bool is_same_url(const route_url&, const route_url&);
/// Reads `connect_backoff`: a duration, or `true`, which is nats-server's 30 seconds.
void read_link_backoff(reading&, const entry&, duration& longest);
template <auto... Path>
inline constexpr read_by<read_link_backoff, Path...> as_backoff("duration; true: 30s");

/// `kind` and `field`: what nats-server's error calls the link and the option.
result<> check_advertise(const std::string& address, const std::string& kind,
                         const std::string& field);

}  // namespace wirebird::config
