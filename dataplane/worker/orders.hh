#pragma once

#include "dataplane/auth/user_mapping.hh"
#include "dataplane/base/spsc_ring.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/options.hh"
#include "dataplane/lame_duck/lame_duck.hh"
#include "dataplane/worker/source_filter.hh"
#include "dataplane/worker/tls_stages.hh"
#include "protocol/server_info.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>

namespace wirebird::worker {

struct worker;

/// The configuration of all workers; immutable once they have it.
struct snapshot {
  broker::options rules;
  protocol::server_info identity;
  /// Maps the users of the previous snapshot to those of this one; null: no login changes.
  std::shared_ptr<const auth::user_mapping> successors;
  tls_contexts tls{};
  remote_contexts remote_tls{};
  std::shared_ptr<const allowed_sources> sources{};  ///< null: no listener has a list
};

/// An order of the main thread to one worker: a new snapshot, lame duck, or an announcement.
struct order {
  const snapshot* next = nullptr;  ///< null: no change. It must outlive its use by the worker.
  bool tells_clients = false;      ///< clients must get another INFO
  /// Lame duck: accepts no more clients, and closes the connected ones within this time.
  bool leaves = false;
  duration grace{};
  duration length{};
  bool announces = false;  ///< our addresses, on a port whose link has returned
  /// A listening socket for the links of the storage engine, which the first worker takes over.
  int engine_listener = -1;
  int keeper_socket = -1;  ///< likewise, the socket of group commit
};

/// Queue of orders to one worker. It carries them out in order, between two iterations.
class orders {
 public:
  static constexpr std::size_t waiting_max = 16;

  // The main thread's side.
  /// returns: false if the queue is full.
  [[nodiscard]] bool give(const order& next) noexcept {
    if (!waiting_.push(next)) return false;
    ++given_;
    return true;
  }
  /// Whether the worker has carried out all orders, including the review of its clients, and uses
  /// no older snapshot.
  [[nodiscard]] bool are_done() const noexcept {
    return done_.load(std::memory_order_acquire) == given_;
  }
  /// Valid once the order for lame duck mode is carried out.
  [[nodiscard]] lame_duck::worker_progress leave_progress() const noexcept {
    const bool is_finished = has_left_.load(std::memory_order_acquire);
    return {clients_left_.load(std::memory_order_relaxed),
            standby_members_.load(std::memory_order_relaxed),
            links_left_.load(std::memory_order_relaxed), timeouts_.load(std::memory_order_relaxed),
            is_finished};
  }

  // The worker's side.
  /// Call it between iterations. Without an order it costs a comparison of two words.
  void obey(worker&, instant now);

 private:
  void publish(const lame_duck::worker_progress&) noexcept;

  spsc_ring<order, waiting_max> waiting_;
  std::uint64_t given_ = 0;  // the main thread's
  bool leaving_ = false;     // the worker's
  bool reviewing_ = false;   // likewise: the last order is not finished
  std::atomic<std::uint64_t> done_{0};
  std::atomic<std::size_t> clients_left_{0};
  std::atomic<std::size_t> standby_members_{0};
  std::atomic<std::size_t> links_left_{0};
  std::atomic<std::uint64_t> timeouts_{0};
  std::atomic<bool> has_left_{false};
};

}  // namespace wirebird::worker
