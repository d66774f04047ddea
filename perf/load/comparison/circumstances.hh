// The circumstances of a comparison, which its report records.
#pragma once

#include "client/settings.hh"
#include "perf/load/options.hh"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::load {

/// returns: the processor, its number of CPUs, and the kernel.
[[nodiscard]] std::string machine_text();

struct cpu_counts {
  double of_generator = 0;  ///< by its affinity and its quota
  double of_machine = 0;
};
[[nodiscard]] cpu_counts cpus_for(const options&);
/// Recognises the loopback and Unix sockets, but no other address of this machine.
[[nodiscard]] bool is_on_this_machine(const server_address&);
/// returns: a warning unless each thread, and a server on this machine, can have a CPU.
[[nodiscard]] std::optional<std::string> cpu_shortage(std::size_t threads, cpu_counts,
                                                      bool has_local_server);

/// returns: the time in UTC.
[[nodiscard]] std::string date_text();

/// returns: the URL without its login. throws: start_error if the login cannot be told from the
/// host.
[[nodiscard]] std::string shown_url(const client::server_url&);
/// Appends the passwords and tokens of these settings, which a server could repeat in its texts.
void collect_secrets(const client::connect_settings&, std::vector<std::string>& secrets);

}  // namespace wirebird::load
