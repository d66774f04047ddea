#include "dataplane/broker/flow/policy/interval_subjects.hh"

#include "dataplane/broker/flow/policy/interval_values.hh"

#include <algorithm>

namespace wirebird::broker {

bool shared_value::equals(const value_view& other) const noexcept {
  if (empty()) return false;
  const value_view own = view();
  return own.size == other.size && own.headers == other.headers && own.payload == other.payload;
}

interval_subject* interval_subjects::find(std::string_view subject,
                                          std::uint64_t account) const noexcept {
  const auto is_it = [&](const interval_subject& one) {
    return one.account == account && one.text == subject;
  };
  if (last_subject_ != nullptr && is_it(*last_subject_)) return last_subject_;
  return by_text_.find(hash_(subject, account), is_it);
}

interval_subject& interval_subjects::add_slot(std::string_view subject, std::uint64_t account,
                                              interval_slot slot) {
  interval_subject* known = find(subject, account);
  if (known == nullptr) {
    known = new interval_subject{std::string(subject), account, hash_(subject, account)};
    by_text_.insert(known->hash, *known);
  }
  known->slots.push_back(std::move(slot));
  return *known;
}

void interval_subjects::remove_slot(interval_subject& subject, std::uint32_t position) noexcept {
  std::vector<interval_slot>& slots = subject.slots;
  std::swap(slots[position], slots.back());
  slots[position].entry->position = position;
  slots.pop_back();
  if (last_subject_ == &subject) last_subject_ = nullptr;
  if (!slots.empty()) {
    if (slots.size() < slots.capacity() / 4) slots.shrink_to_fit();
    return;
  }
  by_text_.erase(subject.hash, subject);
  delete &subject;
  if (by_text_.size() != 0) return;
  newest_.reset();
  spare_.reset();
}

void interval_subjects::store(interval_subject& subject, std::uint32_t position,
                              const value_view& value) {
  const bool is_known = newest_.equals(value);
  const std::uint32_t wanted = is_known && last_subject_ == &subject ? last_position_ + 1 : 0;
  if (wanted < position) {
    std::swap(subject.slots[wanted], subject.slots[position]);
    subject.slots[position].entry->position = position;
    subject.slots[wanted].entry->position = position = wanted;
  }
  if (!is_known) {
    const std::uint32_t bytes =
        shared_value::bytes_for(value.headers.size() + value.payload.size());
    // The readers pay only for the size of the value, so its memory must not be much larger.
    if (spare_.empty() || spare_.copy_->holders != 1 || spare_.bytes() != bytes) {
      spare_.reset();
      spare_.copy_ = new shared_value::copy;
      spare_.copy_->text.reserve(bytes - sizeof(shared_value::copy) - 1);
    }
    shared_value::copy& made = *spare_.copy_;
    made.text.assign(value.headers).append(value.payload);
    made.header_size = static_cast<std::uint32_t>(value.headers.size());
    made.size = value.size;
    std::swap(newest_, spare_);
  }
  interval_slot& slot = subject.slots[position];
  if (slot.is_waiting()) spare_.share(slot.value);
  slot.value.share(newest_);
  last_subject_ = &subject;
  last_position_ = position;
}

std::size_t interval_subjects::store_for_next(std::span<subscription* const> targets,
                                              std::string_view subject, const value_view& value,
                                              const subscriber* publisher, std::uint64_t& conflated,
                                              instant now) noexcept {
  if (last_subject_ == nullptr || last_subject_->text != subject || !newest_.equals(value))
    return 0;
  const auto slots = std::span(last_subject_->slots).subspan(last_position_ + 1);
  const std::size_t most = std::min(slots.size(), targets.size());
  const std::uint32_t bytes = newest_.bytes();
  std::size_t done = 0;
  for (; done < most; ++done) {
    interval_slot& slot = slots[done];
    const subscription& by = *targets[done];
    // An MQTT subscription has a maximum too. A retired subscription has no slot.
    if (slot.by != &by || slot.paid_bytes < bytes || by.filtered || by.max != 0 ||
        by.owner == publisher)
      break;
    if (slot.is_waiting()) {
      slot.client->count_conflated();
      ++conflated;
    } else {
      // After a quiet interval, the value leaves at once.
      if (slot.entry->due <= now && !is_overloaded(now)) break;
      slot.client->on_first_value(*slot.entry);
    }
    slot.value.share(newest_);
  }
  last_position_ += static_cast<std::uint32_t>(done);
  return done;
}

}  // namespace wirebird::broker
