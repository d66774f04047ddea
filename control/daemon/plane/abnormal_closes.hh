#pragma once

#include "control/daemon/plane/memory_view.hh"
#include "protocol/plane/memory_layout.hh"

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// returns: whether a connection ends for this reason in normal operation. Load balancers' health
/// checks and programs that exit cause read and write errors.
[[nodiscard]] inline bool is_routine_close(std::string_view reason) noexcept {
  return reason == "Client Closed" || reason == "Server Shutdown" || reason == "Read Error" ||
         reason == "Write Error";
}

/// Keeps the latest closed connections of each abnormal reason, which routine closes push out of
/// the workers' ring. It reads each row of that ring once. On the loop.
///
/// Invariant: the rows are in the order of their ends, and each connection has at most one.
class abnormal_closes {
 public:
  using row = protocol::plane::connection_row;

  /// Takes the connections that have closed since the last call.
  void follow(const memory_view&);
  void add(const row&);
  /// Adds its rows that `closed` lacks, in place of the oldest routine ones if there would be more
  /// than `rows_max`. They take at most half of that. `closed`: in the order of their ends.
  void restore(std::vector<row>& closed, std::size_t rows_max) const;
  /// returns: the slow consumers that were closed at `since_ns` or later, newest first.
  [[nodiscard]] std::vector<row> slow_consumers(std::int64_t since_ns) const;

  /// The server has about 25 reasons, so all rows together take about 1 MB.
  static constexpr std::size_t rows_per_reason = 32;

 private:
  std::vector<row> rows_;
  std::vector<std::uint64_t> totals_;  ///< `closed_total` of each worker at the last follow()
};

}  // namespace wirebird::control
