#include "tests/faults/scenarios.hh"

#include <array>

namespace wirebird::faults {

std::span<const scenario* const> all_scenarios() {
  static constexpr std::array all{
      &s01_control_killed,     &s02_control_stopped,  &s03_broker_killed,  &s06_hostile_link,
      &s07_slow_subscribers,   &s08_zero_window_army, &s09_half_logins,    &s10_cut_anywhere,
      &s12_many_subjects,      &s13_wide_fanout,      &s14_login_storm,    &s17_hostile_route,
      &s18_syn_flood,          &s19_forged_segments,  &s20_worst_segments, &s21_path_chaos,
      &s22_link_trouble,       &s25_slow_http,        &s26_memory_abuse,   &s27_few_open_files,
      &s28_stopped_log_reader, &s29_guesses,          &load_scenario,
  };
  return all;
}

}  // namespace wirebird::faults
