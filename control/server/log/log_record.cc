#include "control/server/log/log_record.hh"

#include "protocol/json_log.hh"

#include <array>
#include <cerrno>
#include <cstdio>
#include <ctime>
#include <string_view>

#include <syslog.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

struct level_names {
  std::string_view tag;     ///< the label in the log file, which operators search for
  std::string_view colour;  ///< nats-server's colours, ECMA-48
  int priority;             ///< severity for syslog; info and trace are notices
  std::string_view word;    ///< in JSON
};

constexpr std::array<level_names, 6> names{{{"TRC", "33", LOG_NOTICE, "trace"},
                                            {"DBG", "36", LOG_DEBUG, "debug"},
                                            {"INF", "32", LOG_NOTICE, "info"},
                                            {"WRN", "0;93", LOG_WARNING, "warning"},
                                            {"ERR", "31", LOG_ERR, "error"},
                                            {"FTL", "31", LOG_CRIT, "fatal"}}};

const level_names& names_of(log_level level) noexcept {
  return names[static_cast<std::size_t>(level)];
}

std::string microseconds_of(std::chrono::system_clock::time_point at) {
  const auto since_epoch =
      std::chrono::duration_cast<std::chrono::microseconds>(at.time_since_epoch()).count();
  std::array<char, 16> text{};
  std::snprintf(text.data(), text.size(), ".%06lld",
                static_cast<long long>(since_epoch % 1'000'000));
  return text.data();
}

std::string json_of(const log_record& record) {
  return protocol::json_log_entry{record.shows_time ? std::optional(record.at) : std::nullopt,
                                  names_of(record.level).word,
                                  ::getpid(),
                                  record.source,
                                  record.text,
                                  record.connection}
      .text();
}

}  // namespace

std::string json_line_of_dpdk(std::string_view text) {
  while (text.ends_with('\n')) text.remove_suffix(1);
  log_record record{log_level::debug, true, std::chrono::system_clock::now(), std::string(text)};
  record.source = "dpdk";
  return json_of(record) + "\n";
}

std::string local_time(std::chrono::system_clock::time_point at, const char* format, bool is_utc) {
  const std::time_t seconds = std::chrono::system_clock::to_time_t(at);
  std::tm parts{};
  if (is_utc)
    gmtime_r(&seconds, &parts);
  else
    localtime_r(&seconds, &parts);
  std::array<char, 64> text{};
  return {text.data(), std::strftime(text.data(), text.size(), format, &parts)};
}

std::string line_of(const log_record& record, bool coloured) {
  if (record.is_json) return json_of(record) + "\n";
  std::string line = "[" + std::to_string(::getpid()) + "] ";
  if (record.shows_time)
    line += local_time(record.at, "%Y/%m/%d %H:%M:%S", record.is_utc) + microseconds_of(record.at) +
            " ";
  const level_names& level = names_of(record.level);
  line += '[';
  if (coloured) line.append("\x1b[").append(level.colour).append("m");
  line += level.tag;
  if (coloured) line += "\x1b[0m";
  return line.append("] ").append(record.text).append("\n");
}

std::string syslog_line_of(const log_record& record, const std::string& host) {
  std::string line = "<" + std::to_string(LOG_DAEMON | names_of(record.level).priority) + ">";
  if (host.empty()) {
    line += local_time(record.at, "%b %e %H:%M:%S ");
  } else {
    line += local_time(record.at, "%Y-%m-%dT%H:%M:%S%z");
    line.insert(line.size() - 2, ":");  // RFC 3339 requires a colon in the zone
    line += " " + host + " ";
  }
  line.append(::program_invocation_short_name).append("[" + std::to_string(::getpid()) + "]: ");
  return line.append(record.is_json ? json_of(record) : record.text).append("\n");
}

}  // namespace wirebird::agent
