// How a value table stays within its limits, and frees what its readers have passed.
#include "dataplane/broker/connection/slow_consumers/client_backlog.hh"
#include "dataplane/broker/connection/slow_consumers/interval_client.hh"
#include "dataplane/broker/connection/slow_consumers/interval_groups.hh"
#include "dataplane/broker/connection/slow_consumers/value_table.hh"
#include "dataplane/broker/limits.hh"

#include <algorithm>
#include <span>
#include <utility>

namespace wirebird::broker {

std::size_t value_table::pending_bytes(const value_reader& reader) const noexcept {
  if (sole_client_ != nullptr) return bytes_.total();
  const auto log = std::span(log_).subspan(first_unread_);
  const auto next = std::ranges::upper_bound(log, reader.progress.cursor, {}, &log_entry::position);
  // Outdated releases are in this difference too, so the table's size has to bound it.
  const std::uint64_t unread = next == log.end() ? 0 : logged_bytes_ - next->logged_bytes;
  return std::min<std::size_t>(waiting_bytes_ + unread, bytes_.total());
}

const table_bytes& value_table::limited_bytes() const noexcept {
  return sole_client_ != nullptr ? sole_client_->unshared_bytes() : bytes_;
}

bool value_table::has_capacity(const value_row* row, std::string_view subject, std::size_t bytes,
                               instant now) const noexcept {
  const std::size_t reserved = row == nullptr ? 0 : row->reserved_bytes;
  if (bytes <= reserved) return true;
  const bool leaves_at_once = row == nullptr || row->is_quiet(now);
  const std::size_t wanted = leaves_at_once ? std::min(bytes, kept_reservation_max) : bytes;
  const std::size_t other_rows = limited_bytes().rows - (row == nullptr ? 0 : bytes_of(*row));
  // A single row always fits the limit.
  if (wanted > reserved && other_rows > 0 &&
      other_rows + row_bytes + subject.size() + wanted > group_.pending_max())
    return false;
  // table_readers::has_memory_for() has admitted the first value.
  return last_sequence_ == 0 || by_catch_up_.back().client->may_grow_table(bytes_.total() + bytes);
}

value_reader* value_table::first_behind(const value_row& row) const noexcept {
  for (value_reader& each : by_catch_up_) {
    if (each.progress.caught_up_position >= row.position) break;
    if (each.progress.cursor < row.position) return &each;
  }
  return nullptr;
}

void value_table::skip(value_reader& reader, const value_row& row, instant now) {
  const bool is_lost = needs(reader, row);
  if (is_lost) reader.client->count_lost(reader, row.released.size, now);
  early_deliveries_.erase({&reader, &row});
  move_cursor(reader, row.position, is_lost ? 1 : 0);
}

bool value_table::free_oldest_text(slow_readers slow, instant now) {
  while (first_unread_ < log_.size() && !log_[first_unread_].is_current()) ++first_unread_;
  if (first_unread_ == log_.size()) return false;
  value_row& row = *log_[first_unread_].row;
  for (value_reader& each : by_catch_up_) {
    if (each.progress.caught_up_position >= row.position) break;
    if (each.progress.cursor >= row.position) continue;
    if (slow == slow_readers::keep_value) return false;
    skip(each, row, now);
  }
  account({.released = row.released.text_bytes()}, {});
  std::string().swap(row.released.text);
  ++first_unread_;
  return true;
}

bool value_table::erase_oldest_row(slow_readers slow, instant now) {
  while (first_live_ < log_.size() && !log_[first_live_].is_current()) ++first_live_;
  first_unread_ = std::max(first_unread_, first_live_);
  if (first_live_ == log_.size()) return false;
  const value_row& row = *log_[first_live_].row;
  if (!row.is_quiet(now)) return false;
  if (first_unread_ == first_live_ && !free_oldest_text(slow, now)) return false;
  account({.rows = bytes_of(row)}, {});
  by_subject_.erase(row.hash, row);
  rows_.erase(row.node);
  ++first_live_;
  return true;
}

/// The client has the same two limits as if it read its tables alone. A single table is bounded by
/// its own limits.
bool value_table::may_retain(const interval_client& client) const noexcept {
  const table_bytes& retained = client.retained_bytes();
  if (retained == bytes_) return true;
  return retained.rows <= group_.pending_max() &&
         retained.released <= group_.released_bytes_max() && client.may_retain_rows();
}

void value_table::expire(instant now, const interval_client* leaving) {
  for (;;) {
    while (free_oldest_text(slow_readers::keep_value, now)) {
    }
    while (erase_oldest_row(slow_readers::keep_value, now)) {
    }
    const value_row* const oldest = first_unread_ < log_.size() ? log_[first_unread_].row : nullptr;
    const bool is_retained = oldest != nullptr && sole_client_ == nullptr && oldest->is_quiet(now);
    value_reader* const slowest = is_retained ? first_behind(*oldest) : nullptr;
    set_retainer(slowest != nullptr ? slowest->client : nullptr);
    if (slowest == nullptr || slowest->client == leaving || may_retain(*slowest->client)) break;
    skip(*slowest, *oldest, now);
  }
}

void value_table::set_retainer(interval_client* client) noexcept {
  if (retainer_ != nullptr) retainer_->replace_retained_bytes(retained_bytes_, {});
  retainer_ = client;
  retained_bytes_ = bytes_;
  if (client != nullptr) client->replace_retained_bytes({}, retained_bytes_);
}

void value_table::compact_log() {
  std::vector<log_entry> current;
  current.reserve(rows_.size());
  std::size_t passed = 0;
  for (std::size_t i = first_live_; i < log_.size(); ++i) {
    if (!log_[i].is_current()) continue;
    current.push_back(log_[i]);
    if (i < first_unread_) ++passed;
  }
  log_ = std::move(current);
  first_live_ = 0;
  first_unread_ = passed;
}

void value_table::account(const table_bytes& before, const table_bytes& after) noexcept {
  bytes_.replace(before, after);
  if (sole_client_ != nullptr) sole_client_->replace_unshared_bytes(before, after);
}

void value_table::reserve(value_row& row, std::size_t bytes) noexcept {
  account({.rows = std::exchange(row.reserved_bytes, bytes)}, {.rows = bytes});
}

void value_table::update_sole_client() noexcept {
  if (sole_client_ != nullptr) sole_client_->replace_unshared_bytes(bytes_, {});
  sole_client_ = reader_count_ == 1 ? by_flush_.front().client : nullptr;
  if (sole_client_ != nullptr) sole_client_->replace_unshared_bytes({}, bytes_);
}

void value_table::finish_call() noexcept {
  constexpr std::size_t early_delivery_bytes = 64;
  const std::size_t all =
      sizeof *this + bytes_.total() + early_deliveries_.size() * early_delivery_bytes;
  if (all != charge_.bytes())
    charge_.set(by_catch_up_.back().client->owner().terms().account->record, all);
  if constexpr (is_checking_build) verify();
}

}  // namespace wirebird::broker
