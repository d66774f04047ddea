#include "dataplane/steering/flow_table.hh"

#include <algorithm>
#include <utility>

namespace wirebird::steering {

namespace {

std::uint32_t whole_seconds(instant time) noexcept {
  return static_cast<std::uint32_t>(time.time_since_epoch() / std::chrono::seconds(1));
}

}  // namespace

bool flow_table::bucket::is_unused(instant now) const noexcept {
  return flows == 0 && whole_seconds(now) >= reserved_until;
}

void flow_table::bucket::reserve(instant until) noexcept {
  reserved_until = std::max(reserved_until, whole_seconds(until) + 1);
}

template <typename Change>
flow_table::bucket flow_table::update(std::uint32_t hash, Change change) noexcept {
  std::atomic<bucket>& shared = bucket_of(hash);
  for (bucket seen = shared.load(std::memory_order_acquire);;) {
    bucket next = seen;
    change(next);
    if (shared.compare_exchange_weak(seen, next, std::memory_order_acq_rel)) return next;
  }
}

flow_table::flow_table(const flow_director& director, worker_loads& loads, options given)
    : director_(director), loads_(loads), options_(std::move(given)), buckets_(buckets) {
  for (std::uint32_t hash = 0; hash < buckets; ++hash) {
    bucket unused{};
    unused.give_to(director.worker_of(hash));
    bucket_of(hash).store(unused, std::memory_order_relaxed);
  }
}

void flow_table::add_listener(std::uint16_t port, bool avoids_busy_workers) {
  listeners_[port].avoids_busy_workers = avoids_busy_workers;
}

unsigned flow_table::choose(listener& at, const direction& way, instant now) noexcept {
  worker_loads::candidates workers = options_.workers;
  unsigned preferred = options_.takes_turns
                           ? at.turn.fetch_add(1, std::memory_order_relaxed) % workers.count
                           : way.worker;
  if (!at.avoids_busy_workers) return preferred;
  if (options_.votes != nullptr) {
    // An RSS entry that carries a busy connection will not follow the new one.
    const std::optional<unsigned> holder = options_.votes->busy_worker_of(way.hash);
    preferred = holder.value_or(preferred);
    if (holder) workers.percent_min = copying_percent_min;
    workers.spreads_bursts = !holder;
  }
  return loads_.choose(workers.first + preferred, workers, now) - workers.first;
}

unsigned flow_table::place(const direction& way) noexcept {
  const bucket seen = bucket_of(way.hash).load(std::memory_order_acquire);
  const auto found = listeners_.find(way.local_port);
  if (found == listeners_.end()) return seen.owner;
  const instant now = options_.clock();
  const unsigned chosen =
      seen.is_unused(now) ? choose(found->second, way, now) : unsigned{seen.owner};
  const bucket placed = update(way.hash, [&](bucket& one) {
    if (one.is_unused(now)) one.give_to(chosen);
    one.reserve(now + reservation_time);
  });
  return placed.owner;
}

void flow_table::on_flow_added(const endpoint& remote, const endpoint& local) noexcept {
  update(director_.hash_of(remote, local), [](bucket& one) { ++one.flows; });
}

void flow_table::on_flow_removed(const endpoint& remote, const endpoint& local) noexcept {
  update(director_.hash_of(remote, local), [](bucket& one) { --one.flows; });
}

void flow_table::on_cookie_sent(const endpoint& remote, const endpoint& local,
                                instant valid_until) noexcept {
  update(director_.hash_of(remote, local), [&](bucket& one) { one.reserve(valid_until); });
}

}  // namespace wirebird::steering
