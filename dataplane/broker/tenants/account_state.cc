#include "dataplane/broker/tenants/account_state.hh"

#include "dataplane/base/check.hh"

#include <atomic>
#include <limits>
#include <optional>

namespace wirebird::broker {

namespace {

using shared_count = std::atomic<std::uint32_t>;

/// returns: what the other servers of the cluster leave of a limit.
std::uint32_t local_share(std::optional<std::uint32_t> limit, const shared_count& others) noexcept {
  if (!limit) return std::numeric_limits<std::uint32_t>::max();
  const std::uint32_t remote = others.load(std::memory_order_relaxed);
  return remote < *limit ? *limit - remote : 0;
}

bool add_one_below(shared_count& count, std::uint32_t limit) noexcept {
  std::uint32_t open = count.load(std::memory_order_relaxed);
  while (open < limit)
    if (count.compare_exchange_weak(open, open + 1, std::memory_order_relaxed)) return true;
  return false;
}

bool take_one_above(shared_count& count, std::uint32_t limit) noexcept {
  std::uint32_t open = count.load(std::memory_order_relaxed);
  while (open > limit)
    if (count.compare_exchange_weak(open, open - 1, std::memory_order_relaxed)) return true;
  return false;
}

std::uint32_t local_leaves_max(const account_state& of) noexcept {
  return local_share(of.defined == nullptr ? std::nullopt : of.defined->limits.leaf_nodes,
                     of.record->remote_leaf_nodes);
}

}  // namespace

std::uint32_t account_state::local_clients_max() const noexcept {
  if (defined == nullptr) return std::numeric_limits<std::uint32_t>::max();
  return local_share(defined->limits.connections, record->remote_connections);
}

// NOLINTBEGIN(readability-make-member-function-const): they change the account's counts
bool account_state::admit() noexcept {
  return add_one_below(record->connections, local_clients_max());
}

void account_state::release() noexcept {
  WIREBIRD_ASSERT(record->connections.load(std::memory_order_relaxed) > 0);
  record->connections.fetch_sub(1, std::memory_order_relaxed);
}

bool account_state::take_surplus() noexcept {
  return take_one_above(record->connections, local_clients_max());
}

bool account_state::admit_leaf() noexcept {
  return add_one_below(record->leaf_nodes, local_leaves_max(*this));
}

void account_state::release_leaf() noexcept {
  record->leaf_nodes.fetch_sub(1, std::memory_order_relaxed);
}

bool account_state::take_leaf_surplus() noexcept {
  return take_one_above(record->leaf_nodes, local_leaves_max(*this));
}
// NOLINTEND(readability-make-member-function-const)

bool account_state::has_surplus() const noexcept {
  return clients > 0 && record->connections.load(std::memory_order_relaxed) > local_clients_max();
}

bool account_state::has_leaf_surplus() const noexcept {
  return record->leaf_nodes.load(std::memory_order_relaxed) > local_leaves_max(*this);
}

}  // namespace wirebird::broker
