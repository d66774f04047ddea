#pragma once

#include "dataplane/base/siphash.hh"
#include "dataplane/crossing/doorbell.hh"
#include "dataplane/crossing/ending_links.hh"
#include "dataplane/crossing/interest_directory.hh"
#include "dataplane/crossing/lame_duck_workers.hh"
#include "dataplane/crossing/lane.hh"
#include "dataplane/crossing/lane_clock.hh"
#include "dataplane/crossing/route_numbers.hh"
#include "dataplane/crossing/worker_set.hh"

#include <array>
#include <atomic>
#include <cstddef>
#include <memory>
#include <vector>

namespace wirebird::crossing {

/// Another worker as one sees it.
struct peer_worker {
  unsigned worker = 0;  ///< its number
  lane* out = nullptr;
  lane* in = nullptr;
  doorbell* wakes = nullptr;
};

/// One worker's place among the others. A single worker has no peers.
struct peer_workers {
  unsigned self = 0;
  std::vector<peer_worker> others;  ///< all other workers, in ascending order
  /// Workers that have published records since this worker last emptied the set.
  shared_worker_set* senders = nullptr;
  /// Bytes of records that one lane may keep outside its ring.
  std::size_t detached_bytes_max = 0;
  /// All workers hash subjects with this key, so a message keeps its hash when it crosses.
  siphash_key hash_key{};
  route_numbers* routes = nullptr;
  ending_links* ending = nullptr;
  lane_clock* clock = nullptr;
  interest_directory* interest = nullptr;
};

/// The lanes and bells between all workers of a process: one lane for every ordered pair. Made on
/// the main thread; outlives the workers.
class mesh {
 public:
  static constexpr std::size_t workers_max = 64;  ///< one bit each in a set of workers

  /// returns: the size of a lane's ring. The rings that lead to one worker take 1 MiB at most, so
  /// their memory grows with the number of workers and not with its square.
  [[nodiscard]] static std::size_t ring_bytes(std::size_t workers) noexcept;

  /// requires: 0 < workers <= workers_max.
  explicit mesh(std::size_t workers, const siphash_key& hash_key = {});
  mesh(std::size_t workers, std::size_t bytes_per_ring, std::size_t detached_bytes_max = 0);
  mesh(const mesh&) = delete;
  mesh& operator=(const mesh&) = delete;

  [[nodiscard]] std::size_t workers() const noexcept { return doorbells_.size(); }
  [[nodiscard]] doorbell& doorbell_of(std::size_t worker) noexcept { return *doorbells_[worker]; }
  [[nodiscard]] peer_workers peers_of(std::size_t worker) noexcept;
  /// A worker that is awake. returns: whether another one needs the CPU that it runs on.
  [[nodiscard]] bool shares_cpu(std::size_t worker) const noexcept;

  [[nodiscard]] lame_duck_workers& lame_duck() noexcept { return lame_duck_; }

  // How workers end together: none may end while another can still send to it.
  static constexpr std::size_t stages = 3;
  /// Any worker, once per stage: it has come so far.
  void arrive(std::size_t stage) noexcept {
    arrived_[stage].fetch_add(1, std::memory_order_acq_rel);
  }
  [[nodiscard]] bool all_arrived(std::size_t stage) const noexcept {
    return arrived_[stage].load(std::memory_order_acquire) == workers();
  }

 private:
  [[nodiscard]] lane& lane_between(std::size_t from, std::size_t to) noexcept {
    return *lanes_[from * workers() + to];
  }

  std::size_t detached_bytes_max_;
  siphash_key hash_key_{};
  route_numbers routes_;
  ending_links ending_;
  lame_duck_workers lame_duck_;
  std::unique_ptr<lane_clock> clock_ = std::make_unique<lane_clock>();
  std::unique_ptr<workers_by_cpu> cpus_ = std::make_unique<workers_by_cpu>();
  std::unique_ptr<interest_directory> interest_;
  std::vector<shared_worker_set> senders_;  ///< by receiver
  std::vector<std::unique_ptr<doorbell>> doorbells_;
  std::vector<std::unique_ptr<lane>> lanes_;  ///< by from * workers + to; null from one to itself
  std::array<std::atomic<std::size_t>, stages> arrived_{};
};

}  // namespace wirebird::crossing
