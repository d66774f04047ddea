#include "control/server/log/log_writer.hh"

#include "control/server/log/limits.hh"
#include "control/server/process/files.hh"

#include <condition_variable>
#include <csignal>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <utility>

#include <pthread.h>

namespace wirebird::agent {

/// The format of the latest line, which a notice about missing lines adopts.
struct line_format {
  bool shows_time = true;
  bool is_json = false;
};

namespace {

/// Timeout for an old target after the operator has chosen another one.
constexpr std::chrono::milliseconds old_target_patience{500};

line_format format_of(const log_record& record) noexcept {
  return {record.shows_time, record.is_json};
}

log_record notice_of(std::uint64_t lines, const std::string& why, line_format format) {
  log_record notice{log_level::warning, format.shows_time, std::chrono::system_clock::now(),
                    std::to_string(lines) + " lines of the log are missing here: " + why};
  notice.is_json = format.is_json;
  return notice;
}

std::size_t bytes_of(const log_record& record) noexcept {
  return record.text.size() + record.connection.size() + sizeof record;
}

/// Blocks all signals of this thread, and of threads that it starts, during its lifetime.
class without_signals {
 public:
  without_signals() noexcept {
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before_);
  }
  ~without_signals() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
  without_signals(const without_signals&) = delete;
  without_signals& operator=(const without_signals&) = delete;

 private:
  sigset_t before_{};
};

/// Counts the consecutive lines that a target has refused, and reports them.
class refused_lines {
 public:
  void write(log_target& target, const log_record& record) {
    if (count_ > 0 && !tell(target, format_of(record))) {
      ++count_;
      return;
    }
    error_ = target.write(record);
    format_ = format_of(record);
    if (error_ != 0) ++count_;
  }
  void tell_last(log_target& target) {
    if (count_ > 0) static_cast<void>(tell(target, format_));
  }

 private:
  bool tell(log_target& target, line_format format) {
    const int error = target.write(notice_of(count_, cause_of(error_), format));
    if (error == 0) count_ = 0;
    return error == 0;
  }

  std::uint64_t count_ = 0;
  int error_ = 0;
  line_format format_;
};

}  // namespace

/// State that the writer shares with its thread. It outlives a writer whose thread hangs.
struct log_writer::shared {
  [[nodiscard]] std::optional<log_record> take();
  void add(log_record);
  /// The line that reports dropped lines. requires: there are some.
  [[nodiscard]] log_record gap();
  void change(auto&& how, std::condition_variable& waiter) {
    {
      const std::lock_guard hold(guard);
      how();
    }
    waiter.notify_all();
  }
  void run(log_target& target);

  std::mutex guard;
  std::condition_variable news_for_thread;
  std::condition_variable news_for_owner;
  state is = state::open;
  std::string error;
  std::unique_ptr<log_writer> last;  ///< the writer of the old target, which finishes first
  std::deque<log_record> waiting;
  std::size_t waiting_bytes = 0;
  std::uint64_t lost = 0;  ///< dropped since the last line in `waiting`
  bool is_full = false;    ///< no line is accepted until `waiting` is empty
  line_format format;
  std::uint64_t written = 0;
  bool is_closing = false;
  bool has_ended = false;
};

/// Waits for the next line. returns: nothing once the writer is closing and no line is left.
std::optional<log_record> log_writer::shared::take() {
  std::unique_lock hold(guard);
  const auto has_news = [this] { return is_closing || last || lost > 0 || !waiting.empty(); };
  for (news_for_thread.wait(hold, has_news); last; news_for_thread.wait(hold, has_news)) {
    const std::unique_ptr<log_writer> before = std::move(last);
    hold.unlock();
    before->finish(old_target_patience);
    hold.lock();
  }
  if (!waiting.empty()) {
    log_record next = std::move(waiting.front());
    waiting.pop_front();
    waiting_bytes -= bytes_of(next);
    return next;
  }
  if (lost > 0) return gap();
  return std::nullopt;
}

log_record log_writer::shared::gap() {
  is_full = false;
  return notice_of(std::exchange(lost, 0), "they came faster than they were taken", format);
}

/// Once a line was dropped, further lines of its kind are dropped until the queue is empty: the log
/// has one gap instead of many.
void log_writer::shared::add(log_record record) {
  const std::size_t most = record.is_about_client ? log_client_bytes_max : log_bytes_max;
  format = format_of(record);
  const bool is_in_gap = is_full || (lost > 0 && record.is_about_client);
  if (is_in_gap || waiting_bytes + bytes_of(record) > most) {
    is_full = is_full || !record.is_about_client;
    ++lost;
    return;
  }
  if (lost > 0) {
    waiting.push_back(gap());
    waiting_bytes += bytes_of(waiting.back());
  }
  waiting_bytes += bytes_of(record);
  waiting.push_back(std::move(record));
}

void log_writer::shared::run(log_target& target) {
  refused_lines refused;
  while (const auto record = take()) {
    refused.write(target, *record);
    change([this] { ++written; }, news_for_owner);
  }
  refused.tell_last(target);
}

log_writer::log_writer(std::unique_ptr<log_target> target, bool opens_late)
    : shared_(std::make_shared<shared>()) {
  if (opens_late) shared_->is = state::opening;
  const without_signals for_the_main_thread;
  thread_ = std::thread([opens_late, own = shared_, to = std::move(target)]() mutable {
    std::string error = opens_late ? to->open() : "";
    const bool is_open = error.empty();
    own->change(
        [&] {
          own->is = is_open ? state::open : state::failed;
          own->error = std::move(error);
        },
        own->news_for_owner);
    if (is_open) own->run(*to);
    to.reset();
    own->change([&] { own->has_ended = true; }, own->news_for_owner);
  });
}

log_writer::~log_writer() {
  finish(log_line_patience);
}

log_writer::state log_writer::wait_until_open(std::chrono::milliseconds patience) {
  std::unique_lock hold(shared_->guard);
  shared_->news_for_owner.wait_for(hold, patience, [&] { return shared_->is != state::opening; });
  return shared_->is;
}

std::string log_writer::error() const {
  const std::lock_guard hold(shared_->guard);
  return shared_->error;
}

void log_writer::push(log_record record) {
  shared_->change([&] { shared_->add(std::move(record)); }, shared_->news_for_thread);
}

void log_writer::follow(std::unique_ptr<log_writer> last) {
  shared_->change([&] { shared_->last = std::move(last); }, shared_->news_for_thread);
}

void log_writer::finish(std::chrono::milliseconds patience) {
  if (!thread_.joinable()) return;
  const auto end = std::chrono::steady_clock::now() + log_end_patience;
  std::unique_lock hold(shared_->guard);
  shared_->is_closing = true;
  shared_->news_for_thread.notify_all();
  bool goes_on = shared_->is != state::opening;
  while (!shared_->has_ended && goes_on && std::chrono::steady_clock::now() < end) {
    const std::uint64_t seen = shared_->written;
    goes_on = shared_->news_for_owner.wait_for(
        hold, patience, [&] { return shared_->has_ended || shared_->written != seen; });
  }
  const bool has_ended = shared_->has_ended;
  hold.unlock();
  if (has_ended)
    thread_.join();
  else
    thread_.detach();
}

}  // namespace wirebird::agent
