#pragma once

#include "control/config/options.hh"
#include "control/server/placement/free_memory.hh"
#include "control/server/placement/memory_budget.hh"
#include "control/server/placement/open_files.hh"
#include "dataplane/broker/options.hh"
#include "dataplane/sockets/transport.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::agent {

/// The resources that this machine gives to the server. They do not change while it runs.
struct budget {
  std::size_t workers = 1;
  bool on_kernel_sockets = true;  ///< true: each client takes an open file
  std::size_t open_files = 0;
  file_budget files;
  free_memory found;      ///< at the start
  bool is_asked = false;  ///< the operator set memory_limit, which replaces the free memory
  memory_budget memory;
  std::size_t heap_before = 0;  ///< heap in use before the first worker
};

/// Main thread, at start. `open_files`: how many the process may have.
[[nodiscard]] budget budget_of(const config::options&, std::size_t workers, std::size_t open_files,
                               const free_memory&);

/// Lowers the limits that exceed these resources. returns: one sentence for the log on each of
/// them.
std::vector<std::string> fit(const budget&, broker::options&);

/// returns: nothing if the memory holds what JetStream keeps in flight to one reader.
[[nodiscard]] std::optional<std::string> jetstream_window_warning(const budget&);

/// The limits of each worker. `max_connections`: the value at the start, after fit().
[[nodiscard]] sockets::options limits_of_sockets(const budget&, std::uint32_t max_connections);

/// The shares of memory as one line for the log.
[[nodiscard]] std::string text_of(const budget&);

}  // namespace wirebird::agent
