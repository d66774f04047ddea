#pragma once

#include "control/server/broker_rules.hh"
#include "control/server/cluster/gateway_policy.hh"
#include "control/server/network/identity.hh"
#include "control/server/workers/worker_pool.hh"
#include "dataplane/worker/orders.hh"

#include <memory>
#include <utility>
#include <vector>

namespace wirebird::agent {

/// returns: the snapshot of a server that starts, with a new identity.
[[nodiscard]] inline std::unique_ptr<worker::snapshot> first_snapshot(
    const config::options& options, const jwt::server_keys& keys) {
  auto made = std::make_unique<worker::snapshot>(
      worker::snapshot{rules_of(options), new_identity(options, keys), nullptr});
  made->rules.gateway.reply_prefix = routed_reply_prefix(options, made->identity.server_id);
  return made;
}

/// Whether clients must get another INFO.
[[nodiscard]] inline bool says_else(const worker::snapshot& was, const worker::snapshot& is) {
  return was.identity.host != is.identity.host || was.identity.port != is.identity.port ||
         was.identity.jetstream != is.identity.jetstream ||
         was.identity.cluster != is.identity.cluster ||
         was.rules.limits.max_payload != is.rules.limits.max_payload;
}

/// The configuration snapshot in use, and earlier ones that a worker may still read. Main
/// thread; outlives the workers.
class snapshots {
 public:
  explicit snapshots(std::unique_ptr<worker::snapshot> first) : now_(std::move(first)) {}

  [[nodiscard]] const worker::snapshot& now() const noexcept { return *now_; }
  /// The base of the next snapshot. It requires no client to log in again.
  [[nodiscard]] std::unique_ptr<worker::snapshot> copy() const {
    auto made = std::make_unique<worker::snapshot>(*now_);
    made->successors.reset();
    return made;
  }
  /// The first snapshot, which may change until the workers have it.
  [[nodiscard]] worker::snapshot& first() noexcept { return *now_; }
  /// Sends `made` to all workers with the rest of `order`, without waiting.
  void publish(std::unique_ptr<worker::snapshot> made, worker_pool& workers,
               worker::order order = {}) {
    order.next = made.get();
    still_in_use_.push_back(std::exchange(now_, std::move(made)));
    ++count_;
    workers.send(order);
    workers.when_confirmed([this, &workers] {
      if (workers.have_obeyed()) still_in_use_.clear();
    });
  }
  /// How many snapshots were published.
  [[nodiscard]] std::uint64_t count() const noexcept { return count_; }

 private:
  std::unique_ptr<worker::snapshot> now_;
  std::vector<std::unique_ptr<worker::snapshot>> still_in_use_;
  std::uint64_t count_ = 0;
};

}  // namespace wirebird::agent
