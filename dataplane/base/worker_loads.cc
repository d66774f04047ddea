#include "dataplane/base/worker_loads.hh"

#include <algorithm>
#include <array>
#include <bit>
#include <tuple>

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
/// Clients often connect before any traffic shows which links are busy. So idle links keep their
/// workers too, but at most this part of them, in case they stay idle.
constexpr int idle_links_fraction = 4;
constexpr int busy_links_fraction = 2;
/// For a new trunk, a worker with busy links counts as having this many more.
constexpr unsigned busy_links_weight = 2;
/// Beyond this number on a worker, leaf connections are a crowd like that of clients.
constexpr unsigned few_leaves = 8;

constexpr std::uint64_t bit_of_worker(unsigned worker) noexcept {
  return std::uint64_t{1} << worker;
}

std::uint32_t seconds_of(instant time) noexcept {
  return static_cast<std::uint32_t>(time.time_since_epoch() / std::chrono::seconds(1));
}

std::uint16_t saturated_count(std::size_t count) noexcept {
  return static_cast<std::uint16_t>(std::min<std::size_t>(count, UINT16_MAX));
}

template <typename Value, typename Change>
void change_atomically(std::atomic<Value>& shared, Change change) noexcept {
  Value seen = shared.load(unordered);
  while (!shared.compare_exchange_weak(seen, change(seen), unordered)) continue;
}

}  // namespace

unsigned worker_loads::entry::load(instant now) const noexcept {
  if (now >= reported_until.load(unordered)) return 0;
  return percent.load(unordered) + (now < busy_until.load(unordered) ? busy_connections_load : 0);
}

unsigned worker_loads::entry::unsettled(instant now) const noexcept {
  if (now < settled_at.load(unordered)) return diverted.load(unordered);
  return now < claimed_until.load(unordered) ? 1 : 0;
}

bool worker_loads::entry::has_links() const noexcept {
  return trunks.load(unordered).open > 0 || leaves.load(unordered).open > 0;
}

unsigned worker_loads::link_tally::opening_at(instant now) const noexcept {
  return seconds_of(now) <= opening_until ? opening : 0U;
}

void worker_loads::publish(unsigned worker, const report& latest, instant now) noexcept {
  entry& own = workers_[worker];
  own.percent.store(latest.percent, unordered);
  own.connections.store(latest.connections, unordered);
  own.reported_until.store(now + report_lifetime, unordered);
  if (latest.has_busy_connections) own.busy_until.store(now + report_lifetime, unordered);
  if (latest.has_busy_links) own.links_busy_until.store(now + report_lifetime, unordered);
}

void worker_loads::publish_links(unsigned worker, const link_counts& open) noexcept {
  const auto set = [](std::atomic<link_tally>& shared, std::uint16_t count) {
    change_atomically(shared, [count](link_tally tally) {
      const int opened = std::clamp(count - tally.open, 0, int{tally.opening});
      return link_tally{count, static_cast<std::uint16_t>(tally.opening - opened),
                        tally.opening_until};
    });
  };
  entry& own = workers_[worker];
  set(own.trunks, saturated_count(open.trunks));
  set(own.leaves, saturated_count(open.leaves));
  // A link that reconnects should find its worker free.
  if (open == link_counts{}) own.links_busy_until.store(instant::min(), unordered);
}

bool worker_loads::has_worker_below(unsigned percent, instant now) const noexcept {
  return std::ranges::any_of(workers_, [&](const entry& one) {
    return now >= one.reported_until.load(unordered) || one.percent.load(unordered) < percent;
  });
}

std::uint64_t worker_loads::kept_for_links(const candidates& among, instant now) const noexcept {
  if (among.percent_min > 0) return 0;
  std::uint64_t linked = 0;
  std::uint64_t with_trunks = 0;
  std::uint64_t busy = 0;
  std::size_t most_beside_busy_links = 0;
  std::size_t fewest_elsewhere = SIZE_MAX;
  for (unsigned worker = among.first; worker < among.first + among.count; ++worker) {
    const entry& one = workers_[worker];
    const std::size_t connections = one.connections.load(unordered);
    const bool has_links = one.has_links();
    if (has_links) linked |= bit_of_worker(worker);
    if (one.trunks.load(unordered).open > 0) with_trunks |= bit_of_worker(worker);
    if (has_links && now < one.links_busy_until.load(unordered)) {
      busy |= bit_of_worker(worker);
      most_beside_busy_links = std::max(most_beside_busy_links, connections);
    } else {
      fewest_elsewhere = std::min(fewest_elsewhere, connections);
    }
  }
  const auto are_few = [&among](std::uint64_t workers, int fraction) {
    return static_cast<unsigned>(std::popcount(workers) * fraction) <= among.count;
  };
  if (are_few(linked, idle_links_fraction)) return linked;
  if (are_few(with_trunks | busy, idle_links_fraction)) return with_trunks | busy;
  const bool has_room = fewest_elsewhere <= 2 * most_beside_busy_links + surplus_connections_max;
  return are_few(busy, idle_links_fraction) || (has_room && are_few(busy, busy_links_fraction))
             ? busy
             : 0;
}

bool worker_loads::is_kept_for_links(unsigned worker, const candidates& among,
                                     instant now) const noexcept {
  return workers_[worker].has_links() && (kept_for_links(among, now) & bit_of_worker(worker)) != 0;
}

/// Claims the first idle worker, from `preferred` on, that has not just received a connection.
unsigned worker_loads::claim(unsigned preferred, const candidates& among, instant now) noexcept {
  if (workers_[preferred].connections.load(unordered) >= few_connections) return preferred;
  const std::uint64_t kept = kept_for_links(among, now);
  for (unsigned step = 0; step < among.count; ++step) {
    const unsigned worker = among.first + (preferred - among.first + step) % among.count;
    entry& other = workers_[worker];
    if (other.unsettled(now) > 0 || now < other.busy_until.load(unordered) ||
        other.connections.load(unordered) >= few_connections || (kept & bit_of_worker(worker)) != 0)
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
  const std::uint64_t kept = kept_for_links(among, now);
  unsigned best = preferred;
  unsigned least = avoided_load * 3 / 4;
  for (unsigned worker = among.first; worker < among.first + among.count; ++worker) {
    const entry& other = workers_[worker];
    // A worker that is kept for links counts as busy, so it gets clients only if all others are.
    const unsigned load_min = (kept & bit_of_worker(worker)) != 0 ? busy_connections_load : 0;
    const unsigned load = std::max(other.load(now), load_min) +
                          other.unsettled(now) * avoided_load / unsettled_fraction;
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

worker_loads::link_choice worker_loads::best_for_link(connection_role role, unsigned preferred,
                                                      const candidates& among,
                                                      instant now) const noexcept {
  const bool is_leaf = role == connection_role::leaf;
  link_choice best{preferred};
  // The ranks are compared from left to right, and the lowest wins.
  std::optional<std::tuple<std::array<unsigned, 3>, bool, bool, bool, std::size_t>> lowest;
  for (unsigned worker = among.first; worker < among.first + among.count; ++worker) {
    if ((among.excluded & bit_of_worker(worker)) != 0) continue;
    const entry& one = workers_[worker];
    const link_tally trunk_tally = one.trunks.load(unordered);
    const link_tally leaf_tally = one.leaves.load(unordered);
    const unsigned trunks = trunk_tally.open + trunk_tally.opening_at(now);
    const unsigned leaves = leaf_tally.open + leaf_tally.opening_at(now);
    const unsigned busy = now < one.links_busy_until.load(unordered) ? busy_links_weight : 0;
    const bool is_busy = now < one.busy_until.load(unordered);
    const bool costs_copies = among.percent_min > 0 && worker != preferred;
    // A link that is opening may never open, so an open one weighs more in a tie.
    const std::tuple rank(
        is_leaf ? std::array{busy, trunks + leaves, trunks}
                : std::array{trunks + busy, unsigned{trunk_tally.open}, std::min(leaves, 1U)},
        is_busy, costs_copies,
        worker == 0,  // it gets the storage engine's link, which a reload can add at any time
        one.connections.load(unordered) + leaves);
    if (lowest && rank >= *lowest) continue;
    lowest = rank;
    best = {worker, is_leaf ? leaf_tally : trunk_tally};
  }
  return best;
}

bool worker_loads::count_opening(connection_role role, link_choice chosen, instant now) noexcept {
  const link_tally next{chosen.seen.open, saturated_count(chosen.seen.opening_at(now) + 1),
                        seconds_of(now + link_opening_time)};
  return workers_[chosen.worker].tally_of(role).compare_exchange_strong(chosen.seen, next,
                                                                        unordered);
}

std::optional<unsigned> worker_loads::place_link(connection_role role, unsigned preferred,
                                                 const candidates& among, instant now) noexcept {
  if (role < connection_role::leaf) return std::nullopt;
  // The number of attempts is bounded, because a worker must not wait for another.
  for (unsigned attempt = 1;; ++attempt) {
    const link_choice best = best_for_link(role, preferred, among, now);
    if (role == connection_role::leaf && best.seen.open + best.seen.opening_at(now) >= few_leaves)
      return std::nullopt;
    if (count_opening(role, best, now) || attempt >= among.count) return best.worker;
  }
}

std::optional<unsigned> worker_loads::place_accepted_link(connection_role role, unsigned preferred,
                                                          const candidates& among,
                                                          instant now) noexcept {
  if (role != connection_role::route) return place_link(role, preferred, among, now);
  // Peers dial again in the order in which they were refused.
  std::optional<unsigned> oldest;
  instant oldest_until = never;
  for (unsigned worker = among.first; worker < among.first + among.count; ++worker) {
    const instant until = workers_[worker].expected_until.load(unordered);
    if (until <= now || until >= oldest_until) continue;
    oldest = worker;
    oldest_until = until;
  }
  if (!oldest) return place_link(role, preferred, among, now);
  workers_[*oldest].expected_until.store(instant::min(), unordered);
  return place_link(role, *oldest, {.first = *oldest, .count = 1}, now);
}

void worker_loads::withdraw_link(connection_role role, unsigned worker) noexcept {
  change_atomically(workers_[worker].tally_of(role), [](link_tally tally) {
    if (tally.opening > 0) --tally.opening;
    return tally;
  });
}

void worker_loads::expect_data_connection(const candidates& among, instant now) noexcept {
  const unsigned worker = best_for_link(connection_role::route, among.first, among, now).worker;
  workers_[worker].expected_until.store(now + link_opening_time, unordered);
}

}  // namespace wirebird
