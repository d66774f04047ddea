#pragma once

#include "dataplane/base/time.hh"

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace wirebird::agent {

/// Limits the errors of clients in the log: errors_of_client_max of one client and
/// errors_of_all_max in all within a second. It counts the others. Main thread.
class line_limit {
 public:
  /// `client`: its id, 0 for all connections without one. `prefix`: the beginning of its lines.
  /// returns: whether this error becomes a line.
  [[nodiscard]] bool admit(std::uint64_t client, std::string_view prefix, instant now);
  /// Lines that give the number of omitted errors, once the second is over.
  [[nodiscard]] std::vector<std::string> take_summary(instant now);
  /// Whether take_summary() must be called again.
  [[nodiscard]] bool has_more_to_tell() const noexcept { return left_out_ > 0; }

 private:
  struct client_lines {
    std::uint32_t written = 0;
    std::uint64_t left_out = 0;
    std::string prefix;  ///< set once an error was omitted
  };

  instant began_{};
  std::uint32_t written_ = 0;
  std::uint64_t left_out_ = 0;            ///< omitted in all
  std::uint64_t left_out_of_others_ = 0;  ///< omitted because of the limit for all clients
  std::unordered_map<std::uint64_t, client_lines> clients_;  ///< at most errors_of_all_max
};

}  // namespace wirebird::agent
