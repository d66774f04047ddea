#pragma once

#include <string>
#include <string_view>

namespace wirebird::broker {

/// Looks for the headers of Jaeger, Zipkin or W3C Trace Context in a header block.
/// returns: those headers as a JSON object of lists if they mark the request as sampled; otherwise
/// an empty string.
[[nodiscard]] std::string sampled_trace_headers(std::string_view block);

}  // namespace wirebird::broker
