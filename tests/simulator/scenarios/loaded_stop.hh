#pragma once

#include "tests/simulator/options.hh"

/// A node stops under a loaded queue group.
namespace wirebird::simulator {

inline constexpr duration default_grace_period = 10s;

/// What a member sends for a job. Only the last of several answers takes time.
enum class answer_style : std::uint8_t {
  no_reply_subject,
  none,  ///< although the job has a reply subject
  one,
  two,
  one_to_four,
  most,  ///< one, but none for one job in 50
};

struct group_shape {
  unsigned members = 0;
  unsigned on_stopping_node = 0;
  unsigned load_percent = 0;
  unsigned workers = 1;
  answer_style answers = answer_style::one;
  duration service_time = 100ms;
  duration timeout = 2s;
  duration grace_period = default_grace_period;
  duration lame_duck_duration = 2min;
  duration load_time_min{};  ///< the jobs continue for so long, even if the stop is shorter
  unsigned leaf_nodes = 0;   ///< of the stopping node; they have all its members
};

enum class stop_schedule : std::uint8_t {
  wirebird,
  nats_server,  ///< closes the members in a random order, whatever they are doing
};

/// A job ends when its last answer arrives. One without answers ends with the member's work.
struct stop_result {
  std::size_t requests = 0;
  std::size_t missed = 0;  ///< late or lost
  std::size_t lost = 0;
  duration length{};
  duration longest{};  ///< of several runs
  /// The lost jobs that a member of the stopping node would have finished only after more than the
  /// grace period. Guarantee 9 does not cover them.
  std::size_t lost_after_grace = 0;
};

/// The runs have consecutive seeds, from the first one in WIREBIRD_SEEDS.
[[nodiscard]] stop_result sum_of_stops(const group_shape&, unsigned runs, stop_schedule);

}  // namespace wirebird::simulator
