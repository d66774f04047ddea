#include "control/server/control_link/control_supervisor.hh"

#include "control/os/child_process.hh"
#include "dataplane/worker/clock.hh"

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <string_view>
#include <utility>

#include <poll.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

/// If so many hang and cannot be killed, another one would hang, too.
constexpr std::size_t left_alone_max = 4;

/// As PID 1 this process inherits the children of each control that ends. The exit status of
/// `control` stays for the supervisor to report.
void reap_children_except(pid_t control) {
  for (;;) {
    siginfo_t ended{};
    if (waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) != 0) return;
    if (ended.si_pid == 0 || ended.si_pid == control) return;
    waitpid(ended.si_pid, nullptr, 0);
  }
}

}  // namespace

control_supervisor::control_supervisor(event_loop& loop, log& sink, event_feed& events,
                                       route_registry* routes, settings wanted)
    : loop_(loop), log_(sink), events_(events), routes_(routes), settings_(std::move(wanted)) {}

control_supervisor::~control_supervisor() {
  settings_.address->up.store(false, std::memory_order_release);
  watch_.set(-1);
  link_.reset();
  if (child_ > 0) await_exit();
  for (const int each : {settings_.address->handover, taken_from_})
    if (each >= 0) close(each);
}

/// Control exits by itself after its link has ended and the operator's last command is answered. A
/// busy machine delays that, so this waits as long as for a silent control before it kills it.
void control_supervisor::await_exit() {
  const instant deadline = worker::read_clock() + silence_max;
  int status = 0;
  while (waitpid(child_, &status, WNOHANG) == 0) {
    if (worker::read_clock() >= deadline) {
      if (kill(child_, SIGKILL) == 0) waitpid(child_, nullptr, 0);
      return log_.warning("wirebird-control does not exit, and is killed");
    }
    poll(nullptr, 0, 1);
  }
  if (status != 0) log_.warning("wirebird-control has ended (" + exit_cause(status) + ")");
}

std::string control_supervisor::open() {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends.data()) != 0)
    return std::string("cannot open the way to wirebird-control: ") + std::strerror(errno);
  // The largest buffer that the kernel allows: a packet takes some 800 bytes of it.
  constexpr int buffer_bytes = 1024 * 1024;
  setsockopt(ends[0], SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof buffer_bytes);
  settings_.address->handover = ends[0];
  taken_from_ = ends[1];
  if (is_ours()) return "";
  constexpr int backlog = 4;  // only one control is served; the next one waits there
  const std::string error = listener_.open(settings_.external_link, SOCK_SEQPACKET, backlog);
  return error.empty() ? "" : "control_link: " + error;
}

void control_supervisor::share(int memory, std::span<const int> listeners) {
  greeted_with_ = {memory, taken_from_};
  greeted_with_.insert(greeted_with_.end(), listeners.begin(), listeners.end());
  watch_.set(listener_.descriptor());
}

reload_answer control_supervisor::take_reload_requests() {
  const auto ids = link_ ? link_->take_reloads() : std::vector<std::uint32_t>();
  return [ids, from = std::weak_ptr(link_)](const order_outcome& outcome) {
    if (const auto link = from.lock())
      for (const std::uint32_t id : ids) link->answer(id, outcome);
  };
}

void control_supervisor::begin(instant now) {
  if (std::exchange(is_needed_, true) || !is_ours()) return;
  start_due_ = now;
  tick(now);
}

void control_supervisor::on_reload(instant now) noexcept {
  backoff_.reset();
  if (start_due_ != never) start_due_ = now;
}

void control_supervisor::tick(instant now) {
  reap_children_except(child_);
  std::erase_if(left_alone_, [](pid_t each) { return waitpid(each, nullptr, WNOHANG) != 0; });
  const auto is_silent = [&] { return link_ && now - link_->heard_at() >= silence_max; };
  if (is_silent()) receive(now);  // this thread may have been stopped or busy
  if (is_silent()) end(now, "is silent");
  if (!link_ && now >= start_due_) start(now);
  loop_.wake_at(link_ ? link_->heard_at() + silence_max : start_due_);
}

void control_supervisor::receive(instant now) {
  if (link_ && !link_->receive(now)) end(now, "has ended");
  std::atomic<bool>& is_up = settings_.address->up;
  if (link_ && link_->is_ready() && !is_up.exchange(true, std::memory_order_acq_rel))
    log_.debug("wirebird-control is ready");
  if (link_ && link_->serves_requests() && !settings_.address->serves_requests.exchange(true) &&
      settings_.on_serving)
    settings_.on_serving();
  if (has_waiting_) send(now);
  if (link_ || is_ours()) return;
  if (const int link = listener_.accept(); link >= 0) greet(link, now);
}

bool control_supervisor::announce_end() {
  if (!link_ || !link_->serves_requests()) return false;
  link_->announce_end();
  return true;
}

void control_supervisor::send(instant now) {
  has_waiting_ = false;
  if (!link_) return;
  const auto tell = [this](std::string_view packet) { return link_->tell(packet); };
  if (link_->flush()) events_.flush(tell, now);
  if (routes_ != nullptr) routes_->flush(tell);
  has_waiting_ = !events_.clients.flush(tell) || !link_->flush() || events_.has_waiting() ||
                 (routes_ != nullptr && routes_->has_waiting());
  watch_.set(link_->descriptor(), watch_.readable | (has_waiting_ ? watch_.writable : 0U));
}

void control_supervisor::greet(int link, instant now) {
  link_ = std::make_shared<control_connection>(link, settings_.on_order, state_, now);
  watch_.set(link);
  if (!link_->send_hello(greeted_with_)) end(now, "cannot be greeted");
}

bool control_supervisor::spawn(int link) {
  std::vector<std::string> arguments{settings_.program, "--parent=" + std::to_string(getpid()),
                                     "--link=" + std::to_string(link_descriptor_in_child)};
  if (log_.is_json()) arguments.emplace_back("--log_format=json");
  child_ = spawn_child(settings_.program, std::move(arguments), link);
  return child_ > 0;
}

void control_supervisor::start(instant now) {
  if (settings_.program.empty()) {
    log_.error(
        "wirebird-control was not found in the directory of this executable: monitoring endpoints "
        "return 503");
    start_due_ = never;
    return;
  }
  backoff_.on_start(now);
  std::array<int, 2> ends{-1, -1};
  if (left_alone_.size() >= left_alone_max ||
      socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends.data()) != 0) {
    start_due_ = backoff_.on_failure(now);
    return;
  }
  const bool spawned = spawn(ends[1]);
  const int error = errno;
  close(ends[1]);
  if (!spawned) {
    close(ends[0]);
    start_due_ = backoff_.on_failure(now);
    if (!std::exchange(told_missing_, true))
      log_.error("cannot start " + settings_.program + ": " + std::strerror(error));
    return;
  }
  greet(ends[0], now);
}

void control_supervisor::end(instant now, const char* why) {
  settings_.address->up.store(false, std::memory_order_release);
  settings_.address->serves_requests.store(false, std::memory_order_release);
  state_ = link_->state();
  const bool was_working = link_->is_ready() && now - link_->heard_at() < silence_max;
  watch_.set(listener_.descriptor());
  link_.reset();
  events_.clients.pause();
  if (routes_ != nullptr) routes_->on_control_gone();
  if (!is_ours()) {
    log_.warning(std::string("wirebird-control ") + why + "; the next one is waited for");
    return;
  }
  int status = 0;
  // A control of another user, which we may not kill, ends when it notices the closed link.
  const bool is_killed = kill(child_, SIGKILL) == 0;
  const bool is_left = waitpid(child_, &status, is_killed ? 0 : WNOHANG) == 0;
  if (is_left) left_alone_.push_back(child_);
  child_ = -1;
  std::string cause;
  if (is_left)
    cause = " and may not be killed";
  else if (status != 0)
    cause = " (" + exit_cause(status) + ")";
  // A working control that was killed from outside gives no reason to expect that the next fails.
  if (was_working && WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL) backoff_.reset();
  start_due_ = backoff_.on_failure(now);
  const auto pause = std::chrono::round<std::chrono::seconds>(start_due_ - now).count();
  log_.warning(std::string("wirebird-control ") + why + cause + "; it is started again" +
               (pause > 0 ? " in " + std::to_string(pause) + " s" : ""));
}

}  // namespace wirebird::agent
