#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/time.hh"

#include <cstddef>

namespace wirebird::broker {

class heap_rules;
class subscriber;
struct account_state;
struct waiting_tag;

/// Closes slow consumers when all output together has reached its share of the arena.
///
/// Candidates are subscribers whose flushed output the peer has not acknowledged. If the output of
/// some has not moved for eviction_wait_min, only those can be closed. Closed are the ones that pin
/// at least half as much as the worst of them, one after another, until 4 MiB or an eighth of the
/// share are free. So thousands of clients that stop reading at the same time cost a client that
/// reads only its own deliveries. One worker.
class slow_consumer_eviction {
 public:
  /// `share`: what output may take of the arena, in bytes.
  slow_consumer_eviction(arena& memory, std::size_t share) noexcept;

  /// The subscriber has flushed output that waits. It leaves the list itself when it has none.
  void add(subscriber&) noexcept;
  /// Closes slow consumers, once per iteration at most. returns: whether it closed any.
  /// `only`: closes none but the clients of this account; null: any.
  [[nodiscard]] bool make_room(instant now, const account_state* only = nullptr);
  /// Output that many subscribers share takes little of the arena, but each of them lists its
  /// pieces on the heap. This closes a stuck client if those lists could soon fill the heap, which
  /// would turn away logins and subscriptions. requires: add(), and a long list.
  void protect_heap(subscriber&, const heap_rules&, std::size_t workers, instant now);

  /// A shorter list takes no more of the heap than the rest of its connection.
  static constexpr std::size_t long_list_pieces = 128;

 private:
  void count_lists(instant now) noexcept;

  arena& memory_;
  std::size_t share_;
  intrusive_list<subscriber, waiting_tag> waiting_;
  instant last_failed_at_{};    ///< the last iteration in which there was none to close
  std::size_t list_bytes_ = 0;  ///< of all long lists, at the last count
  std::size_t mean_list_bytes_ = 0;
  instant recount_at_{};
};

}  // namespace wirebird::broker
