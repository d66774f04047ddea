#include "control/server/placement/memory_budget.hh"

#include "dataplane/broker/memory/memory_shares.hh"
#include "dataplane/crossing/mesh.hh"
#include "dataplane/worker/limits.hh"

#include <algorithm>
#include <limits>

namespace wirebird::agent {

namespace {

constexpr std::uint64_t mebi = 1024 * 1024;
/// wirebird and wirebird-control without clients.
constexpr std::uint64_t programs = 40 * mebi;
/// A worker's match cache, event ring and tables.
constexpr std::uint64_t each_worker = 14 * mebi;
/// A quarter of it holds two messages of the default max_payload.
constexpr std::uint64_t arena_least = 8 * mebi;
/// An arena of this multiple of max_pending lets publishers run until a backlog is nearly full.
constexpr std::uint64_t backlogs_per_arena = 16;
constexpr std::uint64_t heap_least = 8 * mebi;
/// The kernel's memory for an idle socket.
constexpr std::uint64_t socket_bytes = 5 * 1024;
constexpr std::size_t token_bytes_most = 512 * mebi;

}  // namespace

memory_budget share_memory(std::uint64_t total, std::size_t workers, std::size_t frame_bytes,
                           std::uint64_t max_pending) noexcept {
  memory_budget shares;
  shares.tables = workers * (each_worker + (workers - 1) * crossing::mesh::ring_bytes(workers));
  const std::uint64_t fixed = programs + shares.tables + workers * frame_bytes;
  const std::uint64_t rest = total - std::min(total, fixed);
  shares.least = fixed + workers * arena_least + heap_least;
  shares.total = total;
  const std::uint64_t available = rest / 2 / workers;
  const std::uint64_t wanted =
      std::min(max_pending, available / backlogs_per_arena) * backlogs_per_arena;
  shares.arena = std::clamp<std::uint64_t>(available, arena_least,
                                           std::max<std::uint64_t>(worker::arena_bytes, wanted));
  shares.kernel = rest / 8;
  const std::uint64_t taken = shares.arena * workers + shares.kernel;
  shares.heap = std::max(heap_least, rest - std::min(rest, taken));
  return shares;
}

std::uint32_t memory_budget::connections_max() const noexcept {
  constexpr std::uint64_t fewest = 64;
  constexpr std::uint64_t most = std::numeric_limits<std::uint32_t>::max();
  return static_cast<std::uint32_t>(std::clamp(kernel / socket_bytes, fewest, most));
}

std::uint64_t memory_budget::pending_max() const noexcept {
  return broker::shares_of(arena).output / 4 * 3;
}

sockets::kernel_buffers memory_budget::buffers() const noexcept {
  constexpr std::size_t unsent_least = 16 * 1024;
  constexpr std::size_t received_least = 128 * 1024;
  // With more memory than this, the kernel's buffers get a useful size.
  constexpr std::size_t large = 64 * mebi;
  sockets::kernel_buffers made;
  made.unsent = static_cast<int>(
      std::clamp<std::size_t>(kernel / 1024, unsent_least, sockets::unsent_in_kernel_max));
  if (kernel < large) made.received = static_cast<int>(std::max(kernel / 128, received_least));
  return made;
}

std::size_t memory_budget::token_bytes(std::size_t workers) const noexcept {
  return std::clamp<std::size_t>(heap / 8 / workers, mebi / 2, token_bytes_most);
}

}  // namespace wirebird::agent
