#include "control/config/rows/types.hh"

#include <array>

namespace wirebird::config {

namespace {

/// `-DV` and `-DVV`. Without a value of true they ask for nothing.
void read_debug_trace(reading& to, const entry& one) {
  if (to.boolean(one.content) == true) to.into.log.debug = to.into.log.trace = true;
}
void read_debug_verbose_trace(reading& to, const entry& one) {
  if (to.boolean(one.content) == true) to.into.log.debug = to.into.log.trace_verbose = true;
}

/// A file may use this name for a variable of another type.
void read_utc(reading& to, const entry& one) {
  if (one.content.is_variable && one.content.as<bool>() == nullptr) return;
  read_boolean(to, one, to.into.log.times_in_utc);
}

/// A file may use this name for a variable, too.
void read_log_format(reading& to, const entry& one) {
  const std::string* const text = one.content.as<std::string>();
  if (text != nullptr && (*text == "text" || *text == "json"))
    to.into.log.is_json = *text == "json";
  else if (!one.content.is_variable)
    to.error(one.content.where, "log_format must be text or json");
}

std::optional<value> log_format(const options& of) {
  return as_value(std::string(of.log.is_json ? "json" : "text"));
}

constexpr std::array logging_table{
    option{"log_file logfile", "l log", "file", as_text<&options::log, &logging::file>, applied,
           "File to redirect log output"},
    option{"logtime", "T logtime", "", as_boolean<&options::log, &logging::times>, applied,
           "Timestamp log entries (default: true)"},
    option{
        "logtime_utc",
        "logtime_utc",
        "",
        {"boolean", flag_kind::boolean, read_utc, current<&options::log, &logging::times_in_utc>},
        applied,
        "Timestamps in UTC instead of local time"},
    option{"log_format",
           "log_format",
           "format",
           {"text or json", flag_kind::text, read_log_format, log_format},
           refused,
           "Format of log lines: text or json (default: text)"},
    option{"syslog", "s syslog", "", as_boolean<&options::log, &logging::syslog>, applied,
           "Log to syslog"},
    option{"remote_syslog", "r remote_syslog", "addr",
           as_text<&options::log, &logging::remote_syslog>, applied,
           "Syslog server addr (udp://localhost:514)"},
    option{"debug", "D debug", "", as_boolean<&options::log, &logging::debug>, applied,
           "Enable debugging output"},
    option{"trace", "V trace", "", as_boolean<&options::log, &logging::trace>, applied,
           "Trace the raw protocol"},
    option{"trace_verbose", "VV", "", as_boolean<&options::log, &logging::trace_verbose>, applied,
           "Verbose trace"},
    option{"trace_headers", "", "",
           or_default<as_boolean<&options::log, &logging::trace_headers>>(), applied,
           "Trace the protocol with the headers of messages, without payloads"},
    option{"", "DV", "", {"", flag_kind::boolean, read_debug_trace}, stateless, "Debug and trace"},
    option{"",
           "DVV",
           "",
           {"", flag_kind::boolean, read_debug_verbose_trace},
           stateless,
           "Debug and verbose trace"},
    option{"log_size_limit logfile_size_limit", "log_size_limit", "limit",
           as_bound<&options::log, &logging::size_limit>, refused_as("LogSizeLimit"),
           "Logfile size limit (default: none)"},
    option{"logfile_max_num log_max_num", "", "", as_bound<&options::log, &logging::files_max>,
           refused_as("LogMaxFiles"), "Log files to keep, with the one that is written"},
    option{"max_traced_msg_len", "max_traced_msg_len", "len",
           as_bound<&options::log, &logging::traced_bytes_max>, applied,
           "Maximum length of traced messages (default: all)"},
};

}  // namespace

std::span<const option> logging_rows() noexcept {
  return logging_table;
}

}  // namespace wirebird::config
