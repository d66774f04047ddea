#include "dataplane/broker/flow/flow_state.hh"

#include "dataplane/broker/flow/overflow_policy.hh"
#include "dataplane/broker/flow/publisher.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

namespace {

protocol::limits enforceable(protocol::limits limits, const arena& memory) noexcept {
  limits.max_control_line = std::min(limits.max_control_line, control_line_bytes_max);
  // A message that finds no room beside others would wait for ever.
  const std::size_t message_bytes_max = memory.limit_bytes() / messages_per_arena_min;
  if (limits.max_payload > message_bytes_max)
    limits.max_payload = static_cast<std::uint32_t>(message_bytes_max);
  return limits;
}

}  // namespace

flow_state::flow_state(const options& rules_, arena& memory_, timer_wheel& timers_,
                       stream::scheduler& tasks_, event_sink& events_)
    : rules(rules_),
      limits(enforceable(rules_.limits, memory_)),
      memory(memory_),
      timers(timers_),
      tasks(tasks_),
      events(events_),
      tenants(rules.account_table, limits),
      subject_buffer(control_line_bytes_max),
      heap(rules),
      memory_use(memory_, heap, timers_, limits.max_payload),
      flushes(rules, tasks_),
      eviction(memory_, memory_use.shares().output) {
  weigh_output();
}

flow_state::~flow_state() = default;

void flow_state::apply(const options& next) noexcept {
  rules = next;
  taps.is_any = rules.trace || taps.requests != nullptr;
  limits = enforceable(next.limits, memory);
  memory_use.set_message_bytes_max(limits.max_payload);
}

void flow_state::observe_requests(request_observer* observer) noexcept {
  taps = {rules.trace || observer != nullptr, observer};
  if (observer != nullptr) tenants.inspect_all();
}

void flow_state::weigh_output() noexcept {
  memory_use.set_divided(tenants.has_several());
  marks = marks_for(rules.max_pending, memory_use.free_output_bytes());
}

void flow_state::make_room_for_replies(instant now) {
  if (over_share != nullptr) [[unlikely]] {
    const account_state& greedy = *std::exchange(over_share, nullptr);
    if (memory_use.output_bytes_of(greedy) > memory_use.free_output_bytes())
      static_cast<void>(eviction.make_room(now, &greedy));
  }
  if (!replies_lack_room) return;
  replies_lack_room = false;
  if (memory_use.output_is_full()) static_cast<void>(eviction.make_room(now));
}

std::uint64_t flow_state::under_way_max(bool has_paced_link) const noexcept {
  const std::uint64_t local = std::uint64_t{limits.max_payload} * resumed_per_turn;
  const std::uint64_t share = memory_use.shares().output;
  const std::uint64_t on_routes =
      route_in_flight_bytes_max * std::max<std::size_t>(paced_routes, has_paced_link ? 1 : 0);
  return std::min(local + elsewhere->under_way_max() + on_routes, share / under_way_fraction);
}

}  // namespace wirebird::broker
