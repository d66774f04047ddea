#pragma once

#include "tests/faults/stage.hh"
#include "tests/support/http.hh"

#include <cstddef>
#include <cstdint>
#include <string>

#include <sys/types.h>

namespace wirebird::faults {

/// The port of monitoring in scenarios about wirebird-control: one for the whole run.
[[nodiscard]] std::uint16_t monitor_port();
[[nodiscard]] std::string with_monitoring(run_size);
/// The same, and the broker cuts no client for being slow or silent: TCP alone decides.
[[nodiscard]] std::string without_deadlines(run_size);

using support::http_answer;
using support::http_ask;
using support::number_in;
[[nodiscard]] http_answer http_get(stage& on, const std::string& target);
/// Judges a counter of /metrics, such as `tcp_timeouts`: the sum of all workers is in this range.
void expect_metric(stage& on, const std::string& name, std::uint64_t least, std::uint64_t most);

/// The one child of that process, once it is there. throws: std::runtime_error when it does not
/// come.
[[nodiscard]] pid_t child_of(pid_t parent);
[[nodiscard]] bool is_gone(pid_t);
/// 0 when it is gone.
[[nodiscard]] std::size_t resident_bytes_of(pid_t);

}  // namespace wirebird::faults
