#include "dataplane/broker/connection/slow_consumers/held_messages.hh"

#include "dataplane/base/check.hh"
#include "protocol/subject.hh"
#include "protocol/subject_sets.hh"
#include "protocol/writer.hh"

#include <algorithm>
#include <charconv>
#include <utility>
#include <vector>

namespace wirebird::broker {

namespace {

/// An entry, its place in the index, and what the allocator adds to its text.
constexpr std::size_t held_entry_bytes = sizeof(held_messages::entry) + 48;
static_assert(held_entry_bytes <= 120, "the manual names this size");
constexpr std::size_t held_charge_step_bytes = 16 * 1024;

/// Writes into `text`, whose memory is reused unless that would waste much of it.
void write_held_text(std::string& text, const offered_message& message) {
  const std::size_t size = protocol::size_of(message.line) + message.tail.size();
  if (text.capacity() < size || text.capacity() > size + size / 4 + 16) std::string().swap(text);
  text.resize(size);
  std::ranges::copy(message.tail, protocol::write(text.data(), message.line));
}

bool has_pattern_for(const auth::slow_consumer_rule& rule, std::string_view subject,
                     const auto& relation) noexcept {
  constexpr std::string_view inbox = "_INBOX.";
  const bool is_inbox = subject.starts_with(inbox);
  return std::ranges::any_of(rule.subjects, [&](const std::string& pattern) {
    return (!is_inbox || pattern.starts_with(inbox)) && relation(pattern, subject);
  });
}

}  // namespace

bool is_value_subject(const auth::slow_consumer_rule& rule, std::string_view subject) noexcept {
  return has_pattern_for(rule, subject, protocol::matches);
}

bool may_match_value(const auth::slow_consumer_rule& rule, std::string_view subscription) noexcept {
  return has_pattern_for(rule, subscription, protocol::overlap);
}

void held_messages::entry::assign(const offered_message& message) {
  const protocol::message_op& line = message.line;
  write_held_text(text, message);
  shared = message.shared != nullptr ? share(*message.shared) : nullptr;
  shared_from = message.shared_from;
  size = line.total_size;
  key_size = static_cast<std::uint16_t>(line.subject.size() + 1 + line.sid.size());
  key_begin = line.has_headers ? 5 : 4;
  is_value = message.is_value;
  is_released = message.is_released;
  hidden = message.hides_line ? static_cast<std::uint32_t>(protocol::size_of(line)) : 0;
}

bool held_messages::entry::write_to(stream::send_queue& out) const {
  if (!out.append_copy(as_bytes(text).subspan(hidden))) return false;
  if (shared != nullptr) shared->refer_to(out, shared_from);
  return true;
}

std::string_view held_messages::entry::headers(std::string& buffer) const {
  if (text.front() != 'H') return {};
  const std::size_t line_size = text.find('\n') + 1;
  const std::size_t begin = text.rfind(' ', text.rfind(' ', line_size - 1) - 1) + 1;
  std::size_t header_size = 0;
  std::from_chars(text.data() + begin, text.data() + line_size, header_size);
  if (shared == nullptr) return std::string_view(text).substr(line_size, header_size);
  std::size_t from = shared_from;
  buffer.clear();
  for (const slice& piece : shared->pieces()) {
    const std::size_t skipped = std::min<std::size_t>(from, piece.size());
    from -= skipped;
    buffer.append(as_text(piece.bytes()).substr(skipped, header_size - buffer.size()));
  }
  return buffer;
}

bool held_messages::entry::write_to(stream::send_queue& out, std::size_t header_size,
                                    std::string_view block) const {
  const bool had_headers = text.front() == 'H';
  const std::size_t line_size = text.find('\n') + 1;
  std::size_t names_end = text.rfind(' ', line_size - 1);
  if (had_headers) names_end = text.rfind(' ', names_end - 1);
  std::string made(had_headers ? "" : "H");
  made.append(text, 0, names_end + 1).append(std::to_string(block.size())).append(" ");
  made.append(std::to_string(size - header_size + block.size())).append("\r\n").append(block);
  if (shared == nullptr) made.append(text, line_size + header_size);
  if (!out.append_copy(as_bytes(made))) return false;
  if (shared != nullptr)
    shared->refer_to(out, shared_from + static_cast<std::uint32_t>(header_size));
  return true;
}

void held_messages::set_rule(const auth::slow_consumer_rule& next) {
  if (next == rule_) return;
  const bool keeps_last = next.policy == protocol::slow_consumer_policy::keep_last;
  const bool begins_interval = next.interval != duration::zero() && rule_.interval != next.interval;
  const bool begins_reports = next.report_loss && losses_ == nullptr;
  rule_ = next;
  if (!next.report_loss) losses_.reset();
  if (begins_reports) losses_ = std::make_unique<loss_ledger>();
  for (entry& each : entries_) {
    // Should keep_last return, a message in one of these places would overtake those added
    // meanwhile.
    if (!keeps_last || begins_interval) {
      unindex(each);
      each.is_deferred = begins_interval;
    }
  }
  for (entry& each : entries_) {
    if (each.is_reply()) continue;
    classify(each);
    if (begins_interval) index(each, find_same_key(each));  // for has_message()
    if (begins_reports) each.gap = losses_->on_held(each.sid());
  }
}

void held_messages::classify(entry& one) const noexcept {
  if (one.is_value && !rule_.subjects.empty())
    one.is_value = is_value_subject(rule_, one.key().substr(0, one.key().find(' ')));
}

bool held_messages::exceeds(const held_limits& most) const noexcept {
  return entries_.size() > 1 && (bytes() > most.bytes || heap_bytes_ > most.heap_bytes ||
                                 shared_bytes_ > most.shared_bytes);
}

std::uint32_t held_messages::hash_of(std::string_view subject,
                                     std::string_view sid) const noexcept {
  return static_cast<std::uint32_t>(hash_(subject, hash_(sid)));
}

held_messages::entry* held_messages::find_same_key(entry& one) const noexcept {
  const std::string_view key = one.key();
  const std::size_t space = key.find(' ');
  one.hash = hash_of(key.substr(0, space), key.substr(space + 1));
  const auto is_same = [key](const entry& other) { return other.key() == key; };
  const auto is_deferred = [&](const entry& other) { return other.is_deferred && is_same(other); };
  entry* const deferred = has_deferred() ? by_key_.find(one.hash, is_deferred) : nullptr;
  return deferred != nullptr ? deferred : by_key_.find(one.hash, is_same);
}

bool held_messages::has_message(std::string_view subject, std::string_view sid) const noexcept {
  return by_key_.size() != 0 && by_key_.find(hash_of(subject, sid), [&](const entry& one) {
    return one.sid() == sid && one.key_size == subject.size() + 1 + sid.size() &&
           one.key().starts_with(subject);
  }) != nullptr;
}

void held_messages::index(entry& one, entry* earlier) {
  if (earlier != nullptr && earlier->is_deferred == one.is_deferred) unindex(*earlier);
  one.is_indexed = true;
  by_key_.insert(one.hash, one);
}

void held_messages::unindex(entry& one) noexcept {
  if (one.is_indexed) by_key_.erase(one.hash, one);
  one.is_indexed = false;
}

drop_outcome held_messages::add(const offered_message& message, const held_limits& most,
                                bool replaces) {
  // The last message may exceed the limits. Otherwise small ones would pass where large ones fail.
  if (rule_.policy == protocol::slow_consumer_policy::drop_newest && exceeds(most)) {
    if (losses_ != nullptr) losses_->add_behind(message.line.sid);
    return {{1, message.line.total_size}};
  }
  entry new_entry;
  new_entry.text = std::move(reusable_text_);
  new_entry.assign(message);
  classify(new_entry);
  add_to_sums(new_entry);
  if (losses_ != nullptr) new_entry.gap = losses_->on_held(new_entry.sid());
  drop_outcome outcome;
  if (rule_.policy == protocol::slow_consumer_policy::keep_last)
    append_or_replace(std::move(new_entry), replaces, outcome);
  else
    entries_.push_back(std::move(new_entry));
  if (losses_ != nullptr) move_front_gap_to_ledger();
  return outcome;
}

void held_messages::append_or_replace(entry&& next, bool replaces, drop_outcome& outcome) {
  entry* const earlier = find_same_key(next);
  if (earlier == nullptr || !replaces || (next.is_released && !earlier->is_value)) {
    next.is_deferred = has_deferred() || (earlier != nullptr && !replaces);
    return index(entries_.emplace_back(std::move(next)), earlier);
  }
  ++outcome.dropped.messages;
  outcome.dropped.bytes += earlier->size;
  outcome.replaced += earlier->is_value ? 1U : 0U;
  subtract_from_sums(*earlier);
  if (losses_ != nullptr) {
    const std::uint64_t gap =
        std::uint64_t{next.gap} + earlier->gap + (earlier->is_value ? 0U : 1U);
    next.gap = static_cast<std::uint32_t>(std::min<std::uint64_t>(gap, UINT32_MAX));
    losses_->add_before(next.sid(), gap - next.gap);
    losses_->on_left(next.sid());
  }
  next.is_indexed = true;
  next.is_deferred = earlier->is_deferred;
  reusable_text_ = std::move(earlier->text);
  *earlier = std::move(next);
}

drop_outcome held_messages::replace_outdated() {
  std::vector<entry> deferred;
  for (; has_deferred(); entries_.pop_back()) {
    unindex(entries_.back());
    deferred.push_back(std::move(entries_.back()));
  }
  std::ranges::reverse(deferred);
  drop_outcome outcome;
  for (entry& each : deferred) {
    each.is_deferred = false;
    if (each.is_reply())
      entries_.push_back(std::move(each));
    else
      append_or_replace(std::move(each), true, outcome);
  }
  if (losses_ != nullptr) move_front_gap_to_ledger();
  return outcome;
}

void held_messages::move_front_gap_to_ledger() {
  if (!entries_.empty() && entries_.front().gap != 0)
    losses_->add_before(entries_.front().sid(), std::exchange(entries_.front().gap, 0));
}

void held_messages::add_reply(std::string_view reply) {
  const bool is_deferred = has_deferred();
  if (!entries_.empty() && entries_.back().is_reply())
    subtract_from_sums(entries_.back());
  else
    entries_.emplace_back().is_deferred = is_deferred;
  entries_.back().text.append(reply);
  add_to_sums(entries_.back());
}

void held_messages::pop_front(bool is_lost) {
  WIREBIRD_ASSERT(!entries_.empty());
  entry& first = entries_.front();
  unindex(first);
  if (losses_ != nullptr && !first.is_reply()) {
    if (is_lost) losses_->add_before(first.sid(), 1);
    losses_->on_left(first.sid());
  }
  subtract_from_sums(first);
  if (!first.is_reply()) reusable_text_ = std::move(first.text);
  entries_.pop_front();
  if (losses_ != nullptr) move_front_gap_to_ledger();
}

void held_messages::add_to_sums(const entry& one) noexcept {
  heap_bytes_ += held_entry_bytes + one.text.size();
  if (one.shared != nullptr) shared_bytes_ += one.shared->block_bytes();
  if (one.is_reply()) reply_bytes_ += one.text.size();
}

void held_messages::subtract_from_sums(const entry& one) noexcept {
  WIREBIRD_ASSERT(heap_bytes_ >= held_entry_bytes + one.text.size());
  WIREBIRD_ASSERT(!one.is_reply() || reply_bytes_ >= one.text.size());
  heap_bytes_ -= held_entry_bytes + one.text.size();
  if (one.shared != nullptr) shared_bytes_ -= one.shared->block_bytes();
  if (one.is_reply()) reply_bytes_ -= one.text.size();
}

void held_messages::charge_to(const std::shared_ptr<accounts::account_record>& account) noexcept {
  charge_.set(account, heap_bytes_ - heap_bytes_ % held_charge_step_bytes);
}

}  // namespace wirebird::broker
