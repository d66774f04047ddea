// How values enter a table and reach its readers.
#include "dataplane/broker/connection/slow_consumers/value_table.hh"

#include "dataplane/broker/connection/slow_consumers/interval_client.hh"
#include "dataplane/broker/connection/slow_consumers/interval_groups.hh"
#include "dataplane/broker/connection/slow_consumers/value_writer.hh"
#include "protocol/loss_notice.hh"
#include "protocol/put_text.hh"

#include <algorithm>
#include <array>
#include <iterator>
#include <span>
#include <utility>

namespace wirebird::broker {
namespace {

/// Whether the reader has received the value ahead of its release, or has subscribed after it.
bool is_unneeded(const table_value& value, const value_reader& reader) noexcept {
  return reader.progress.flushed_sequence >= value.sequence ||
         reader.progress.joined_sequence >= value.join_limit;
}

/// Reuses the memory of a replaced value.
void copy_value(table_value& to, const value_view& from) {
  protocol::message_op sizes;
  sizes.header_size = to.header_size = static_cast<std::uint32_t>(from.headers.size());
  sizes.total_size = to.size = from.size;
  sizes.has_headers = !from.headers.empty();
  // Two numbers need 24 bytes, but GCC warns unless the copy of a text of over 64 bytes would fit.
  std::array<char, 160> line;
  to.line_size = static_cast<std::uint8_t>(protocol::put_sizes(line.data(), sizes) - line.data());
  const std::size_t bytes = to.line_size + from.headers.size() + from.payload.size();
  if (bytes > to.text.capacity()) std::string().swap(to.text);  // or the capacity would double
  to.text.reserve(bytes);
  to.text.assign(line.data(), to.line_size).append(from.headers).append(from.payload);
  to.mentions_loss = sizes.has_headers && protocol::mentions_loss_header(from.headers);
}

void clear_value(table_value& value) noexcept {
  value.sequence = 0;
  std::string().swap(value.text);
}

}  // namespace

value_table::value_table(interval_group& group, table_readers& owner,
                         reader_list<catch_up_order_tag>& by_catch_up)
    : group_(group), owner_(owner), by_catch_up_(by_catch_up) {
  for (value_reader& each : by_catch_up_) {
    by_flush_.push_back(each);
    ++reader_count_;
  }
  update_sole_client();
}

void value_table::add(value_reader& reader) {
  reader.progress = {.joined_sequence = last_sequence_,
                     .flushed_sequence = last_sequence_,
                     .cursor = last_position_,
                     .caught_up_position = last_position_};
  reader.client->exclude_replaced(replaced_values_);
  by_flush_.push_back(reader);
  ++reader_count_;
  update_sole_client();
  finish_call();
}

void value_table::remove(value_reader& reader, instant now) {
  reader.client->include_replaced(replaced_values_);
  set_retainer(nullptr);
  forget_early_deliveries(reader);
  by_flush_.erase(by_flush_.iterator_to(reader));
  --reader_count_;
  update_sole_client();
  if (reader_count_ == 0) return;
  expire(now, reader.client);
  finish_call();
}

value_row* value_table::find(std::string_view subject, std::uint64_t hash) const noexcept {
  return by_subject_.find(hash, [subject](const value_row& one) { return one.subject == subject; });
}

value_row& value_table::add_row(std::string_view subject, std::uint64_t hash) {
  static_assert(sizeof(value_row) + 64 <= row_bytes);
  value_row& row = rows_.emplace_back();
  row.subject = subject;
  row.hash = hash;
  row.readers = &owner_;
  row.node = std::prev(rows_.end());
  by_subject_.insert(hash, row);
  account({}, {.rows = bytes_of(row)});
  return row;
}

/// Each visited reader has joined or flushed since that value, so the visits cost no more in all
/// than those events did.
void value_table::for_each_flushed_since(std::uint64_t sequence, const auto& visit) {
  for (auto at = by_flush_.rbegin();
       at != by_flush_.rend() && at->progress.flushed_sequence >= sequence; ++at)
    visit(*at);
}

void value_table::store(std::string_view subject, const value_view& value, instant now) {
  const std::uint64_t hash = group_.interest().hash()(subject);
  const std::size_t bytes = value.headers.size() + value.payload.size();
  value_row* known = find(subject, hash);
  // The rows that only slow readers keep must not take the capacity of the others.
  for (; !has_capacity(known, subject, bytes, now); known = find(subject, hash)) {
    if (erase_oldest_row(slow_readers::lose_value, now)) continue;
    drop(known, value, now);
    return finish_call();
  }
  value_row& row = known != nullptr ? *known : add_row(subject, hash);
  const bool leaves_at_once = known == nullptr || row.is_quiet(now);
  if (!row.waiting.empty()) count_replaced(row.waiting);
  for_each_flushed_since(last_sequence_,
                         [](value_reader& each) { each.client->on_unflushed(each); });
  waiting_bytes_ -= row.waiting.text_bytes();
  copy_value(row.waiting, value);
  waiting_bytes_ += row.waiting.text_bytes();
  row.waiting.sequence = row.waiting.join_limit = ++last_sequence_;
  const std::uint64_t previous = std::exchange(row.last_sequence, last_sequence_);
  rows_.splice(rows_.end(), rows_, row.node);
  reserve(row, std::max(row.reserved_bytes, bytes));
  if (leaves_at_once) {
    release(row, now);
  } else if (by_flush_.back().progress.flushed_sequence >= previous &&
             group_.would_delay_first_value(row, now)) {
    // For the readers that have joined since the row's previous value, this is the first one.
    row.waiting.join_limit = previous;
    for_each_flushed_since(previous, [&](value_reader& each) {
      if (each.progress.joined_sequence >= previous) each.client->write_first_value(each, row, now);
    });
  }
  finish_call();
}

void value_table::count_replaced(const table_value& value) {
  std::size_t readers = reader_count_;
  ++replaced_values_;
  for_each_flushed_since(value.join_limit, [&](value_reader& each) {
    if (!is_unneeded(value, each)) return;
    each.client->exclude_replaced(1);
    --readers;
  });
  group_.flow().counts.policy_conflated_msgs.add(readers);
}

/// The waiting value is outdated now, but the interval of its row continues.
void value_table::drop(value_row* row, const value_view& value, instant now) {
  if (row != nullptr && !row->waiting.empty()) {
    count_replaced(row->waiting);
    waiting_bytes_ -= row->waiting.text_bytes();
    clear_value(row->waiting);
    reserve(*row, std::min(row->reserved_bytes, kept_reservation_max));
  }
  for (const value_reader& each : by_flush_) each.client->count_lost(each, value.size, now);
}

std::size_t value_table::on_interval_end(value_row& row, instant now) {
  const std::size_t woken = row.waiting.empty() ? 0 : release(row, now);
  expire(now);
  finish_call();
  return woken;
}

std::size_t value_table::release(value_row& row, instant now) {
  WIREBIRD_ASSERT(!row.waiting.empty());
  account({.released = row.released.text_bytes()}, {.released = row.waiting.text_bytes()});
  waiting_bytes_ -= row.waiting.text_bytes();
  std::swap(row.released, row.waiting);
  clear_value(row.waiting);
  reserve(row, std::min(row.reserved_bytes, kept_reservation_max));
  for_each_flushed_since(row.released.join_limit, [&row](value_reader& each) {
    if (is_unneeded(row.released, each)) ++each.progress.unneeded_releases;
  });
  std::size_t woken = 0;
  for (auto at = by_catch_up_.rbegin();
       at != by_catch_up_.rend() && at->progress.caught_up_position == last_position_;
       ++at, ++woken)
    at->client->on_behind(*at);
  row.position = ++last_position_;
  if (log_.size() >= 2 * rows_.size() + 8) compact_log();
  log_.push_back({row.position, &row, logged_bytes_});
  logged_bytes_ += row_bytes + row.subject.size() + row.released.text_bytes();
  group_.begin_interval(row, now);
  // A large value that leaves at once needs no capacity, but slow readers must not keep many.
  while (limited_bytes().released > group_.released_bytes_max() &&
         free_oldest_text(slow_readers::lose_value, now)) {
  }
  return woken;
}

bool value_table::needs(const value_reader& reader, const value_row& row) const noexcept {
  if (is_unneeded(row.released, reader)) return false;
  if (early_deliveries_.empty()) return true;
  const auto early = early_deliveries_.find({&reader, &row});
  return early == early_deliveries_.end() || early->second != row.position;
}

void value_table::forget_early_deliveries(const value_reader& reader) {
  auto at = early_deliveries_.lower_bound({&reader, nullptr});
  while (at != early_deliveries_.end() && at->first.first == &reader)
    at = early_deliveries_.erase(at);
}

void value_table::move_cursor(value_reader& reader, std::uint64_t position, std::uint64_t counted) {
  reader_progress& progress = reader.progress;
  WIREBIRD_ASSERT(progress.cursor + counted <= position && position <= last_position_);
  const std::uint64_t skipped = position - std::exchange(progress.cursor, position) - counted;
  const std::uint64_t unneeded = std::min(skipped, progress.unneeded_releases);
  progress.unneeded_releases -= unneeded;
  reader.client->count_conflated(skipped - unneeded);
  group_.flow().counts.policy_conflated_msgs.add(skipped - unneeded);
}

void value_table::on_caught_up(value_reader& reader, instant now) {
  WIREBIRD_ASSERT(reader.progress.cursor == last_position_);
  reader.progress.caught_up_position = last_position_;
  reader.list_hook<behind_tag>::unlink();
  by_catch_up_.splice(by_catch_up_.end(), by_catch_up_, by_catch_up_.iterator_to(reader));
  forget_early_deliveries(reader);
  expire(now);
}

bool value_table::serve(value_reader& reader, value_writer& out, instant now) {
  const auto log = std::span(log_).subspan(first_unread_);
  std::uint64_t written = 0;
  for (auto at = std::ranges::upper_bound(log, reader.progress.cursor, {}, &log_entry::position);
       at != log.end(); ++at) {
    if (!at->is_current()) continue;
    if (needs(reader, *at->row)) {
      if (!out.write(*reader.target, at->row->subject, at->row->released)) {
        move_cursor(reader, at->position - 1, written);
        finish_call();
        return false;
      }
      ++written;
    }
    if (!early_deliveries_.empty()) early_deliveries_.erase({&reader, at->row});
  }
  move_cursor(reader, last_position_, written);
  on_caught_up(reader, now);
  finish_call();
  return true;
}

void value_table::flush(value_reader& reader, value_writer& out, instant now) {
  auto at = rows_.end();
  while (at != rows_.begin() && std::prev(at)->last_sequence > reader.progress.flushed_sequence)
    --at;
  std::uint64_t written = 0;
  for (; at != rows_.end(); ++at) {
    if (!at->waiting.empty()) {
      if (!is_unneeded(at->waiting, reader)) out.write(*reader.target, at->subject, at->waiting);
    } else if (at->position > reader.progress.cursor && needs(reader, *at)) {
      out.write(*reader.target, at->subject, at->released);
      ++written;
    }
  }
  reader.progress.flushed_sequence = last_sequence_;
  reader.list_hook<unflushed_tag>::unlink();
  by_flush_.splice(by_flush_.end(), by_flush_, by_flush_.iterator_to(reader));
  move_cursor(reader, last_position_, written);
  on_caught_up(reader, now);
  finish_call();
}

void value_table::flush_subject(value_reader& reader, std::string_view subject, value_writer& out,
                                instant now) {
  value_row* const row = find(subject, group_.interest().hash()(subject));
  if (row == nullptr) return;
  if (!row->waiting.empty() && !is_unneeded(row->waiting, reader)) release(*row, now);
  if (row->position > reader.progress.cursor && needs(reader, *row)) {
    out.write(*reader.target, row->subject, row->released);
    ++reader.progress.unneeded_releases;
    early_deliveries_.insert_or_assign({&reader, row}, row->position);
  }
  finish_call();
}

}  // namespace wirebird::broker
