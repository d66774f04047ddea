#include "control/config/rows/types.hh"

namespace wirebird::config {

namespace {

/// `-DV` and `-DVV`. Without a value of true they ask for nothing.
void read_debug_trace(reading& to, const entry& one) {
  if (to.boolean(one.content) == true) to.into.log.debug = to.into.log.trace = true;
}
void read_debug_verbose_trace(reading& to, const entry& one) {
  if (to.boolean(one.content) == true) to.into.log.debug = to.into.log.trace_verbose = true;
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

constexpr auto logging_rows = rows_for<options, &options::log>({
    {"log_file logfile", as_text<&logging::file>, "File to redirect log output", applied,
     with_flag("l log", "file")},
    {"logtime", as_boolean<&logging::times>, "Timestamp log entries (default: true)", applied,
     with_flag("T logtime")},
    {"logtime_utc",
     read_by<read_boolean_or_variable, &logging::times_in_utc>("boolean", flag_kind::boolean),
     "Timestamps in UTC instead of local time", applied, with_flag("logtime_utc")},
    {"log_format", custom<read_log_format, log_format>("text or json"),
     "Format of log lines: text or json (default: text)", refused,
     with_flag("log_format", "format")},
    {"syslog", as_boolean<&logging::syslog>, "Log to syslog", applied, with_flag("s syslog")},
    {"remote_syslog", as_text<&logging::remote_syslog>, "Syslog server addr (udp://localhost:514)",
     applied, with_flag("r remote_syslog", "addr")},
    {"debug", as_boolean<&logging::debug>, "Enable debugging output", applied,
     with_flag("D debug")},
    {"trace", as_boolean<&logging::trace>, "Trace the raw protocol", applied, with_flag("V trace")},
    {"trace_verbose", as_boolean<&logging::trace_verbose>, "Verbose trace", applied,
     with_flag("VV")},
    {"trace_headers", as_boolean<&logging::trace_headers>,
     "Trace the protocol with the headers of messages, without payloads", applied, lenient},
    {"", unprinted<read_debug_trace>("", flag_kind::boolean), "Debug and trace", with_flag("DV")},
    {"", unprinted<read_debug_verbose_trace>("", flag_kind::boolean), "Debug and verbose trace",
     with_flag("DVV")},
    {"log_size_limit logfile_size_limit", as_bound<&logging::size_limit>,
     "Logfile size limit (default: none)", refused_as("LogSizeLimit"),
     with_flag("log_size_limit", "limit")},
    {"logfile_max_num log_max_num", as_bound<&logging::files_max>,
     "Log files to keep, with the one that is written", refused_as("LogMaxFiles")},
    {"max_traced_msg_len", as_bound<&logging::traced_bytes_max>,
     "Maximum length of traced messages (default: all)", applied,
     with_flag("max_traced_msg_len", "len")},
});

}  // namespace

constexpr option_table logging_table{"Logging Options", "", logging_rows};

}  // namespace wirebird::config
