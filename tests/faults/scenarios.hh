#pragma once

#include "tests/faults/scenario.hh"

/// One file each; a new one is named here, in scenarios.cc and in meson.build.
namespace wirebird::faults {

extern const scenario s01_control_killed;
extern const scenario s02_control_stopped;
extern const scenario s03_broker_killed;
extern const scenario s06_hostile_link;
extern const scenario s07_slow_subscribers;
extern const scenario s08_zero_window_army;
extern const scenario s09_half_logins;
extern const scenario s10_cut_anywhere;
extern const scenario s12_many_subjects;
extern const scenario s13_wide_fanout;
extern const scenario s14_login_storm;
extern const scenario s17_hostile_route;
extern const scenario s18_syn_flood;
extern const scenario s19_forged_segments;
extern const scenario s20_worst_segments;
extern const scenario s21_path_chaos;
extern const scenario s22_link_trouble;
extern const scenario s25_slow_http;
extern const scenario s26_memory_abuse;
extern const scenario s27_few_open_files;
extern const scenario s28_stopped_log_reader;
extern const scenario s29_guesses;
extern const scenario load_scenario;

}  // namespace wirebird::faults
