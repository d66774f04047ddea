#include "dataplane/crossing/mesh.hh"

#include "dataplane/base/check.hh"
#include "dataplane/base/flow_limits.hh"

#include <algorithm>
#include <bit>

namespace wirebird::crossing {

std::size_t mesh::ring_bytes(std::size_t workers) noexcept {
  return std::bit_floor(4 * lane_capacity_bytes / std::max<std::size_t>(workers, 4));
}

mesh::mesh(std::size_t workers, const siphash_key& hash_key)
    : mesh(workers, ring_bytes(workers), lane_capacity_bytes - ring_bytes(workers)) {
  hash_key_ = hash_key;
}

mesh::mesh(std::size_t workers, std::size_t bytes_per_ring, std::size_t detached_bytes_max)
    : detached_bytes_max_(detached_bytes_max),
      interest_(std::make_unique<interest_directory>(workers)),
      senders_(workers) {
  check(workers > 0 && workers <= workers_max, "1 to 64 workers");
  for (unsigned from = 0; from < workers; ++from) {
    doorbells_.push_back(std::make_unique<doorbell>(from, *cpus_));
    for (unsigned to = 0; to < workers; ++to)
      lanes_.push_back(from == to ? nullptr
                                  : std::make_unique<lane>(bytes_per_ring, from, senders_[to]));
  }
}

peer_workers mesh::peers_of(std::size_t worker) noexcept {
  peer_workers place{static_cast<unsigned>(worker),
                     {},
                     &senders_[worker],
                     detached_bytes_max_,
                     hash_key_,
                     &routes_,
                     &ending_,
                     clock_.get(),
                     interest_.get()};
  for (std::size_t other = 0; other < workers(); ++other)
    if (other != worker)
      place.others.push_back({static_cast<unsigned>(other), &lane_between(worker, other),
                              &lane_between(other, worker), &doorbell_of(other)});
  return place;
}

bool mesh::shares_cpu(std::size_t worker) const noexcept {
  const doorbell& own = *doorbells_[worker];
  for (const unsigned other : own.cpu_neighbours())
    if (doorbells_[other]->needs_cpu_of(own)) return true;
  return false;
}

}  // namespace wirebird::crossing
