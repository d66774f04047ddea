// Which values the options of wirebird-bench may have, alone and together. All functions that check
// something throw a start_error.
#pragma once

#include "perf/load/options.hh"

#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::load {

// In which modes an option means something, a bit each.
using mode_set = unsigned;
constexpr mode_set bit(run_mode mode) {
  return 1U << static_cast<unsigned>(mode);
}
inline constexpr mode_set closed_loop = bit(run_mode::throughput) | bit(run_mode::fanout);
inline constexpr mode_set publishing = closed_loop | bit(run_mode::latency);
inline constexpr mode_set requesting = bit(run_mode::request);
inline constexpr mode_set sending = publishing | requesting;
inline constexpr mode_set subscribing = publishing | bit(run_mode::idle);
inline constexpr mode_set mixing =
    bit(run_mode::ticks) | bit(run_mode::jobs) | bit(run_mode::replies);
inline constexpr mode_set probing = bit(run_mode::quiet);
inline constexpr mode_set verifying = bit(run_mode::verify);
inline constexpr mode_set comparing = bit(run_mode::compare);
inline constexpr mode_set consuming = bit(run_mode::consume);
inline constexpr mode_set putting = bit(run_mode::kv);
inline constexpr mode_set storing = bit(run_mode::stream) | consuming | putting;
inline constexpr mode_set loading = sending | mixing | probing | storing;
inline constexpr mode_set with_messages = loading | verifying | comparing;
inline constexpr mode_set with_server = with_messages | subscribing;
inline constexpr mode_set with_one_server = with_server & ~comparing;
inline constexpr mode_set everywhere = with_server | bit(run_mode::jitter);

// What --loads selects from.
inline constexpr std::array<std::string_view, 6> load_groups{"mixed",   "request", "payload",
                                                             "latency", "fanout",  "jetstream"};

[[nodiscard]] run_mode mode_named(std::string_view name);
[[nodiscard]] options defaults_of(run_mode);
[[nodiscard]] server_address read_server(std::string_view address, std::string_view option);
[[nodiscard]] std::string_view checked_subject(std::string_view subject, std::string_view option);
[[nodiscard]] std::string_view checked_login(std::string_view login, std::string_view option);
[[nodiscard]] std::string_view checked_domain(std::string_view domain, std::string_view option);
[[nodiscard]] std::vector<int> read_process_ids(std::string_view list, std::string_view option);
[[nodiscard]] std::vector<std::string> read_load_groups(std::string_view list,
                                                        std::string_view option);
void check_together(const options& result);

// `words`: the whole command line. Names our mode if it begins with a command of `nats bench`.
void refuse_nats_bench_command(const std::vector<std::string>& words);
// returns: our name in this mode for an option of `nats bench` or `nats-bench`, or nothing.
[[nodiscard]] std::string_view own_name_for(std::string_view name, run_mode);
// Whether the value of this option is a secret, or may be one by mistake.
[[nodiscard]] bool is_secret_option(std::string_view name);

}  // namespace wirebird::load
