#pragma once

#include "dataplane/broker/api/engine_port.hh"
#include "dataplane/engine/commit/statistics.hh"
#include "dataplane/engine/commit/storage_claim.hh"

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace wirebird::engine {

class held_queue;

/// A message in a held_queue. Its address does not change.
struct held_entry {
  broker::held_message message;
  // Set if the message waits for the keeper. sync_waits keeps these members.
  std::string account{};
  std::string name{};
  storage_claim claim{};  ///< without its name
  std::uint64_t ticket = 0;
  std::uint64_t consumers_ticket = 0;
  // The queue keeps these members.
  held_queue* queue = nullptr;
  bool is_free = false;
  bool is_dropped = false;
};

/// The held messages of one link of the storage engine. On the worker's thread.
///
/// Invariants:
/// - The messages to one subject of one account leave in the order of their arrival.
/// - No message passes one that is released and not published yet, if the caller obeys blocks().
class held_queue {
 public:
  /// A queue adds itself to `woken` when it gets its first released message. Both arguments
  /// outlive this object.
  held_queue(commit_statistics& statistics, std::vector<held_queue*>& woken) noexcept
      : statistics_(statistics), woken_(woken) {}
  ~held_queue() { clear(); }
  held_queue(const held_queue&) = delete;
  held_queue& operator=(const held_queue&) = delete;

  [[nodiscard]] bool empty() const noexcept { return subjects_.empty() && released_.empty(); }
  /// Whether a new message to this subject has to join the queue.
  [[nodiscard]] bool blocks(accounts::account_id account, std::string_view subject) const {
    return !released_.empty() ||
           (!subjects_.empty() && subjects_.contains(std::tuple(account, subject)));
  }
  [[nodiscard]] held_entry& add(broker::held_message);
  /// The message waits for nothing but its predecessors. This may destroy the entry.
  void release(held_entry&);
  /// The same, but the message is never published.
  void drop(held_entry&);

  /// returns: null if no message is released.
  [[nodiscard]] const broker::held_message* front() const noexcept {
    return released_.empty() ? nullptr : &released_.front().message;
  }
  /// requires: there is a front().
  void pop() noexcept;
  /// requires: nothing else refers to an entry.
  void clear() noexcept;

  broker::engine_link* link = nullptr;  ///< that publishes the released messages

 private:
  using entries = std::list<held_entry>;

  void erase_front(entries&) noexcept;

  commit_statistics& statistics_;
  std::vector<held_queue*>& woken_;
  std::map<std::tuple<accounts::account_id, std::string>, entries, std::less<>> subjects_;
  entries released_;
};

}  // namespace wirebird::engine
