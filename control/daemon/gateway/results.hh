#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace wirebird::control::gateway {

/// What became of a request. For all but the first two, the gateway answers by itself.
enum class result : std::uint8_t {
  answered,
  service_error,
  healthy,
  options,
  malformed,
  forbidden,
  foreign_page,
  foreign_loopback,
  bad_path,
  bad_method,
  slow_request,
  shared_subject,
  long_body,
  long_head,
  unknown_coding,
  bad_service,
  no_responders,
  no_version,
  busy,
  unavailable,
  timeout,
  loop,
};

struct result_text {
  std::string_view name;  ///< in metrics and in the response
  unsigned status;
  std::string_view message;
};

/// In the order of `result`.
inline constexpr auto result_texts = std::to_array<result_text>({
    {"answered", 0, ""},
    {"service_error", 0, ""},
    {"healthy", 200, "the gateway takes requests"},
    {"options", 200, "the service takes GET, HEAD and POST"},
    {"malformed", 400, "the request is malformed"},
    {"forbidden", 403, "the gateway may not call this service"},
    {"foreign_page", 403, "a web page of another origin needs an entry in cors_origins"},
    {"foreign_loopback", 403,
     "the service has announced a loopback address from another machine, which needs proxy_allow"},
    {"bad_path", 404, "the path names no service"},
    {"bad_method", 405, "the service does not take this method"},
    {"slow_request", 408, "the request took too long to arrive"},
    {"shared_subject", 409, "other versions of the service answer the same subject"},
    {"long_body", 413, "the request is too long"},
    {"long_head", 431, "the head of the request is too long"},
    {"unknown_coding", 501, "the only transfer coding is chunked"},
    {"bad_service", 502, "no instance of the service gave a valid response"},
    {"no_responders", 503, "no instance of the service runs"},
    {"no_version", 503, "no instance of the service has this version"},
    {"busy", 503, "too many requests wait for the service"},
    {"unavailable", 503, "the gateway is not logged in, or the server leaves"},
    {"timeout", 504, "the service did not answer in time"},
    {"loop", 508, "the request has passed too many proxies"},
});
static_assert(result_texts.size() == static_cast<std::size_t>(result::loop) + 1);

/// Why the gateway closed a connection without a whole response.
enum class cut_reason : std::uint8_t {
  max_connections,
  max_memory,
  stalled,
  broken_response,
  client_gone,
  proxy_header
};
inline constexpr std::array<std::string_view, 6> cut_names{
    "max_connections", "max_memory", "stalled", "broken_response", "client_gone", "proxy_header"};

}  // namespace wirebird::control::gateway
