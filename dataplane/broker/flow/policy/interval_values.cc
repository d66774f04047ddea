#include "dataplane/broker/flow/policy/interval_values.hh"

#include "dataplane/base/check.hh"
#include "dataplane/broker/flow/subscriber.hh"

#include <utility>

namespace wirebird::broker {

namespace {

constexpr std::size_t interval_charge_step_bytes = 16 * 1024;

}  // namespace

interval_values::~interval_values() {
  --subjects_.clients;
  while (!resting_.empty()) erase(resting_.front());
  while (!ready_.empty()) erase(ready_.front());
}

/// With a subject that no other client shares, and the places in both indexes.
std::size_t interval_values::bytes_of_entry(std::string_view subject) noexcept {
  return sizeof(interval_entry) + sizeof(interval_slot) + sizeof(interval_subject) + 64 +
         subject.size();
}

interval_entry* interval_values::find(const subscription& by,
                                      std::string_view subject) const noexcept {
  const interval_subject* const known = subjects_.find(subject, by.owner->terms().account->id);
  if (known == nullptr) return nullptr;
  return by_key_.find(subjects_.hash()(by.sid(), known->hash), [&](const interval_entry& one) {
    return one.by == &by && one.subject == known;
  });
}

interval_entry& interval_values::add(subscription& by, std::string_view subject) {
  interval_entry& made = *new interval_entry;
  made.by = &by;
  made.subject = &subjects_.add_slot(subject, by.owner->terms().account->id,
                                     {.by = &by, .client = this, .entry = &made});
  made.position = static_cast<std::uint32_t>(made.subject->slots.size() - 1);
  made.hash = static_cast<std::uint32_t>(subjects_.hash()(by.sid(), made.subject->hash));
  by_key_.insert(made.hash, made);
  by_subscription_[&by].push_back(made);
  ready_.push_back(made);
  bytes_ += bytes_of_entry(subject);
  return made;
}

void interval_values::erase(interval_entry& gone) noexcept {
  const std::unique_ptr<interval_entry> owner(&gone);
  bytes_ -= bytes_of_entry(gone.subject->text) + gone.slot().paid_bytes;
  by_key_.erase(gone.hash, gone);
  subjects_.remove_slot(*gone.subject, gone.position);
  gone.list_hook<interval_subscription_tag>::unlink();
  if (const auto list = by_subscription_.find(gone.by); list->second.empty())
    by_subscription_.erase(list);
}

void interval_values::pay(interval_slot& slot, std::uint32_t bytes) noexcept {
  bytes_ -= std::exchange(slot.paid_bytes, bytes);
  bytes_ += bytes;
}

void interval_values::store(interval_entry& one, const value_view& value) {
  if (!one.slot().is_waiting()) on_first_value(one);
  subjects_.store(*one.subject, one.position, value);
  interval_slot& slot = one.slot();
  if (slot.value.bytes() > slot.paid_bytes) pay(slot, slot.value.bytes());
}

void interval_values::release(interval_entry& one) noexcept {
  interval_slot& slot = one.slot();
  WIREBIRD_ASSERT(slot.is_waiting());
  pay(slot, slot.value.bytes() <= paid_value_bytes_max ? slot.value.bytes() : 0);
  slot.value.reset();
  one.list_hook<interval_waiting_tag>::unlink();
}

void interval_values::discard(interval_entry& one) noexcept {
  if (one.due == never)
    erase(one);
  else
    release(one);
}

void interval_values::rest(interval_entry& one, instant until) noexcept {
  one.list_hook<interval_turn_tag>::unlink();
  one.due = until;
  resting_.push_back(one);
}

void interval_values::wake(instant now, std::size_t most, instant again_until) noexcept {
  for (; most > 0 && next_due() <= now; --most) {
    interval_entry& first = resting_.pop_front();
    first.due = never;
    if (first.slot().is_waiting())
      ready_.push_back(first);
    else if (again_until != never)
      rest(first, again_until);
    else
      erase(first);
  }
}

instant interval_values::next_due() noexcept {
  return resting_.empty() ? never : resting_.front().due;
}

interval_entry* interval_values::first_ready() noexcept {
  return ready_.empty() ? nullptr : &ready_.front();
}

interval_entry* interval_values::first_waiting() noexcept {
  return waiting_.empty() ? nullptr : &waiting_.front();
}

interval_entry* interval_values::first_of(const subscription& by) noexcept {
  const auto list = by_subscription_.find(&by);
  return list == by_subscription_.end() ? nullptr : &list->second.front();
}

void interval_values::charge_to(const std::shared_ptr<accounts::account_record>& payer) noexcept {
  charge_.set(payer, bytes_ - bytes_ % interval_charge_step_bytes);
}

}  // namespace wirebird::broker
