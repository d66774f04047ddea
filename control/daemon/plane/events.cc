#include "control/daemon/plane/events.hh"

#include "control/daemon/plane/abnormal_closes.hh"

#include <algorithm>
#include <utility>

namespace wirebird::control {

namespace plane = protocol::plane;

plane_event plane_event::about_client(plane::message_type what, const plane::client_event& event) {
  return {.what = what,
          .time_ns = static_cast<std::int64_t>(event.time_ns),
          .client = event.client,
          .port = event.port,
          .address = std::string(event.address),
          .text = std::string(event.reason)};
}

plane_event plane_event::of(const plane::resync& event) {
  return {.what = plane::message_type::resync,
          .time_ns = static_cast<std::int64_t>(event.time_ns),
          .lost = event.lost};
}

plane_event plane_event::of(const plane::configured& event) {
  return {.what = plane::message_type::configured,
          .time_ns = static_cast<std::int64_t>(event.time_ns),
          .text = std::string(event.changes)};
}

plane_event plane_event::of(const plane::publishers_stalled& event) {
  plane_event made = about_client(plane::publishers_stalled::type, event);
  made.name = event.name;
  made.stalled_ms = event.milliseconds;
  return made;
}

std::vector<plane_event> event_list::stalls(std::int64_t now_ns) const {
  constexpr std::int64_t age_ns_max = 15'000'000'000;  // a lasting stall is reported sooner
  std::vector<plane_event> recent;
  for (const plane_event& each : stalls_)
    if (now_ns - each.time_ns <= age_ns_max) recent.push_back(each);
  return recent;
}

void event_list::keep_if_abnormal(const plane_event& event) {
  using enum plane::message_type;
  const bool is_abnormal = event.what == closed
                               ? !is_routine_close(event.text)
                               : event.what == slow_consumer || event.what == publishers_stalled;
  if (!is_abnormal) return;
  const auto is_alike = [&event](const plane_event& one) {
    return one.what == event.what && (one.what != closed || one.text == event.text);
  };
  if (std::cmp_equal(std::ranges::count_if(abnormal_, is_alike), abnormal_closes::rows_per_reason))
    abnormal_.erase(std::ranges::find_if(abnormal_, is_alike));
  abnormal_.push_back(event);
}

void event_list::add(plane_event event) {
  constexpr std::size_t stalls_max = 16;
  const bool is_stall = event.what == plane::message_type::publishers_stalled;
  if (is_stall || event.what == plane::message_type::closed)
    std::erase_if(stalls_, [&](const plane_event& one) { return one.client == event.client; });
  if (is_stall) stalls_.push_back(event);
  if (stalls_.size() > stalls_max) stalls_.pop_front();

  event.number = ++total_;
  lost_ += event.lost;
  keep_if_abnormal(event);
  kept_.push_back(std::move(event));
  if (kept_.size() <= kept_max) return;
  // The backlog that follows a resync can be longer than this list. The resync therefore replaces
  // the next oldest event instead of leaving, so that readers still learn of the gap.
  if (kept_[0].what == plane::message_type::resync && kept_[1].what != kept_[0].what) {
    kept_[1] = kept_[0];
    ++kept_[1].number;
  }
  kept_.pop_front();
}

}  // namespace wirebird::control
