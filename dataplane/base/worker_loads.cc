#include "dataplane/base/worker_loads.hh"

namespace wirebird {

namespace {

constexpr auto unordered = std::memory_order_relaxed;
/// Added to the load of a worker with busy connections. Even a light load then exceeds the noise of
/// an idle worker.
constexpr unsigned busy_connections_load = 25;
/// A diverted connection may turn out to be busy. Until that is known it counts as this part of the
/// load that it avoids, so a crowd of clients does not land on one idle worker.
constexpr unsigned unsettled_fraction = 8;
/// Each worker has a fixed share of memory. It gets no diverted connection while it has more than
/// twice as many as the preferred worker, plus this number.
constexpr std::size_t surplus_connections_max = 64;
/// Bursts are spread only among workers with fewer connections. With more, connections share RSS
/// entries, and the frames of a quiet one that was diverted would be copied for good.
constexpr std::size_t few_connections = 8;

}  // namespace

unsigned worker_loads::entry::load(instant now) const noexcept {
  if (now >= reported_until.load(unordered)) return 0;
  return percent.load(unordered) + (now < busy_until.load(unordered) ? busy_connections_load : 0);
}

unsigned worker_loads::entry::unsettled(instant now) const noexcept {
  if (now < settled_at.load(unordered)) return diverted.load(unordered);
  return now < claimed_until.load(unordered) ? 1 : 0;
}

void worker_loads::publish(unsigned worker, const report& latest, instant now) noexcept {
  entry& own = workers_[worker];
  own.percent.store(latest.percent, unordered);
  own.connections.store(latest.connections, unordered);
  own.reported_until.store(now + report_lifetime, unordered);
  if (latest.has_busy_connections) own.busy_until.store(now + report_lifetime, unordered);
}

/// Claims the first idle worker, from `preferred` on, that has not just received a connection.
unsigned worker_loads::claim(unsigned preferred, const candidates& among, instant now) noexcept {
  if (workers_[preferred].connections.load(unordered) >= few_connections) return preferred;
  for (unsigned step = 0; step < among.count; ++step) {
    const unsigned worker = among.first + (preferred - among.first + step) % among.count;
    entry& other = workers_[worker];
    if (other.unsettled(now) > 0 || now < other.busy_until.load(unordered) ||
        other.connections.load(unordered) >= few_connections)
      continue;
    other.claimed_until.store(now + settling_time, unordered);
    return worker;
  }
  return preferred;
}

unsigned worker_loads::choose(unsigned preferred, const candidates& among, instant now) noexcept {
  const entry& avoided = workers_[preferred];
  if (now >= avoided.busy_until.load(unordered))
    return among.spreads_bursts ? claim(preferred, among, now) : preferred;
  if (avoided.percent.load(unordered) < among.percent_min) return preferred;
  const unsigned avoided_load = avoided.load(now);
  const std::size_t connections_max =
      2 * avoided.connections.load(unordered) + surplus_connections_max;
  unsigned best = preferred;
  unsigned least = avoided_load * 3 / 4;
  for (unsigned worker = among.first; worker < among.first + among.count; ++worker) {
    const entry& other = workers_[worker];
    const unsigned load =
        other.load(now) + other.unsettled(now) * avoided_load / unsettled_fraction;
    if (load >= least || other.connections.load(unordered) > connections_max) continue;
    best = worker;
    least = load;
  }
  if (best == preferred) return best;
  entry& chosen = workers_[best];
  const unsigned earlier = chosen.unsettled(now);
  if (now >= chosen.settled_at.load(unordered))
    chosen.settled_at.store(now + settling_time, unordered);
  chosen.diverted.store(earlier + 1, unordered);
  return best;
}

}  // namespace wirebird
