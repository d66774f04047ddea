#include "control/server/log/log.hh"

#include "control/server/log/log_file.hh"
#include "control/server/log/log_stream.hh"
#include "control/server/log/log_syslog.hh"
#include "control/server/process/thread_failure.hh"
#include "dataplane/broker/login/quoted.hh"

#include <system_error>
#include <tuple>
#include <utility>

namespace wirebird::agent {

namespace {

constexpr std::chrono::seconds start_patience{5};

bool goes_to_syslog(const config::logging& settings) noexcept {
  return settings.file.empty() && (settings.syslog || !settings.remote_syslog.empty());
}

/// The settings that decide where lines go.
auto place_of(auto& settings) {
  return std::tie(settings.file, settings.size_limit, settings.files_max, settings.syslog,
                  settings.remote_syslog);
}

result<std::unique_ptr<log_target>> target_of(const config::logging& settings) {
  if (!settings.file.empty())
    return open_log_file({settings.file, settings.size_limit, settings.files_max});
  if (goes_to_syslog(settings)) return std::make_unique<syslog_target>(settings.remote_syslog);
  return std::make_unique<stderr_target>();
}

/// returns: null if the system cannot start another thread.
std::unique_ptr<log_writer> writer_to_stderr() {
  try {
    return std::make_unique<log_writer>(std::make_unique<stderr_target>());
  } catch (const std::system_error&) {
    return nullptr;
  }
}

log_record record_with(const config::logging& settings, log_level level, std::string_view text) {
  return {.level = level,
          .shows_time = settings.times,
          .at = std::chrono::system_clock::now(),
          .text = broker::printable(text),
          .is_utc = settings.times_in_utc,
          .is_json = settings.is_json};
}

}  // namespace

log::log(const config::logging& settings)
    : settings_(settings), writer_(writer_to_stderr()), shared_(settings) {}

log::~log() = default;

std::string log::open() {
  return move(start_patience);
}

std::string log::renew() {
  return move({});
}

bool log::would_move(const config::logging& next) const {
  return place_of(next) != place_of(settings_);
}

std::string log::change(const config::logging& next, std::unique_ptr<log_target> opened) {
  notice_failure();
  const bool moves = would_move(next);
  const config::logging before = std::exchange(settings_, next);
  std::string why_not = moves ? move({}, std::move(opened)) : "";
  if (!why_not.empty()) {
    settings_ = before;
    if (next_ == nullptr) return_to_place_in_use();
  }
  share_settings();
  return why_not;
}

/// Opens the target that settings_ name.
std::string log::move(std::chrono::milliseconds patience, std::unique_ptr<log_target> opened) {
  if (opened == nullptr) {
    auto target = target_of(settings_);
    if (!target) return target.error();
    opened = std::move(*target);
  }
  try {
    next_ = std::make_unique<log_writer>(std::move(opened), goes_to_syslog(settings_));
  } catch (const std::system_error& error) {
    return thread_failure(error);
  }
  next_->wait_until_open(patience);
  return move_on();
}

/// Switches to the next target once it is open. returns: why it failed to open, or an empty text.
std::string log::move_on() {
  const auto is = next_ == nullptr ? log_writer::state::opening : next_->wait_until_open({});
  if (is == log_writer::state::opening) return "";
  std::unique_ptr<log_writer> next = std::move(next_);
  if (is == log_writer::state::failed) {
    return_to_place_in_use();
    return next->error();
  }
  next->follow(std::move(writer_));
  writer_ = std::move(next);
  in_use_ = settings_;
  return "";
}

/// The next change() or open() then compares with the target in use, and opens that one.
void log::return_to_place_in_use() {
  place_of(settings_) = place_of(std::as_const(in_use_));
  share_settings();
}

void log::notice_failure() {
  if (const std::string why_not = move_on(); !why_not.empty())
    push(record_of(log_level::error, "the log stays where it is: " + why_not));
}

void log::about_client(log_level level, std::string_view text, std::string connection) {
  const bool is_wanted = level == log_level::trace   ? settings_.trace
                         : level == log_level::debug ? settings_.debug
                                                     : true;
  if (!is_wanted) return;
  notice_failure();
  log_record record = record_of(level, text);
  record.is_about_client = true;
  record.connection = std::move(connection);
  push(std::move(record));
}

void log::relay(std::string_view source, log_level level, std::string_view text) {
  notice_failure();
  log_record record = record_of(level, text);
  record.source = source;
  push(std::move(record));
}

void log::write(log_level level, std::string_view text) {
  notice_failure();
  push(record_of(level, text));
}

log_record log::record_of(log_level level, std::string_view text) const {
  return record_with(settings_, level, text);
}

void log::share_settings() {
  const std::lock_guard hold(shared_guard_);
  shared_ = settings_;
}

void log::error_at_once(std::string_view text) const {
  std::unique_lock hold(shared_guard_);
  config::logging settings = shared_;
  hold.unlock();
  settings.size_limit = 0;  // only the writing thread rotates the file
  const log_record record = record_with(settings, log_level::error, text);
  const auto target = target_of(settings);
  if (!target || !(*target)->open().empty() || (*target)->write(record) != 0)
    static_cast<void>(stderr_target().write(record));
}

void log::push(log_record record) {
  if (writer_ != nullptr)
    writer_->push(std::move(record));
  else
    static_cast<void>(stderr_target().write(record));
}

}  // namespace wirebird::agent
