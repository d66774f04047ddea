#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::faults {

class stage;

/// ci: seconds, on a busy machine, often with sanitizers: behaviour is judged, times are shown.
/// full: what the table of faults says, with a release build: stalls are judged too.
enum class run_size : std::uint8_t { ci, full };

/// One fault and what must be true of it. `run` makes the fault and judges what is its own; the
/// stage does what all have in common.
struct scenario {
  std::string_view name;   ///< as in the table of faults
  std::string_view title;  ///< one line
  /// Lines of a configuration file for the broker; empty: none.
  std::string (*configuration)(run_size) = nullptr;
  void (*run)(stage&) = nullptr;
  bool interrupts_probe = false;  ///< the fault cuts the probe's own path
  bool only_by_name = false;      ///< not one of the table: played when it is named
  /// Whether the probe has fresh connections: not where logins are what there is too much of.
  bool newcomers = true;
  /// In full size the worker has a CPU of its own (own_cpu.hh): what is judged is what the broker
  /// does to itself, not how many programs share a processor.
  bool own_cpu = false;
  std::size_t open_files = 0;  ///< that the broker may have; 0: as many as we
  /// In full size, of a cgroup that the broker runs in, where one can be made; 0: none.
  std::uint64_t memory_bytes = 0;
  /// It attacks our own TCP/IP stack: always played through AF_XDP on the veth pair.
  bool on_veth = false;
};

/// All of them, in the order of the table.
[[nodiscard]] std::span<const scenario* const> all_scenarios();

}  // namespace wirebird::faults
