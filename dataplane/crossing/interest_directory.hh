#pragma once

#include "dataplane/base/cache_line.hh"
#include "dataplane/base/time.hh"
#include "dataplane/crossing/interest_table.hh"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

namespace wirebird::crossing {

/// Until when new interest counts as recent (broker/subjects/recent_interest.hh).
struct alignas(cache_line_bytes) recent_times {
  std::atomic<instant> last{instant{}};
  std::array<std::atomic<instant>, 1024> by_hash{};
};

/// Everything that the workers share about interest. INTEREST.md has the protocol. It needs every
/// access to be sequentially consistent.
struct interest_directory {
  static constexpr std::size_t key_cells = 32'768;
  static constexpr std::size_t shape_cells = 4096;
  static constexpr std::size_t inner_cells_per_shape_cell = 4;
  static constexpr std::size_t all_cells =
      key_cells + shape_cells * (1 + inner_cells_per_shape_cell);

  /// The workers that keep a copy of one class of interest (broker/subjects/interest_mirror.hh).
  struct mirror_set {
    std::atomic<std::uint64_t> workers{0};  ///< one bit each
    std::atomic<std::uint64_t> epoch{0};    ///< grows after each addition of a worker
  };

  explicit interest_directory(std::size_t workers) : table(workers) {}

  recent_times recent;
  interest_table table;
  std::array<mirror_set, 8> mirrors;
  /// Grows after each change of `cells`.
  alignas(cache_line_bytes) std::atomic<std::uint64_t> changes{0};
  /// Summaries of the table, which only grow. A key cell serves the keys with its hash: its upper
  /// half counts their changes, and its lower half their holders. A shape cell serves the first
  /// tokens with its hash, and has a bit for each shape of pattern that has begun with one of them.
  /// An outdated bit costs a lookup one more hash, and may lengthen the parent of a shared plan.
  /// Patterns with inner wildcards have too many shapes for that cell, so they share one bit of it
  /// and continue in its inner cells. The first of those counts like a key cell for all of these
  /// patterns, and the others have the bits of their shapes. A leading `*` counts as an inner
  /// wildcard, and as a first token like any other.
  alignas(cache_line_bytes) std::array<std::atomic<std::uint64_t>, all_cells> cells{};
};

}  // namespace wirebird::crossing
