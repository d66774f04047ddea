#include "dataplane/broker/flow/policy/value_table.hh"

#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/flow/policy/interval_client.hh"
#include "dataplane/broker/flow/policy/interval_groups.hh"
#include "protocol/loss_notice.hh"
#include "protocol/put_text.hh"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

namespace wirebird::broker {
namespace {

/// A row, its places in the list, the index and the log, and the line of a value.
constexpr std::size_t value_row_bytes = 320;
static_assert(sizeof(value_row) + 64 <= value_row_bytes);
/// A reader with its places in two lists and an index, and an entry of its `taken`.
constexpr std::size_t value_reader_bytes = sizeof(value_reader) + 128;
constexpr std::size_t taken_release_bytes = 64;
/// A row pays for a value up to this size even if that does not wait, so the next one has room.
constexpr std::size_t paid_value_bytes_max = 512;

bool knows(const value_reader& reader, const table_value& value) noexcept {
  return reader.seen >= value.number || reader.joined >= value.known_from;
}

std::size_t text_bytes_of(const table_value& value) noexcept {
  return value.text.empty() ? 0 : value.text.capacity();
}

/// Reuses the memory of a replaced value.
void copy_value(table_value& to, const value_view& from) {
  protocol::message_op sizes;
  sizes.header_size = to.header_size = static_cast<std::uint32_t>(from.headers.size());
  sizes.total_size = to.size = from.size;
  sizes.has_headers = !from.headers.empty();
  std::array<char, 64> line;
  to.line_size = static_cast<std::uint8_t>(protocol::put_sizes(line.data(), sizes) - line.data());
  const std::size_t bytes = to.line_size + from.headers.size() + from.payload.size();
  if (bytes > to.text.capacity()) std::string().swap(to.text);  // or it would double
  to.text.reserve(bytes);
  to.text.assign(line.data(), to.line_size).append(from.headers).append(from.payload);
  to.mentions_loss = sizes.has_headers && protocol::mentions_loss_header(from.headers);
}

}  // namespace

value_table::value_table(interval_group& group, table_key key)
    : group_(group), key_(std::move(key)) {
  while (is_shared() && sets_.size() <= key_.imports.size())
    sets_.push_back(std::make_shared<reader_set>());
}

void value_table::add(value_reader& reader) {
  reader.table = this;
  reader.joined = reader.seen = ticks_;
  reader.cursor = reader.caught_up = releases_;
  reader.replaced_base = replaced_;
  reader.by_seen = by_seen_.insert(by_seen_.end(), &reader);
  reader.by_cursor = by_cursor_.insert(by_cursor_.end(), &reader);
  for (std::size_t i = 0; i < sets_.size(); ++i)
    group_.interest().move_into(*sets_[i], i == 0 ? *reader.by : *reader.shadows[i - 1]);
  find_sole_client();
  charge();
}

void value_table::remove(value_reader& reader, instant now) {
  report_replaced(reader);
  pin(nullptr);
  taken_ -= reader.taken.size();
  by_seen_.erase(reader.by_seen);
  by_cursor_.erase(reader.by_cursor);
  for (std::size_t i = 0; i < sets_.size(); ++i)
    group_.interest().move_out_of(*sets_[i], i == 0 ? *reader.by : *reader.shadows[i - 1]);
  find_sole_client();
  if (!empty()) expire(now, reader.client);
}

void value_table::report_replaced(value_reader& reader) const noexcept {
  reader.client->count_conflated(replaced_ - std::exchange(reader.replaced_base, replaced_));
}

value_row* value_table::find(std::string_view subject, std::uint64_t hash) const noexcept {
  return by_subject_.find(hash, [subject](const value_row& one) { return one.subject == subject; });
}

value_row& value_table::add_row(std::string_view subject, std::uint64_t hash) {
  value_row& row = rows_.emplace_back();
  row.subject = subject;
  row.hash = hash;
  row.table = this;
  row.place = std::prev(rows_.end());
  by_subject_.insert(hash, row);
  count(&table_bytes::kept, 0, value_row_bytes + subject.size());
  return row;
}

/// Each of these readers has joined or flushed since that tick, which has paid for the visit.
void value_table::for_each_since(std::uint64_t tick, const auto& visit) {
  for (auto at = by_seen_.rbegin(); at != by_seen_.rend() && (*at)->seen >= tick; ++at) visit(**at);
}

void value_table::store(std::string_view subject, const value_view& value, instant now) {
  const std::uint64_t hash = group_.interest().hash()(subject);
  const std::size_t bytes = value.headers.size() + value.payload.size();
  value_row* known = find(subject, hash);
  // The rows that only slow readers keep must not take the room of the others.
  for (; !has_room(known, subject, bytes, now); known = find(subject, hash))
    if (!erase_oldest(true, now)) return drop(known, value, now);
  value_row& row = known != nullptr ? *known : add_row(subject, hash);
  const bool leaves = known == nullptr || row.is_quiet(now);
  if (!row.waiting.empty()) count_replaced(row.waiting);
  for_each_since(ticks_, [](value_reader& each) { each.client->on_unflushed(each); });
  copy_value(row.waiting, value);
  row.waiting.number = row.waiting.known_from = ++ticks_;
  const std::uint64_t previous = std::exchange(row.last_number, ticks_);
  rows_.splice(rows_.end(), rows_, row.place);
  pay(row, std::max(row.paid_bytes, bytes));
  if (leaves) {
    release_row(row, now);
  } else if (by_seen_.back()->seen >= previous && group_.rests_long(row, now)) {
    // For the readers that have joined since the previous tick, this is the first value.
    row.waiting.known_from = previous;
    for_each_since(previous, [&](value_reader& each) {
      if (each.joined >= previous) each.client->write_first_value(each, row, now);
    });
  }
  charge();
}

void value_table::count_replaced(const table_value& value) {
  std::size_t readers = by_seen_.size();
  ++replaced_;
  for_each_since(value.known_from, [&](value_reader& each) {
    if (!knows(each, value)) return;
    ++each.replaced_base;
    --readers;
  });
  group_.flow().counts.policy_conflated_msgs.add(readers);
}

/// The waiting value is outdated now, but the rest of its row continues.
void value_table::drop(value_row* row, const value_view& value, instant now) {
  if (row != nullptr && !row->waiting.empty()) {
    count_replaced(row->waiting);
    row->waiting.number = 0;
    std::string().swap(row->waiting.text);
    pay(*row, std::min(row->paid_bytes, paid_value_bytes_max));
  }
  for (value_reader* const each : by_seen_) each->client->count_lost(*each, value.size, now);
  charge();
}

std::size_t value_table::on_rest_over(value_row& row, instant now) {
  const std::size_t woken = row.waiting.empty() ? 0 : release_row(row, now);
  expire(now);
  return woken;
}

std::size_t value_table::release_row(value_row& row, instant now) {
  count(&table_bytes::released, text_bytes_of(row.released), text_bytes_of(row.waiting));
  std::swap(row.released, row.waiting);
  row.waiting.number = 0;
  std::string().swap(row.waiting.text);
  pay(row, std::min(row.paid_bytes, paid_value_bytes_max));
  for_each_since(row.released.known_from, [&row](value_reader& each) {
    if (knows(each, row.released)) ++each.known_ahead;
  });
  std::size_t woken = 0;
  for (auto at = by_cursor_.rbegin(); at != by_cursor_.rend() && (*at)->caught_up == releases_;
       ++at, ++woken)
    (*at)->client->on_behind(**at);
  row.position = ++releases_;
  if (log_.size() >= 2 * rows_.size() + 8) compact_log();
  log_.push_back({row.position, &row});
  group_.rest(row, now);
  // A large value that leaves at once needs no room in the limit, but slow readers must not keep
  // many of them.
  const std::size_t most =
      group_.pending_max() + group_.flow().limits.max_payload + policy_window_bytes;
  const table_bytes& counted = sole_client_ != nullptr ? sole_client_->own_tables : bytes_;
  while (counted.released > most && pass_oldest(true, now)) {
  }
  return woken;
}

bool value_table::needs(const value_reader& reader, const value_row& row) const noexcept {
  if (knows(reader, row.released)) return false;
  const auto taken = taken_ == 0 ? reader.taken.end() : reader.taken.find(&row);
  return taken == reader.taken.end() || taken->second != row.position;
}

void value_table::forget_taken(value_reader& reader, const value_row& row) {
  if (taken_ != 0) taken_ -= reader.taken.erase(&row);
}

void value_table::move_cursor(value_reader& reader, std::uint64_t position, std::uint64_t handled) {
  const std::uint64_t skipped = position - std::exchange(reader.cursor, position) - handled;
  const std::uint64_t known = std::min(skipped, reader.known_ahead);
  reader.known_ahead -= known;
  reader.client->count_conflated(skipped - known);
  group_.flow().counts.policy_conflated_msgs.add(skipped - known);
}

void value_table::on_caught_up(value_reader& reader, instant now) {
  WIREBIRD_ASSERT(reader.cursor == releases_ && reader.known_ahead == 0);
  reader.caught_up = releases_;
  reader.list_hook<behind_tag>::unlink();
  by_cursor_.splice(by_cursor_.end(), by_cursor_, reader.by_cursor);
  taken_ -= reader.taken.size();
  reader.taken.clear();
  expire(now);
}

bool value_table::serve(value_reader& reader, value_writer& out, instant now) {
  const auto log = std::span(log_).subspan(passed_);
  std::uint64_t written = 0;
  for (auto at = std::ranges::upper_bound(log, reader.cursor, {}, &release::position);
       at != log.end(); ++at) {
    if (!at->is_last()) continue;
    if (needs(reader, *at->row)) {
      if (!out.write(*reader.by, at->row->subject, at->row->released)) {
        move_cursor(reader, at->position - 1, written);
        return false;
      }
      ++written;
    }
    forget_taken(reader, *at->row);
  }
  move_cursor(reader, releases_, written);
  on_caught_up(reader, now);
  return true;
}

void value_table::flush(value_reader& reader, value_writer& out, instant now) {
  auto at = rows_.end();
  while (at != rows_.begin() && std::prev(at)->last_number > reader.seen) --at;
  std::uint64_t written = 0;
  for (; at != rows_.end(); ++at) {
    if (!at->waiting.empty()) {
      if (!knows(reader, at->waiting)) out.write(*reader.by, at->subject, at->waiting);
    } else if (at->position > reader.cursor && needs(reader, *at)) {
      out.write(*reader.by, at->subject, at->released);
      ++written;
    }
  }
  reader.seen = ticks_;
  reader.list_hook<unflushed_tag>::unlink();
  by_seen_.splice(by_seen_.end(), by_seen_, reader.by_seen);
  move_cursor(reader, releases_, written);
  on_caught_up(reader, now);
}

void value_table::flush_subject(value_reader& reader, std::string_view subject, value_writer& out,
                                instant now) {
  value_row* const row = find(subject, group_.interest().hash()(subject));
  if (row == nullptr) return;
  if (!row->waiting.empty() && !knows(reader, row->waiting)) release_row(*row, now);
  if (row->position > reader.cursor && needs(reader, *row)) {
    out.write(*reader.by, row->subject, row->released);
    ++reader.known_ahead;
    if (reader.taken.insert_or_assign(row, row->position).second) ++taken_;
  }
  charge();
}

bool value_table::has_room(const value_row* row, std::string_view subject, std::size_t bytes,
                           instant now) const noexcept {
  const std::size_t paid = row == nullptr ? 0 : row->paid_bytes;
  if (bytes <= paid) return true;
  const bool leaves = row == nullptr || row->is_quiet(now);
  const std::size_t wanted = leaves ? std::min(bytes, paid_value_bytes_max) : bytes;
  const std::size_t own = row == nullptr ? 0 : value_row_bytes + subject.size() + paid;
  // The tables that a client reads alone share its limit. A single row always has room in it.
  const std::size_t others =
      (sole_client_ != nullptr ? sole_client_->own_tables : bytes_).kept - own;
  if (wanted > paid && others > 0 &&
      others + value_row_bytes + subject.size() + wanted > group_.pending_max())
    return false;
  return most_current().client->may_grow_table(bytes_.kept + bytes_.released + bytes);
}

value_reader* value_table::first_behind(const value_row& row) const noexcept {
  for (value_reader* const each : by_cursor_) {
    if (each->caught_up >= row.position) break;
    if (each->cursor < row.position) return each;
  }
  return nullptr;
}

void value_table::skip(value_reader& reader, const value_row& row, instant now) {
  const bool is_lost = needs(reader, row);
  if (is_lost) reader.client->count_lost(reader, row.released.size, now);
  forget_taken(reader, row);
  move_cursor(reader, row.position, is_lost ? 1 : 0);
}

bool value_table::pass_oldest(bool drops, instant now) {
  while (passed_ < log_.size() && !log_[passed_].is_last()) ++passed_;
  if (passed_ == log_.size()) return false;
  value_row& row = *log_[passed_].row;
  for (value_reader* const each : by_cursor_) {
    if (each->caught_up >= row.position) break;
    if (each->cursor >= row.position) continue;
    if (!drops) return false;
    skip(*each, row, now);
  }
  count(&table_bytes::released, text_bytes_of(row.released), 0);
  std::string().swap(row.released.text);
  ++passed_;
  return true;
}

bool value_table::erase_oldest(bool drops, instant now) {
  while (first_ < log_.size() && !log_[first_].is_last()) ++first_;
  passed_ = std::max(passed_, first_);
  if (first_ == log_.size()) return false;
  const value_row& row = *log_[first_].row;
  if (!row.is_quiet(now) || (passed_ == first_ && !pass_oldest(drops, now))) return false;
  count(&table_bytes::kept, value_row_bytes + row.subject.size() + row.paid_bytes, 0);
  by_subject_.erase(row.hash, row);
  rows_.erase(row.place);
  ++first_;
  return true;
}

void value_table::expire(instant now, const interval_client* leaving) {
  for (;;) {
    while (pass_oldest(false, now)) {
    }
    while (erase_oldest(false, now)) {
    }
    const value_row* const oldest = passed_ < log_.size() ? log_[passed_].row : nullptr;
    const bool is_pinned = oldest != nullptr && sole_client_ == nullptr && oldest->is_quiet(now);
    value_reader* const slowest = is_pinned ? first_behind(*oldest) : nullptr;
    pin(slowest != nullptr ? slowest->client : nullptr);
    // A single table has its own limit.
    if (slowest == nullptr || slowest->client == leaving ||
        slowest->client->pinned_bytes <= std::max<std::size_t>(group_.pending_max(), bytes()))
      break;
    skip(*slowest, *oldest, now);
  }
  if (rows_.empty()) compact_log();
  charge();
}

void value_table::pin(interval_client* by) noexcept {
  if (pinned_by_ != nullptr) pinned_by_->pinned_bytes -= pinned_bytes_;
  pinned_by_ = by;
  pinned_bytes_ = bytes();
  if (by != nullptr) by->pinned_bytes += pinned_bytes_;
}

void value_table::compact_log() {
  std::vector<release> kept;
  kept.reserve(rows_.size());
  std::size_t passed = 0;
  for (std::size_t i = first_; i < log_.size(); ++i) {
    if (!log_[i].is_last()) continue;
    kept.push_back(log_[i]);
    if (i < passed_) ++passed;
  }
  log_ = std::move(kept);
  first_ = 0;
  passed_ = passed;
}

void value_table::count(std::size_t table_bytes::*sum, std::size_t before,
                        std::size_t after) noexcept {
  // The unsigned difference wraps, so it also lowers a sum.
  bytes_.*sum += after - before;
  if (sole_client_ != nullptr) sole_client_->own_tables.*sum += after - before;
}

void value_table::pay(value_row& row, std::size_t bytes) noexcept {
  count(&table_bytes::kept, std::exchange(row.paid_bytes, bytes), bytes);
}

void value_table::find_sole_client() noexcept {
  const table_bytes all = bytes_;
  count(&table_bytes::kept, all.kept, 0);
  count(&table_bytes::released, all.released, 0);
  sole_client_ = by_seen_.size() == 1 ? by_seen_.front()->client : nullptr;
  count(&table_bytes::kept, 0, all.kept);
  count(&table_bytes::released, 0, all.released);
}

void value_table::charge() noexcept {
  const std::size_t all =
      sizeof *this + bytes() + by_seen_.size() * value_reader_bytes + taken_ * taken_release_bytes;
  if (all != charge_.bytes()) charge_.set(most_current().by->owner->terms().account->record, all);
}

}  // namespace wirebird::broker
