#include "dataplane/broker/connection/output/output_context.hh"

#include "dataplane/base/check.hh"
#include "dataplane/broker/connection/back_pressure/back_pressure.hh"
#include "dataplane/broker/connection/input/response_sampler.hh"
#include "dataplane/broker/connection/slow_consumers/interval_groups.hh"
#include "dataplane/broker/connection/subscriber.hh"
#include "dataplane/broker/replies/budgeted_replies.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

output_context::output_context(const flow_collaborators& with, unsigned worker_number,
                               const siphash_key& secret)
    : flow_collaborators(with),
      worker(worker_number),
      replies(make_reply_store({rules.heap_bytes_max, counts, timers,
                                [this] { return tenants.has_several(); }, secret, worker})),
      responses(std::make_unique<response_sampler>(*this, secret)) {
  weigh_output();
}

output_context::~output_context() = default;

void output_context::weigh_output() noexcept {
  memory_use.set_divided(tenants.has_several());
  marks = marks_for(rules.max_pending, memory_use.free_output_bytes());
  if constexpr (is_checking_build) max_pending_max = std::max(max_pending_max, rules.max_pending);
}

void output_context::make_room_for_replies(instant now) {
  if (over_share != nullptr) [[unlikely]] {
    const account_state& greedy = *std::exchange(over_share, nullptr);
    if (memory_use.output_bytes_of(greedy) > memory_use.free_output_bytes())
      static_cast<void>(eviction.make_room(now, &greedy));
  }
  if (!replies_lack_room) return;
  replies_lack_room = false;
  if (memory_use.output_is_full()) static_cast<void>(eviction.make_room(now));
}

std::uint64_t output_context::under_way_max(bool has_paced_link) const noexcept {
  // On each worker, the gates of the subscriber and of a lane admit their limits. Each of them may
  // pass its limit by a message and admit two trials.
  const std::uint64_t message = limits.max_payload;
  const std::uint64_t local =
      std::max(message * resumed_per_turn, workers * 2 * (gates.limit_bytes() + 3 * message));
  const std::uint64_t share = memory_use.shares().output;
  const std::uint64_t on_routes =
      route_in_flight_bytes_max * std::max<std::size_t>(paced_routes, has_paced_link ? 1 : 0);
  return std::min(local + elsewhere->under_way_max() + on_routes, share / under_way_fraction);
}

}  // namespace wirebird::broker
