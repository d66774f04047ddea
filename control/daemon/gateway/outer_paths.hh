#pragma once

#include <cstdint>
#include <string>
#include <string_view>

// An HTTP service names its resources without the `/NAME` that clients of the gateway need. These
// functions translate the fields of a response that hold such paths. Any thread.
namespace wirebird::control::gateway {

/// The request that a response belongs to.
struct proxied_request {
  std::string_view prefix;  ///< `/NAME@VERSION`
  std::string_view path;    ///< as the service got it
  std::string_view host;    ///< the value of `Host` that the service got
  std::string_view instance_host;
  std::uint16_t instance_port = 0;
  bool keeps_urls = false;  ///< only a `Location` that is a path changes
};

/// Translates a `Location` (RFC 9110, section 10.2.2) that is a path, or a URI of the instance. A
/// URI of the gateway may lead to another service, so it changes only if it is the request's own
/// path with a slash added.
[[nodiscard]] std::string outer_location(std::string_view location, const proxied_request&);

/// Translates the `Path` of a `Set-Cookie` (RFC 6265, section 5.2.4). `Path=/` stays: services
/// share such cookies, and those named `__Host-` may have no other path.
[[nodiscard]] std::string outer_cookie(std::string_view cookie, std::string_view prefix);

}  // namespace wirebird::control::gateway
