// The invariants of a value table, by their numbers in its header.
#include "dataplane/base/check.hh"
#include "dataplane/broker/connection/slow_consumers/value_table.hh"

#include <algorithm>

namespace wirebird::broker {

/// The checks visit every reader and row. A large table therefore gets them only once in as many
/// calls, or a load on a build with assertions would take quadratic time.
void value_table::verify() noexcept {
  constexpr std::size_t small_table_size = 64;
  WIREBIRD_ASSERT(first_live_ <= first_unread_ && first_unread_ <= log_.size());
  WIREBIRD_ASSERT(last_position_ + replaced_values_ <= last_sequence_);
  WIREBIRD_ASSERT(rows_.size() == by_subject_.size());
  WIREBIRD_ASSERT((sole_client_ != nullptr) == (reader_count_ == 1));
  const std::size_t size = reader_count_ + rows_.size();
  if (size > small_table_size && ++unverified_calls_ < size) return;
  unverified_calls_ = 0;
  verify_readers();
  verify_rows();
}

void value_table::verify_readers() const noexcept {
  WIREBIRD_ASSERT(by_flush_.size() == reader_count_ && by_catch_up_.size() == reader_count_);
  std::uint64_t previous = 0;
  for (const value_reader& each : by_flush_) {
    const reader_progress& at = each.progress;
    WIREBIRD_ASSERT(each.readers == &owner_);
    // 1
    WIREBIRD_ASSERT(at.joined_sequence <= at.flushed_sequence);
    WIREBIRD_ASSERT(at.flushed_sequence <= last_sequence_);
    WIREBIRD_ASSERT(at.caught_up_position <= at.cursor);
    WIREBIRD_ASSERT(at.cursor + at.unneeded_releases <= last_position_);
    // 2
    WIREBIRD_ASSERT(each.list_hook<unflushed_tag>::is_linked() ==
                    (at.flushed_sequence < last_sequence_));
    WIREBIRD_ASSERT(each.list_hook<behind_tag>::is_linked() ||
                    at.caught_up_position == last_position_);
    // 3
    WIREBIRD_ASSERT(previous <= at.flushed_sequence);
    previous = at.flushed_sequence;
  }
  previous = 0;
  for (const value_reader& each : by_catch_up_) {
    WIREBIRD_ASSERT(previous <= each.progress.caught_up_position);
    previous = each.progress.caught_up_position;
  }
  for (const auto& [key, position] : early_deliveries_)
    WIREBIRD_ASSERT(key.first->progress.caught_up_position < position);
}

void value_table::verify_rows() const noexcept {
  std::uint64_t lowest_cursor = last_position_;
  for (const value_reader& each : by_flush_)
    lowest_cursor = std::min(lowest_cursor, each.progress.cursor);
  // 4
  std::size_t current_entries = 0;
  for (std::size_t i = first_live_; i < log_.size(); ++i) {
    const log_entry& entry = log_[i];
    WIREBIRD_ASSERT(i == first_live_ || log_[i - 1].position < entry.position);
    if (!entry.is_current()) continue;
    ++current_entries;
    WIREBIRD_ASSERT(entry.row->released.text.empty() == (i < first_unread_));
    WIREBIRD_ASSERT(i >= first_unread_ || entry.position <= lowest_cursor);
  }
  WIREBIRD_ASSERT(current_entries == rows_.size());
  // 3 and 5
  table_bytes sum;
  std::size_t waiting = 0;
  std::uint64_t previous = 0;
  for (const value_row& row : rows_) {
    WIREBIRD_ASSERT(previous < row.last_sequence && row.last_sequence <= last_sequence_);
    previous = row.last_sequence;
    WIREBIRD_ASSERT(row.waiting.text.size() <= row.waiting.line_size + row.reserved_bytes);
    WIREBIRD_ASSERT(row.waiting.empty() ||
                    (row.waiting.sequence == row.last_sequence && row.is_linked()));
    sum.replace({}, {.rows = bytes_of(row), .released = row.released.text_bytes()});
    waiting += row.waiting.text_bytes();
  }
  WIREBIRD_ASSERT(sum == bytes_ && waiting == waiting_bytes_);
}

}  // namespace wirebird::broker
