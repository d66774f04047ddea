#include "client/calls/call_table.hh"

#include "dataplane/base/check.hh"

#include <algorithm>
#include <new>

namespace wirebird::client {

call& call_table::spare() {
  if (free_ != nullptr) return *free_;
  if (slots_.size() == slots_max) throw std::bad_alloc();
  if (heap_.capacity() <= slots_.size()) heap_.reserve(2 * slots_.size() + 1);
  free_ = &slots_.emplace_back();
  free_->slot = static_cast<std::uint32_t>(slots_.size() - 1);
  return *free_;
}

void call_table::await_reply(call& sent) noexcept {
  WIREBIRD_ASSERT(&sent == free_ || sent.now == call::state::answered);
  if (sent.now == call::state::free) {
    free_ = sent.next;
    ++size_;
  }
  sent.now = call::state::waiting;
  sent.number = ++last_number_;
  heap_.push_back(&sent);
  settle(sent, heap_.size() - 1);
}

call* call_table::find(std::uint64_t token) noexcept {
  const std::size_t slot = token % slots_max;
  if (slot >= slots_.size()) return nullptr;
  call& found = slots_[slot];
  const bool is_open = found.now == call::state::waiting || found.now == call::state::answered;
  return is_open && (found.number << slot_bits | slot) == token ? &found : nullptr;
}

void call_table::mark_answered(call& answered) noexcept {
  remove_from_heap(answered);
  answered.now = call::state::answered;
}

void call_table::fail(call& failed, wirebird_status status, std::string_view reason) {
  failed.reason = reason;
  remove_from_heap(failed);
  enqueue_failure(failed, status);
}

void call_table::fail_all(wirebird_status status, std::string_view reason) {
  for (call* const each : heap_) each->reason = reason;
  std::ranges::sort(heap_, {}, &call::number);
  for (call* const each : heap_) enqueue_failure(*each, status);
  heap_.clear();
}

void call_table::enqueue_failure(call& failed, wirebird_status status) noexcept {
  failed.now = call::state::failed;
  failed.failure = status;
  failed.next = nullptr;
  (first_failed_ == nullptr ? first_failed_ : last_failed_->next) = &failed;
  last_failed_ = &failed;
}

void call_table::release(call& ended) noexcept {
  WIREBIRD_ASSERT(&ended == first_failed_ || ended.now == call::state::answered);
  if (&ended == first_failed_) first_failed_ = ended.next;
  ended.now = call::state::free;
  ended.next = free_;
  free_ = &ended;
  --size_;
}

void call_table::remove_from_heap(call& removed) noexcept {
  WIREBIRD_ASSERT(removed.now == call::state::waiting && heap_[removed.position] == &removed);
  call& last = *heap_.back();
  heap_.pop_back();
  if (&last != &removed) settle(last, removed.position);
}

void call_table::settle(call& moved, std::size_t position) noexcept {
  const auto fill_hole_from = [&](std::size_t from) {
    heap_[position] = heap_[from];
    heap_[position]->position = static_cast<std::uint32_t>(position);
    position = from;
  };
  while (position > 0 && moved.deadline < heap_[(position - 1) / 2]->deadline)
    fill_hole_from((position - 1) / 2);
  for (std::size_t child = 2 * position + 1; child < heap_.size(); child = 2 * position + 1) {
    if (child + 1 < heap_.size() && heap_[child + 1]->deadline < heap_[child]->deadline) ++child;
    if (moved.deadline <= heap_[child]->deadline) break;
    fill_hole_from(child);
  }
  heap_[position] = &moved;
  moved.position = static_cast<std::uint32_t>(position);
}

}  // namespace wirebird::client
