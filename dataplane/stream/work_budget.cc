#include "dataplane/stream/work_budget.hh"

#include <algorithm>
#include <chrono>

namespace wirebird::stream {

namespace {

/// An iteration has a fixed cost of one or two microseconds.
constexpr duration short_slice = std::chrono::microseconds(40);
constexpr duration long_slice = std::chrono::microseconds(500);
/// Slices stay short for this long after input from a sparse connection.
constexpr duration sparse_memory = std::chrono::milliseconds(250);
/// A longer time for the sparse connections of one iteration means that the worker was preempted.
constexpr duration sparse_time_max = std::chrono::milliseconds(1);
/// Input waits for output for this many iterations at most, since the output may be another's.
constexpr unsigned skipped_max = 6;
/// Slow system calls can make these iterations so long that a modest publisher would never catch
/// up.
constexpr int skipped_slices_max = 16;

}  // namespace

bool work_budget::has_sparse_clients() const noexcept {
  return has_clock() && now_ < sparse_at_ + sparse_memory;
}

duration work_budget::slice() const noexcept {
  return has_sparse_clients() ? short_slice : long_slice;
}

duration work_budget::grant_backlog(duration sparse_time) noexcept {
  // The output of a few sparse connections leaves first, but not twice in a row.
  const bool gives_way = has_sparse_input_ && skipped_ == 0 && sparse_time < slice();
  if (skipped_ == 0) skipped_since_ = now_;
  const bool may_wait =
      skipped_ < skipped_max && now_ - skipped_since_ < skipped_slices_max * slice();
  if (gives_way || (is_output_behind() && may_wait)) {
    ++skipped_;
    return duration::zero();
  }
  skipped_ = 0;
  // A turn may take a whole slice, so none begins late. A crowd of sparse connections gets no more
  // time than the backlog.
  return std::clamp(sparse_time, slice() * 2 / 3, sparse_time_max);
}

}  // namespace wirebird::stream
