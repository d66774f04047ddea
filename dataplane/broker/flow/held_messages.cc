#include "dataplane/broker/flow/held_messages.hh"

#include "dataplane/base/check.hh"
#include "protocol/writer.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

namespace {

/// An entry, its place in the index, and what the allocator adds to its text.
constexpr std::size_t held_entry_bytes = sizeof(held_messages::entry) + 48;
constexpr std::size_t held_charge_step_bytes = 16 * 1024;

/// Writes into `text`, whose memory is reused unless that would waste much of it.
void write_held_text(std::string& text, const offered_message& message) {
  const std::size_t size = protocol::size_of(message.line) + message.tail.size();
  if (text.capacity() < size || text.capacity() > size + size / 4 + 16) std::string().swap(text);
  text.resize(size);
  std::ranges::copy(message.tail, protocol::write(text.data(), message.line));
}

}  // namespace

bool held_messages::entry::write_to(stream::send_queue& out) const {
  if (!out.append_copy(as_bytes(text).subspan(hidden))) return false;
  if (shared != nullptr) shared->refer_to(out, shared_from);
  return true;
}

void held_messages::set_rule(const auth::slow_consumer_rule& next) noexcept {
  rule_ = next;
  if (next.policy == protocol::slow_consumer_policy::keep_last || by_key_.size() == 0) return;
  // Should keep_last return, a message in one of these places would overtake those added meanwhile.
  for (entry& each : entries_)
    if (std::exchange(each.key_size, 0) != 0) by_key_.erase(each.hash, each);
}

bool held_messages::exceeds(const hold_limits& most) const noexcept {
  return entries_.size() > 1 && (bytes() > most.bytes || heap_bytes_ > most.heap_bytes ||
                                 shared_bytes_ > most.shared_bytes);
}

drop_totals held_messages::add(const offered_message& message, const hold_limits& most) {
  const protocol::message_op& line = message.line;
  // The last message may exceed the limits. Otherwise small ones would pass where large ones fail.
  if (rule_.policy == protocol::slow_consumer_policy::drop_newest && exceeds(most))
    return {1, line.total_size};
  entry new_entry{.text = std::move(spare_),
                  .shared = message.shared != nullptr ? share(*message.shared) : nullptr,
                  .shared_from = message.shared_from,
                  .size = line.total_size,
                  .key_begin = static_cast<std::uint16_t>(line.has_headers ? 5 : 4)};
  write_held_text(new_entry.text, message);
  if (message.hides_line) new_entry.hidden = static_cast<std::uint32_t>(protocol::size_of(line));
  count_in(new_entry);
  if (rule_.policy != protocol::slow_consumer_policy::keep_last) {
    entries_.push_back(std::move(new_entry));
    return {};
  }
  new_entry.key_size = static_cast<std::uint16_t>(line.subject.size() + 1 + line.sid.size());
  new_entry.hash = static_cast<std::uint32_t>(hash_(new_entry.key()));
  entry* const earlier = by_key_.find(
      new_entry.hash, [&new_entry](const entry& one) { return one.key() == new_entry.key(); });
  if (earlier == nullptr) {
    entry& added = entries_.emplace_back(std::move(new_entry));
    by_key_.insert(added.hash, added);
    return {};
  }
  std::swap(*earlier, new_entry);
  count_out(new_entry);
  spare_ = std::move(new_entry.text);
  return {1, new_entry.size};
}

void held_messages::add_reply(std::string_view reply) {
  if (!entries_.empty() && entries_.back().is_reply())
    count_out(entries_.back());
  else
    entries_.emplace_back();
  entries_.back().text.append(reply);
  count_in(entries_.back());
}

void held_messages::pop_front() noexcept {
  WIREBIRD_ASSERT(!entries_.empty());
  entry& first = entries_.front();
  if (first.key_size != 0) by_key_.erase(first.hash, first);
  count_out(first);
  if (!first.is_reply()) spare_ = std::move(first.text);
  entries_.pop_front();
}

void held_messages::count_in(const entry& one) noexcept {
  heap_bytes_ += held_entry_bytes + one.text.size();
  if (one.shared != nullptr) shared_bytes_ += one.shared->block_bytes();
  if (one.is_reply()) reply_bytes_ += one.text.size();
}

void held_messages::count_out(const entry& one) noexcept {
  WIREBIRD_ASSERT(heap_bytes_ >= held_entry_bytes + one.text.size());
  WIREBIRD_ASSERT(!one.is_reply() || reply_bytes_ >= one.text.size());
  heap_bytes_ -= held_entry_bytes + one.text.size();
  if (one.shared != nullptr) shared_bytes_ -= one.shared->block_bytes();
  if (one.is_reply()) reply_bytes_ -= one.text.size();
}

void held_messages::charge_to(const std::shared_ptr<accounts::account_record>& payer) noexcept {
  charge_.set(payer, heap_bytes_ - heap_bytes_ % held_charge_step_bytes);
}

}  // namespace wirebird::broker
