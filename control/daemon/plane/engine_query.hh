#pragma once

#include <chrono>
#include <string>

namespace wirebird::control {

/// A monitoring request to the storage engine, whose response an endpoint needs.
struct engine_query {
  std::string name;     ///< such as `JSZ`
  std::string options;  ///< JSON
  std::chrono::seconds timeout{};
  bool proves_silence = false;  ///< after its timeout, the engine counts as silent
  bool is_optional = false;     ///< it is not sent to a silent engine
  /// A follower answers this request without its options, so that it lists nothing in vain.
  bool is_for_leader = false;
  std::string response{};  ///< in its envelope; empty if there was none
};

}  // namespace wirebird::control
