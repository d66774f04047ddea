#include "dataplane/engine/commit/held_queue.hh"

#include "dataplane/base/check.hh"

#include <cstddef>
#include <utility>

namespace wirebird::engine {

namespace {

/// Counts the entry, and the copy of the subject in the map.
std::size_t held_bytes_of(const broker::held_message& message) noexcept {
  return sizeof(held_entry) + message.size() + message.subject().size();
}

}  // namespace

held_entry& held_queue::add(broker::held_message message) {
  statistics_.held_bytes += held_bytes_of(message);
  entries& same_subject = subjects_[{message.account(), std::string(message.subject())}];
  return same_subject.emplace_back(held_entry{.message = std::move(message), .queue = this});
}

void held_queue::release(held_entry& entry) {
  WIREBIRD_ASSERT(entry.queue == this && !entry.is_free);
  entry.is_free = true;
  const auto found = subjects_.find(std::tuple(entry.message.account(), entry.message.subject()));
  entries& same_subject = found->second;
  while (!same_subject.empty() && same_subject.front().is_free) {
    if (same_subject.front().is_dropped) {
      erase_front(same_subject);
      continue;
    }
    if (released_.empty()) woken_.push_back(this);
    released_.splice(released_.end(), same_subject, same_subject.begin());
  }
  if (same_subject.empty()) subjects_.erase(found);
}

void held_queue::drop(held_entry& entry) {
  ++statistics_.dropped_messages;
  entry.is_dropped = true;
  release(entry);
}

void held_queue::pop() noexcept {
  erase_front(released_);
}

void held_queue::clear() noexcept {
  for (auto& [key, same_subject] : subjects_) released_.splice(released_.end(), same_subject);
  subjects_.clear();
  statistics_.dropped_messages += released_.size();
  while (!released_.empty()) pop();
  std::erase(woken_, this);
}

void held_queue::erase_front(entries& from) noexcept {
  statistics_.held_bytes -= held_bytes_of(from.front().message);
  from.pop_front();
}

}  // namespace wirebird::engine
