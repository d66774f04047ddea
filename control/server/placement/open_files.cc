#include "control/server/placement/open_files.hh"

#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/relay/limits.hh"

#include <algorithm>
#include <limits>

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

/// Files, doorbells, rings, devices, wirebird-control's connections, closing clients.
constexpr std::size_t other_files = 4096;
/// A table of 8 MiB; with more clients it grows while the server runs.
constexpr std::size_t table_max = 1024 * 1024;

/// Descriptors that are open from start to end: of the process, and of each worker.
constexpr std::size_t own_files = 32;
constexpr std::size_t files_of_worker = 8;
/// Reserved for files opened later, at most an eighth of all.
constexpr std::size_t late_files = 64;
/// The client's socket and the one to wirebird-control.
constexpr std::size_t files_per_page = 2;

}  // namespace

std::size_t raise_limit_of_open_files() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  const rlim_t before = limit.rlim_cur;
  limit.rlim_cur = limit.rlim_max;
  if (setrlimit(RLIMIT_NOFILE, &limit) != 0) return before;
  return limit.rlim_cur;
}

void make_room_for_open_files(std::size_t connections, std::size_t most) {
  const owned_descriptor some(open("/dev/null", O_RDONLY | O_CLOEXEC));
  if (!some) return;
  // The size of the table depends on the largest number ever used.
  const auto last = static_cast<int>(std::min({most, connections + other_files, table_max})) - 1;
  const owned_descriptor high(fcntl(some.get(), F_DUPFD_CLOEXEC, last));
}

file_budget share_files(std::size_t most, std::size_t workers, std::size_t monitored) noexcept {
  most = std::min<std::size_t>(most, std::numeric_limits<int>::max());
  const std::size_t late = std::min(late_files, most / 8);
  file_budget shares;
  shares.pages = std::clamp<std::size_t>(
      most / 8 / files_per_page / std::max<std::size_t>(monitored, 1), 4, relay::connections_max);
  const std::size_t for_pages = most - late;
  const std::size_t for_clients =
      for_pages - std::min(for_pages, shares.pages * files_per_page * monitored);
  shares.numbers_max = {static_cast<int>(for_clients), static_cast<int>(for_pages)};
  const std::size_t own = own_files + workers * files_of_worker;
  const std::size_t free = for_clients - std::min(for_clients, own);
  // Room for clients that are refused with an error before they are closed.
  shares.clients = static_cast<std::uint32_t>(std::max<std::size_t>(free - free / 16, 1));
  return shares;
}

}  // namespace wirebird::agent
