#pragma once

#include "dataplane/broker/subjects/subscription.hh"

#include <cstdint>
#include <memory>
#include <utility>

namespace wirebird::broker {

class reader_set;

struct release_reader_set {
  void operator()(reader_set*) const noexcept;
};
/// One reference to a set, which ends with the last one. A std::shared_ptr would double the size of
/// a set, and each subject with a reader has one.
using reader_set_handle = std::unique_ptr<reader_set, release_reader_set>;

/// Plain subscriptions of one subject_entry that read the same value table, and treat every message
/// alike. They are not in subject_entry::plain, and a plan lists the set instead of its members. A
/// set that has lost its members stays for as long as a plan lists it. One worker.
class reader_set {
 public:
  [[nodiscard]] static reader_set_handle make() { return (new reader_set)->share(); }
  [[nodiscard]] reader_set_handle share() noexcept {
    ++references_;
    return reader_set_handle(this);
  }

  [[nodiscard]] std::span<subscription* const> members() const noexcept { return members_.items(); }
  /// returns: the next set of the entry, or null.
  [[nodiscard]] reader_set* next() const noexcept { return next_; }

  /// requires: the subscription is in `plain` of the entry that the other members have.
  void take(subscription& one) {
    subject_entry& entry = *one.subject;
    if (members_.empty()) next_ = std::exchange(entry.sets, this);
    entry.plain.remove(one);
    members_.add(one);
  }
  /// Returns a member to `plain`.
  void give_back(subscription& one) {
    subject_entry& entry = *one.subject;
    members_.remove(one);
    entry.plain.add(one);
    if (!members_.empty()) return;
    reader_set** link = &entry.sets;
    while (*link != this) link = &(*link)->next_;
    *link = next_;
  }

 private:
  friend release_reader_set;
  reader_set() = default;

  pointer_list<subscription> members_;
  reader_set* next_ = nullptr;
  std::uint32_t references_ = 0;
};

inline void release_reader_set::operator()(reader_set* set) const noexcept {
  if (--set->references_ == 0) delete set;
}

/// returns: the number of plain subscriptions, with those in sets.
[[nodiscard]] inline std::uint32_t count_plain(const subject_entry& entry) noexcept {
  std::size_t count = entry.plain.size();
  for (const reader_set* set = entry.sets; set != nullptr; set = set->next())
    count += set->members().size();
  return static_cast<std::uint32_t>(count);
}

}  // namespace wirebird::broker
