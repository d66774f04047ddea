#include "control/server/placement/budget.hh"

#include "dataplane/base/heap.hh"
#include "dataplane/worker/limits.hh"

#include <algorithm>
#include <cstdint>
#include <limits>

namespace wirebird::agent {

namespace {

constexpr std::uint64_t mebibyte = 1024 * 1024;
/// Includes its head and DPDK's own fields.
constexpr std::size_t bytes_per_frame = 3 * 1024;
/// virtio-user has fewer frames of 9 KiB, which amount to this much for each usual one.
constexpr std::size_t bytes_per_long_frame = 8 * 1024;

std::string in_mebi(std::uint64_t bytes) {
  return std::to_string(bytes / mebibyte) + " MiB";
}

/// In the configuration, `-1` means no limit.
std::string limit_text(std::uint64_t limit, std::uint64_t none) {
  return limit == none ? "without a limit" : std::to_string(limit);
}

}  // namespace

budget budget_of(const config::options& options, std::size_t workers, std::size_t open_files,
                 const free_memory& found) {
  budget made;
  made.workers = workers;
  made.on_kernel_sockets = options.nic.empty();
  made.open_files = open_files;
  const std::size_t monitored = options.monitor.http_port ? workers : 0;
  made.files = share_files(open_files, workers, monitored);
  made.found = found;
  made.is_asked = options.memory_limit != 0;
  const bool has_long_frames = std::ranges::any_of(
      options.nics, [](const auto& device) { return device.nic.starts_with("virtio_user:"); });
  const std::size_t each = has_long_frames ? bytes_per_long_frame : bytes_per_frame;
  const std::size_t frame_bytes = made.on_kernel_sockets ? 0 : worker::frames_per_queue * each;
  made.memory = share_memory(made.is_asked ? options.memory_limit : usable_of(found.bytes), workers,
                             frame_bytes, options.limits.max_pending);
  if (options.unix_socket.offers_rings()) {
    made.memory.rings = made.memory.heap / 3;
    made.memory.heap -= made.memory.rings;
  }
  made.heap_before = heap_bytes();
  return made;
}

std::vector<std::string> fit(const budget& there, broker::options& rules) {
  std::vector<std::string> notes;
  if (there.memory.total < there.memory.least)
    notes.push_back("This is too little memory: " + std::to_string(there.workers) +
                    " worker(s) need " + in_mebi(there.memory.least));
  const std::uint32_t by_memory = there.memory.connections_max();
  const std::uint32_t by_files =
      there.on_kernel_sockets ? there.files.clients : std::numeric_limits<std::uint32_t>::max();
  const std::uint32_t clients = std::min(by_memory, by_files);
  if (rules.max_connections > clients) {
    const std::string why = by_files < by_memory
                                ? std::to_string(there.open_files) + " files may be open"
                                : "there is no memory for more";
    notes.push_back("max_connections is " + std::to_string(clients) + ", not " +
                    limit_text(rules.max_connections, std::numeric_limits<std::uint32_t>::max()) +
                    ": " + why);
    rules.max_connections = clients;
  }
  const std::uint64_t pending = there.memory.pending_max();
  if (rules.max_pending > pending) {
    notes.push_back("max_pending is " + std::to_string(pending) + ", not " +
                    std::to_string(rules.max_pending) + ": there is no memory for more");
    rules.max_pending = pending;
  }
  rules.heap_bytes_max = there.heap_before + there.memory.tables + there.memory.heap;
  return notes;
}

std::optional<std::string> jetstream_window_warning(const budget& there) {
  constexpr std::uint64_t window = 32 * mebibyte;  // of nats-server's flow control
  if (there.memory.pending_max() >= window) return std::nullopt;
  return "JetStream sends a reader up to " + in_mebi(window) +
         " at once, but there is memory for " + in_mebi(there.memory.pending_max()) +
         ", so slow downloads can fail: add memory" +
         (there.workers > 1 ? " or use fewer workers" : "");
}

sockets::options limits_of_sockets(const budget& there, std::uint32_t max_connections) {
  sockets::options limits;
  // A reload may raise max_connections; tables do not grow.
  std::size_t clients = std::max<std::size_t>(max_connections, limits.connections_max);
  clients = std::min<std::size_t>(clients, there.memory.connections_max());
  if (there.on_kernel_sockets) clients = std::min<std::size_t>(clients, there.files.clients);
  // Room for clients that are refused, and for clients that are closing.
  limits.connections_max = clients + clients / 8 + limits.reserved;
  limits.descriptors_max = there.files.numbers_max;
  limits.buffers = there.memory.buffers();
  return limits;
}

std::string text_of(const budget& there) {
  const memory_budget& shares = there.memory;
  std::string text = "Memory: " + in_mebi(shares.total) + " to use, ";
  text += there.is_asked
              ? "as memory_limit says"
              : "of " + in_mebi(there.found.bytes) + " free (" + there.found.bound_by + ")";
  text += "; messages " + (there.workers > 1 ? std::to_string(there.workers) + " x " : "") +
          in_mebi(shares.arena) + ", subscriptions " + in_mebi(shares.heap) + ", sockets " +
          in_mebi(shares.kernel);
  if (shares.rings > 0) text += ", shared memory " + in_mebi(shares.rings);
  return text;
}

}  // namespace wirebird::agent
