#include "control/daemon/plane/latency_history.hh"

#include "protocol/plane/traffic_layout.hh"

#include <algorithm>
#include <utility>

namespace wirebird::control {

void latency_history::add_reading(times since_start, std::int64_t now_ns) {
  // The first reading of a restarted process also has the messages of all earlier times.
  const times added = previous_ ? since_start.without(*previous_) : times();
  previous_ = std::move(since_start);
  if (added.total() == 0) return;
  if (periods_.size() == protocol::plane::history_rows) periods_.pop_front();
  periods_.push_back({now_ns, added.at(0.5), added.at(0.99), added.at(1)});
}

std::vector<latency_period> latency_history::of_last(std::size_t seconds,
                                                     std::int64_t now_ns) const {
  const std::int64_t begin_ns = now_ns - static_cast<std::int64_t>(seconds) * 1'000'000'000;
  return {std::ranges::upper_bound(periods_, begin_ns, {}, &latency_period::end_ns),
          periods_.end()};
}

}  // namespace wirebird::control
