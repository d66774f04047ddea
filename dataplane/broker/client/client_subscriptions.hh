#pragma once

#include "dataplane/broker/memory/heap_rules.hh"
#include "dataplane/broker/subjects/hash_index.hh"
#include "dataplane/broker/subjects/subscription.hh"
#include "dataplane/broker/tenants/local_accounts.hh"
#include "dataplane/broker/types/summaries.hh"
#include "dataplane/stream/scheduler.hh"
#include "protocol/ops.hh"
#include "protocol/server_info.hh"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace wirebird::broker {

class account_bridge;
class link_reserve;
class stream_shadows;
class subscriptions;
class worker_links;

/// The subscriptions of one client by sid, and the heap memory that they use. Lives in its session.
class client_subscriptions {
 public:
  /// All clients of a worker share one instance, which outlives them.
  struct collaborators {
    stream::scheduler& tasks;
    heap_rules& heap;
    link_reserve& for_links;
    local_accounts& tenants;
    subscriptions& interest;
    stream_shadows& shadows;
    worker_links& peers;
    account_bridge& bridge;
    const protocol::server_info* const& identity;
  };

  explicit client_subscriptions(const collaborators& with) noexcept : with_(with) {}
  ~client_subscriptions();
  client_subscriptions(const client_subscriptions&) = delete;
  client_subscriptions& operator=(const client_subscriptions&) = delete;

  [[nodiscard]] std::size_t size() const noexcept { return by_sid_.size(); }
  /// returns: bytes of the heap.
  [[nodiscard]] std::size_t held_bytes() const noexcept { return held_bytes_; }
  [[nodiscard]] std::uint64_t hash_of(std::string_view sid) const noexcept;
  /// returns: null when there is none. `hash`: of the sid.
  [[nodiscard]] subscription* find(std::string_view sid, std::uint64_t hash) const noexcept;
  /// Whether the heap has room for one more, for the client, for its account and for the links.
  [[nodiscard]] bool has_room_for(const subscriber& owner,
                                  const protocol::subscribe_op&) const noexcept;
  /// requires: a valid subject, and a sid that is not in use. `hash`: of the sid. `filtered`: the
  /// client may not receive all messages that match.
  void add(subscriber& owner, const protocol::subscribe_op&, std::uint64_t hash, bool filtered);
  /// Gives it the shadows that the stream imports of its account now call for, and its place in a
  /// value table. `subgroup`: as in stream_shadows::update().
  void follow_imports(subscription&, std::string_view subgroup = {});
  /// The subscription gets nothing more, and its memory is freed later.
  void remove(subscription&);
  /// Removes subscriptions while the scheduler has time.
  void remove_some();

  /// Continues a walk by so many slots at most. returns: whether it is at its end.
  [[nodiscard]] bool list_some(std::uint64_t client, subscription_walk&, std::size_t slots,
                               subscription_sink&) const;
  [[nodiscard]] const hash_index<subscription>& index() const noexcept { return by_sid_; }

 private:
  /// returns: bytes of the heap that a subscription uses.
  [[nodiscard]] std::size_t bytes_of(std::string_view subject, std::string_view queue,
                                     std::string_view sid) const noexcept;
  /// Sets held_bytes_, and changes the sum of the owner's account by as much.
  void hold(const subscriber& owner, std::size_t bytes) noexcept;

  const collaborators& with_;
  hash_index<subscription> by_sid_;
  std::size_t held_bytes_ = 0;
  std::size_t remove_cursor_ = 0;
};

}  // namespace wirebird::broker
