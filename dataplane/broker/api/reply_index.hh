#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/base/time.hh"

#include <cstddef>
#include <cstdint>
#include <list>
#include <unordered_map>

namespace wirebird::broker {

/// Matches answers to requests: it has an entry for each reply subject that a client may answer,
/// and finds those that have waited longest. A key is a secret hash of the client and the subject.
/// Each operation takes constant time, and an entry stays in its place until it is erased.
///
/// Invariant: the entries are in the order of `began`. The user limits their number. One worker.
template <typename Request>
class reply_index {
 public:
  struct entry : Request {
    std::uint64_t key = 0;
    instant began{};
  };

  [[nodiscard]] std::size_t size() const noexcept { return entries_.size(); }
  /// returns: null if there is none.
  [[nodiscard]] entry* find(std::uint64_t key) noexcept {
    const auto found = by_key_.find(key);
    return found == by_key_.end() ? nullptr : &*found->second;
  }
  /// The wait of this key's entry begins anew. A key without one gets a default Request.
  entry& begin(std::uint64_t key, instant now) {
    const auto [known, is_new] = by_key_.try_emplace(key);
    if (is_new) known->second = entries_.emplace(entries_.end());
    entries_.splice(entries_.end(), entries_, known->second);
    entry& newest = entries_.back();
    newest.key = key;
    newest.began = now;
    return newest;
  }
  /// returns: the oldest entry if it has waited for so long, else null.
  [[nodiscard]] entry* overdue(duration limit, instant now) noexcept {
    return !entries_.empty() && entries_.front().began + limit <= now ? &entries_.front() : nullptr;
  }
  /// requires: the key has an entry.
  void erase(std::uint64_t key) noexcept {
    const auto found = by_key_.find(key);
    WIREBIRD_ASSERT(found != by_key_.end());
    entries_.erase(found->second);
    by_key_.erase(found);
  }

 private:
  std::list<entry> entries_;
  std::unordered_map<std::uint64_t, typename std::list<entry>::iterator> by_key_;
};

}  // namespace wirebird::broker
