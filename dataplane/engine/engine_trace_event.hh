#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::engine {

/// What one stream has done with a traced message.
struct traced_storage {
  std::string stream{};  ///< empty if the engine has refused the message
  std::string subject{};
  bool has_no_interest = false;
  std::string error{};
};

/// Reads a trace event of the storage engine, which compresses it if the traced message had
/// `Accept-Encoding`. returns: the steps that concern storage; nothing if the event is malformed.
[[nodiscard]] std::optional<std::vector<traced_storage>> read_engine_trace_event(
    std::string_view payload);

}  // namespace wirebird::engine
