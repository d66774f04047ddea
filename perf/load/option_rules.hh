// Which values the options of wirebird-bench may have, alone and together. All functions that check
// something throw a start_error.
#pragma once

#include "perf/load/options.hh"

#include <array>
#include <cstddef>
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
inline constexpr mode_set reporting = bit(run_mode::report);
inline constexpr mode_set consuming = bit(run_mode::consume);
inline constexpr mode_set putting = bit(run_mode::kv) | bit(run_mode::object);
inline constexpr mode_set storing = bit(run_mode::stream) | consuming | putting;
inline constexpr mode_set pacing = bit(run_mode::latency) | requesting | probing | storing;
inline constexpr mode_set loading = sending | mixing | probing | storing;
inline constexpr mode_set with_messages = loading | verifying | comparing;
inline constexpr mode_set with_server = with_messages | subscribing;
inline constexpr mode_set with_one_server = with_server & ~comparing;
inline constexpr mode_set everywhere = with_server | bit(run_mode::jitter);

// The largest max_payload of a server.
inline constexpr std::size_t payload_bytes_max = std::size_t{64} << 20U;

// The page of a comparison has so many colours.
inline constexpr std::size_t compared_servers_max = 8;

// What --loads selects from.
inline constexpr std::array<std::string_view, 6> load_groups{"mixed",   "request", "payload",
                                                             "latency", "fanout",  "jetstream"};

[[nodiscard]] run_mode mode_named(std::string_view name);
[[nodiscard]] options defaults_of(run_mode);
// returns: the options of the comparison, with the defaults of a mode that can be compared.
[[nodiscard]] options defaults_of_load(run_mode, const options& comparison);
[[nodiscard]] std::vector<std::string> split_at_commas(std::string_view list);
[[nodiscard]] std::string_view checked_path(std::string_view path, std::string_view option);
[[nodiscard]] server_address read_server(std::string_view address, std::string_view option);
[[nodiscard]] std::string_view checked_subject(std::string_view subject, std::string_view option);
[[nodiscard]] std::string_view checked_login(std::string_view login, std::string_view option);
[[nodiscard]] std::string_view checked_domain(std::string_view domain, std::string_view option);
[[nodiscard]] std::vector<int> read_process_ids(std::string_view list, std::string_view option);
[[nodiscard]] std::vector<std::string> read_load_groups(std::string_view list,
                                                        std::string_view option);
void read_payload(std::string_view path, std::string_view option, options& into);
void add_header(std::string_view header, std::string_view option, options& into);
void choose_side(std::string_view clients, std::string_view option, options& into);
// `lists`: one for each --server-pid.
void assign_process_ids(std::vector<std::vector<int>> lists, options& into);
void check_together(const options& result);

// `words`: the whole command line. Names our mode if it begins with a command of `nats bench`.
void refuse_nats_bench_command(const std::vector<std::string>& words);
// returns: our name in this mode for an option of `nats bench` or `nats-bench`, or nothing.
[[nodiscard]] std::string_view own_name_for(std::string_view name, run_mode);
// Whether this option says what a load sends and for how long, and so may stand inside --load.
[[nodiscard]] bool describes_load(std::string_view name);
// Whether the value of this option is a secret, or may be one by mistake.
[[nodiscard]] bool is_secret_option(std::string_view name);

}  // namespace wirebird::load
