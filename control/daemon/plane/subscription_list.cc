#include "control/daemon/plane/subscription_list.hh"

#include <algorithm>
#include <cstring>
#include <functional>
#include <utility>

namespace wirebird::control {

std::size_t subscription_list::add(std::string_view pieces) {
  const std::size_t offered = pieces.size();
  const std::uint64_t before = bytes_;
  for (protocol::plane::subscription_head head; pieces.size() >= sizeof head;) {
    std::memcpy(&head, pieces.data(), sizeof head);
    if (head.entry_bytes() > pieces.size()) break;
    char* const text = static_cast<char*>(memory_.allocate(head.text_bytes() + 1, 1));
    pieces.copy(text, head.text_bytes(), sizeof head);
    rows_.push_back({head.cid, head.msgs, text, head.max, head.account_id, head.subject_bytes,
                     head.queue_bytes, head.sid_bytes});
    ++added_;
    // The rest is the row's part of the deque's index.
    bytes_ += sizeof(listed_subscription) + head.text_bytes() + 4;
    pieces.remove_prefix(head.entry_bytes());
  }
  *all_ += bytes_ - before;
  return offered - pieces.size();
}

std::uint64_t subscription_list::text_bytes() const noexcept {
  constexpr std::uint64_t key_bytes = 96;
  return added_ == 0 ? 0 : std::min(added_, limit_) * (bytes_ / added_ + key_bytes);
}

/// Not with oneTBB: while its thread waits, it may begin another page, which waits for this list.
void subscription_list::sort() const {
  const auto key = [](const listed_subscription& one) { return std::pair(one.cid, one.sid()); };
  std::ranges::sort(rows_, {}, key);
  const auto twice = std::ranges::unique(rows_, {}, key);
  rows_.erase(twice.begin(), twice.end());
  if (order_ == list_order::subject)
    std::ranges::sort(rows_, {},
                      [&](const auto& one) { return std::pair(one.subject(), key(one)); });
  if (order_ == list_order::messages)
    std::ranges::sort(rows_, {}, [&](const auto& one) { return std::pair(~one.msgs, key(one)); });
}

subscription_list::range subscription_list::entries() const {
  std::call_once(sorted_, [this] { sort(); });
  const std::uint64_t skipped = std::min<std::uint64_t>(offset_, rows_.size());
  const std::uint64_t count = std::min<std::uint64_t>(limit_, rows_.size() - skipped);
  const auto first = rows_.cbegin() + static_cast<std::ptrdiff_t>(skipped);
  return {first, first + static_cast<std::ptrdiff_t>(count)};
}

subscription_list::range subscription_list::entries_of(std::uint64_t cid) const {
  return std::ranges::equal_range(entries(), cid, {}, &listed_subscription::cid);
}

std::uint64_t subscription_list::total() const {
  static_cast<void>(entries());
  return std::max<std::uint64_t>(total_, rows_.size());
}

}  // namespace wirebird::control
