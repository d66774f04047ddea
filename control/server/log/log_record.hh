#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird::agent {

enum class log_level : std::uint8_t { trace, debug, info, warning, error, fatal };

/// One line of the log, not formatted yet.
struct log_record {
  log_level level = log_level::info;
  bool shows_time = true;
  std::chrono::system_clock::time_point at;
  std::string text;              ///< one line, printable
  bool is_about_client = false;  ///< clients can cause any number of such lines
  bool is_utc = false;           ///< line_of() shows the time in UTC
  bool is_json = false;
  std::string_view source = "wirebird";  ///< for JSON; a literal
  std::string connection{};              ///< for JSON: an object, or empty
};

/// nats-server's format: `[pid] YYYY/MM/DD HH:MM:SS.ffffff [LVL] text`, the time only if
/// configured, and a line end. `coloured`: the level in colour, for terminals. With `is_json`,
/// one object and a line end.
[[nodiscard]] std::string line_of(const log_record&, bool coloured = false);

/// RFC 3164 with facility daemon, the level as nats-server maps it, and a line end. `host`: our
/// host name, with an RFC 3339 time, for a remote syslog; empty for the local one.
[[nodiscard]] std::string syslog_line_of(const log_record&, const std::string& host);

/// A line of DPDK's debug output as a JSON object, with a line end. Any thread.
[[nodiscard]] std::string json_line_of_dpdk(std::string_view text);

/// `format` as strftime has it, in local time or in UTC.
[[nodiscard]] std::string local_time(std::chrono::system_clock::time_point, const char* format,
                                     bool is_utc = false);

}  // namespace wirebird::agent
