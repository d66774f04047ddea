#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/counters.hh"
#include "dataplane/broker/events.hh"
#include "dataplane/broker/flow/connection_index.hh"
#include "dataplane/broker/flow/flush_queue.hh"
#include "dataplane/broker/flow/flushed_ages.hh"
#include "dataplane/broker/flow/memory/eviction.hh"
#include "dataplane/broker/flow/memory/heap_rules.hh"
#include "dataplane/broker/flow/memory/memory_budget.hh"
#include "dataplane/broker/flow/memory/stored_message.hh"
#include "dataplane/broker/flow/message_taps.hh"
#include "dataplane/broker/flow/other_workers.hh"
#include "dataplane/broker/flow/outlet.hh"
#include "dataplane/broker/flow/routed_replies.hh"
#include "dataplane/broker/flow/stall_detector.hh"
#include "dataplane/broker/flow/waiting_publishers.hh"
#include "dataplane/broker/options.hh"
#include "dataplane/broker/tenants/local_accounts.hh"
#include "protocol/limits.hh"

#include <cstdint>
#include <memory>
#include <vector>

namespace wirebird::broker {

struct metered_tag;

/// What all connections of one worker share to control the flow of messages: rules, memory, and
/// lists of connections that wait. Owned by the broker, on its thread.
struct flow_state {
  flow_state(const options&, arena&, timer_wheel&, stream::scheduler&, event_sink&);
  ~flow_state();

  /// Another snapshot of the configuration applies from now on. Between iterations.
  void apply(const options&) noexcept;
  /// The observer sees the messages of NATS clients from now on; null: none. Between iterations.
  void observe_requests(request_observer*) noexcept;
  /// Sets `marks` by the memory that is free. Once per iteration.
  void weigh_output() noexcept;
  /// Closes slow consumers when replies have taken output beyond its share, or the output of one
  /// account holds more than is free. Once per iteration, while no list of connections is walked.
  void make_room_for_replies(instant now);
  /// returns: bytes that may still reach a subscriber after its publishers were asked to wait.
  /// `has_paced_link`: some of the publishers are behind a link, which need not be a route.
  [[nodiscard]] std::uint64_t under_way_max(bool has_paced_link) const noexcept;

  /// returns: the connection with this id, or null.
  [[nodiscard]] publisher* find_publisher(std::uint64_t id) const noexcept {
    return by_id.find(id);
  }

  options rules;
  protocol::limits limits;  ///< of `rules`, as enforced
  arena& memory;
  timer_wheel& timers;
  stream::scheduler& tasks;
  event_sink& events;

  counters counts;
  local_accounts tenants;
  std::vector<char> subject_buffer;  ///< for a transformed subject, until the next transform
  heap_rules heap;
  memory_budget memory_use;
  stored_message_pool messages{memory, memory_use};
  connection_index by_id;
  bool is_shut_down = false;     ///< no connection of this worker publishes any more
  std::size_t input_drains = 0;  ///< connections that process their last input
  /// Counts the changes of this worker's interest that routes may announce.
  std::uint64_t interest_changes = 0;
  std::size_t paced_routes = 0;  ///< open routes of all workers whose peers speak FLOW
  unsigned worker = 0;           ///< the number of this one

  open_batch batch;
  stall_detector stalls;
  flush_queue flushes;
  flushed_ages flushed;            ///< messages of this iteration
  backlog_marks marks;             ///< of this iteration
  bool replies_lack_room = false;  ///< one was written although output had reached its share
  const account_state* over_share = nullptr;  ///< its output holds more than is free; null: none
  waiting_publishers stopped{tasks};
  slow_consumer_eviction eviction;
  routed_replies routed;
  message_taps taps{rules.trace};
  std::unique_ptr<recent_interest> recent;  ///< null without gateways
  /// Connections with traffic in this window of the traffic insight.
  intrusive_list<subscriber, metered_tag> metered;
  remote_publishers* elsewhere = nullptr;  ///< set before the first connection
  worker_progress* progress = nullptr;     ///< likewise
};

}  // namespace wirebird::broker
