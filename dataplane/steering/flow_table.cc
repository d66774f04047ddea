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

void flow_table::add_listener(std::uint16_t port, connection_role role) {
  listeners_[port].role = role;
}

unsigned flow_table::first_choice(listener& at, const direction& way, unsigned step) noexcept {
  const unsigned count = options_.workers.count;
  if (options_.takes_turns) return at.turn.fetch_add(1, std::memory_order_relaxed) % count;
  if (step == 0) return way.worker;
  // All connections of an RSS entry go to the same worker, so that the entry can follow them.
  const std::size_t entries = options_.votes != nullptr ? options_.votes->table().size() : buckets;
  return static_cast<unsigned>((way.worker + way.hash % entries / count + step) % count);
}

unsigned flow_table::choose(listener& at, const direction& way, instant now) noexcept {
  worker_loads::candidates workers = options_.workers;
  // The peer dials until the hash has reached each worker, and then no frame has to be copied.
  const bool follows_hash =
      at.role == connection_role::route && !options_.takes_turns && loads_.routes_use_all_workers();
  if (at.role == connection_role::monitoring || follows_hash) return first_choice(at, way, 0);
  // An RSS entry that carries a busy connection will not follow the new one.
  const std::optional<unsigned> holder =
      options_.votes != nullptr ? options_.votes->busy_worker_of(way.hash) : std::nullopt;
  if (holder) workers.percent_min = copying_percent_min;
  workers.spreads_bursts = options_.votes != nullptr && !holder;
  if (const auto worker = loads_.place_accepted_link(
          at.role, workers.first + holder.value_or(way.worker), workers, now))
    return *worker - workers.first;
  unsigned preferred = holder ? *holder : first_choice(at, way, 0);
  for (unsigned step = 1;
       step <= workers.count && loads_.is_kept_for_links(workers.first + preferred, workers, now);
       ++step)
    preferred = first_choice(at, way, step);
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
