#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/siphash.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/api/reply_store.hh"
#include "dataplane/broker/connection/back_pressure/admission_gates.hh"
#include "dataplane/broker/connection/back_pressure/waiting_publishers.hh"
#include "dataplane/broker/connection/other_workers.hh"
#include "dataplane/broker/connection/output/eviction.hh"
#include "dataplane/broker/connection/output/flush_queue.hh"
#include "dataplane/broker/connection/output/flushed_ages.hh"
#include "dataplane/broker/connection/output/outlet.hh"
#include "dataplane/broker/connection/output/stall_detector.hh"
#include "dataplane/broker/counters.hh"
#include "dataplane/broker/memory/heap_rules.hh"
#include "dataplane/broker/memory/memory_budget.hh"
#include "dataplane/broker/memory/stored_message.hh"
#include "dataplane/broker/options.hh"
#include "dataplane/broker/tenants/local_accounts.hh"
#include "dataplane/broker/types/events.hh"
#include "protocol/limits.hh"

#include <cstdint>
#include <memory>

namespace wirebird::broker {

class interval_groups;
class response_sampler;
struct metered_tag;

/// What flow control, and every connection with it, needs from the rest of its worker.
struct flow_collaborators {
  const options& rules;
  const protocol::limits& limits;  ///< of `rules`, as enforced
  arena& memory;
  timer_wheel& timers;
  stream::scheduler& tasks;
  event_sink& events;
  counters& counts;
  local_accounts& tenants;
  heap_rules& heap;
};

/// What the subscribers of one worker share: the memory of messages, the open batch, and the
/// connections that wait for a flush or for a subscriber. flow_control adds what input needs.
struct output_context : flow_collaborators {
  output_context(const flow_collaborators&, unsigned worker_number, const siphash_key& secret = {});
  ~output_context();

  /// Sets `marks` by the memory that is free. Once per iteration.
  void weigh_output() noexcept;
  /// Closes slow consumers when replies have taken output beyond its share, or the output of one
  /// account holds more than is free. Once per iteration, while no list of connections is walked.
  void make_room_for_replies(instant now);
  /// returns: bytes that may still reach a subscriber after its publishers were asked to wait.
  /// `has_paced_link`: some of the publishers are behind a link, which need not be a route.
  [[nodiscard]] std::uint64_t under_way_max(bool has_paced_link) const noexcept;

  memory_budget memory_use{memory, heap, limits.max_payload};
  stored_message_pool messages{memory, memory_use};
  std::size_t paced_routes = 0;  ///< open routes of all workers whose peers speak FLOW
  unsigned worker;               ///< the number of this one
  open_batch batch;
  stall_detector stalls;
  flush_queue flushes{rules, tasks};
  flushed_ages flushed;            ///< messages of this iteration
  backlog_marks marks;             ///< of this iteration
  bool replies_lack_room = false;  ///< one was written although output had reached its share
  const account_state* over_share = nullptr;  ///< its output holds more than is free; null: none
  admission_gates gates{*this};
  waiting_publishers stopped{tasks, gates};
  slow_consumer_eviction eviction{memory, memory_use.shares().output};
  /// Connections with traffic in this window of the traffic insight.
  intrusive_list<subscriber, metered_tag> metered;
  remote_publishers* elsewhere = nullptr;  ///< set before the first connection
  std::size_t workers = 1;                 ///< likewise
  const std::unique_ptr<reply_store> replies;
  const std::unique_ptr<response_sampler> responses;
  std::unique_ptr<interval_groups> intervals;  ///< null until a client has had an `interval`
  /// The highest `max_pending` since the start; only builds with assertions keep it.
  std::uint64_t max_pending_max = 0;
};

}  // namespace wirebird::broker
