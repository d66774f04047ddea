#include "dataplane/worker/worker_thread.hh"

#include "dataplane/broker/limits.hh"
#include "dataplane/worker/clock.hh"
#include "dataplane/worker/poll_loop.hh"
#include "dataplane/worker/time_slice.hh"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <string>
#include <utility>

#include <pthread.h>
#include <sched.h>
#include <sys/prctl.h>

namespace wirebird::worker {

namespace {

constexpr duration held_frames_rest_max = std::chrono::milliseconds(1);
/// A worker under steady load never becomes idle, so finish_input() waits no longer for that.
constexpr duration idle_wait_max = std::chrono::milliseconds(100);

/// Grows with each connection that the worker accepts, for itself or for another worker.
std::uint64_t accepted_by(const worker& self) noexcept {
  const std::uint64_t clients = self.broker.counts().connections.value();
  if (!self.sockets) return clients;
  const sockets::counters& counts = self.sockets->counts();
  return clients + counts.accepted.value() + counts.accepted_for_workers.value();
}

/// Whether another worker or the storage engine waits for this worker's CPU. Polling would then
/// delay the very message that it polls for.
bool is_cpu_needed(worker& self, instant now) noexcept {
  return (self.mesh != nullptr && self.mesh->shares_cpu(self.number)) ||
         (self.sockets && self.sockets->engine_cpu().needs_this_cpu(now));
}

}  // namespace

worker_thread::worker_thread(worker& self, idle_policy policy) noexcept
    : self_(self), idle_(policy), waker_(self) {
  if (self.mesh != nullptr) self.mesh->doorbell_of(self.number).belongs_to(waker_);
}

worker_thread::~worker_thread() {
  stop();
}

void worker_thread::return_unused_memory() {
  sweeper_.add(self_.memory);
  if (self_.port) sweeper_.add(self_.port->tcp.input_arena());
}

void worker_thread::start(std::function<bool()> prepare) {
  if (self_.port && self_.sockets) self_.sockets->start_watcher();
  thread_ = std::thread([this, prepare = std::move(prepare)] {
    if (!prepare || prepare()) run();
  });
}

int worker_thread::pin_to(unsigned cpu) {
  if (cpu >= CPU_SETSIZE) return EINVAL;
  cpu_set_t only;
  CPU_ZERO(&only);
  CPU_SET(cpu, &only);
  return pthread_setaffinity_np(thread_.native_handle(), sizeof only, &only);
}

bool worker_thread::tell(const order& next) {
  if (!orders_.give(next)) return false;
  waker_.wake();
  return true;
}

void worker_thread::ask_to_finish_input() {
  if (!thread_.joinable()) return;
  is_finishing_input_.store(true, std::memory_order_release);
  waker_.wake();
}

void worker_thread::ask_to_stop() {
  if (!thread_.joinable() || stopping_.exchange(true, std::memory_order_acq_rel)) return;
  waker_.wake();
  woken_.store(true, std::memory_order_release);
}

void worker_thread::stop() {
  if (!thread_.joinable()) return;
  ask_to_stop();
  thread_.join();
}

void worker_thread::run() {
  pthread_setname_np(pthread_self(), ("worker " + std::to_string(self_.number)).c_str());
  prctl(PR_SET_TIMERSLACK, 1);  // without this, the kernel ends sleeps 50 us late
  if (idle_.may_sleep()) request_short_time_slice();
  if (self_.sockets && !idle_.may_sleep()) self_.sockets->keep_polling_quiet_rings();
  if (self_.sockets) self_.sockets->ring_for_sends().enable();
  frames_at_start_ = available_frames();
  while (!stopping_.load(std::memory_order_acquire)) {
    iterate_once();
    if (is_finishing_input()) finish_input();
  }
  drain();
  // ask_to_stop() wakes this thread through a transport, so the transport must outlive that call.
  while (!woken_.load(std::memory_order_acquire)) iterate_once();
  if (self_.mesh != nullptr) leave_others();
  listing_.dequeue();
  write_usage();
}

void worker_thread::iterate_once() {
  const instant now = ended_at_ ? *std::exchange(ended_at_, std::nullopt) : read_clock();
  rest(now, work(now));
}

bool worker_thread::work(instant now) {
  orders_.obey(self_, now);
  if (self_.routes) self_.routes->obey(self_.broker, &self_.dials, self_.tls, now);
  if (self_.status && self_.status->is_due(now))
    self_.tasks.wake(listing_, stream::work_class::background);
  const bool busy = iterate(self_, now);
  // After the iteration, so that the message which has woken the worker does not wait.
  if (sweeper_.is_due(now)) [[unlikely]]
    sweeper_.step(now);
  if (busy || !self_.broker.flushed().empty()) {
    // The end of this iteration is the start of the next: one clock reading for both.
    ended_at_ = read_clock();
    measure_iteration(self_, now, *ended_at_);
  }
  return busy;
}

void worker_thread::list_for_control(instant now) {
  const instant begin = read_clock();
  const bool has_more = self_.status->step(self_, now);
  self_.status->traffic.step(self_.broker, self_.load.busy(), now);
  self_.load.on_listing(read_clock() - begin);
  if (has_more) self_.tasks.wake(listing_, stream::work_class::background);
}

/// The number that this thread sees: a pool may keep some frames for each thread.
std::size_t worker_thread::available_frames() const noexcept {
  return self_.port ? self_.port->queue.frames().available() : 0;
}

/// Timers of clients and timers of other workers.
std::uint64_t worker_thread::messages_taken() const noexcept {
  const broker::counters& counts = self_.broker.counts();
  return counts.in_msgs.value() + counts.worker_messages_received.value();
}

/// Stopping workers poll each other's progress. So does one whose records are still in a lane, and
/// a fan-out that waits has a time limit.
bool worker_thread::waits_without_wake_up() const noexcept {
  return stopping_.load(std::memory_order_relaxed) || !self_.broker.is_settled() ||
         (self_.http && self_.http->awaits_control());
}

void worker_thread::rest(instant now, bool busy) {
  if (self_.mesh != nullptr) self_.mesh->doorbell_of(self_.number).runs_on(sched_getcpu());
  const std::uint64_t taken = messages_taken();
  if (std::exchange(messages_taken_, taken) != taken) idle_.on_messages(now);
  // If the port has not ended the sleep, a socket may have.
  if (std::exchange(slept_at_port_, false) && !busy && self_.sockets) {
    self_.sockets->pace().request_poll();
    busy = true;
  }
  if (busy) {
    idle_.on_busy(now);
    return;
  }
  if (!idle_.may_sleep()) return;
  const instant deadline = std::min(next_deadline(self_), sweeper_.deadline());
  duration time = idle_.rest(now, deadline);
  if (time == duration::zero() && is_cpu_needed(self_, now)) time = idle_.sleep(now, deadline);
  if (time == duration::zero()) return;
  ended_at_.reset();
  if (time > idle::first_sleep_max && waits_without_wake_up()) time = idle::first_sleep_max;
  if (self_.status && time > idle::first_sleep_max) self_.status->write_heartbeat(self_, now);
  if (usage_.is_asked_for())
    usage_.take(self_, frames_at_start_ - std::min(frames_at_start_, available_frames()));
  if (self_.mesh == nullptr) {
    sleep(time);
    return;
  }
  crossing::doorbell& bell = self_.mesh->doorbell_of(self_.number);
  bell.going_to_sleep();
  if (!self_.broker.has_news()) sleep(time);
  bell.awake();
}

void worker_thread::sleep(duration time) {
  if (!self_.port) {
    self_.sockets->wait(time);
    return;
  }
  if (self_.port->waits_for_wire()) return;
  // A port does not signal that it accepts frames again.
  if (self_.port->link.has_queued()) time = std::min(time, held_frames_rest_max);
  if (self_.sockets && !self_.sockets->prepare_to_sleep()) return;
  self_.port->queue.wait(time);
  slept_at_port_ = true;
}

bool worker_thread::is_drained() const noexcept {
  return self_.broker.connections() == 0 && self_.listeners.are_empty() && !self_.tasks.has_run() &&
         (!self_.port || !self_.port->link.has_queued());
}

void worker_thread::iterate_until(duration limit, const std::function<bool(bool)>& is_done) {
  instant now = read_clock();
  for (const instant deadline = now + limit; now < deadline; now = read_clock()) {
    if (self_.sockets) self_.sockets->pace().request_poll();
    const bool is_busy = work(now);
    if (is_done(is_busy)) break;
    if (!is_busy) sleep(timer_wheel::tick);
  }
  ended_at_.reset();
}

void worker_thread::finish_input() {
  // Connections may still wait in the queue of a listener or in a crowd.
  iterate_until(broker::live_input_time_max,
                [this, seen = accepted_by(self_), start = read_clock()](bool is_busy) mutable {
                  if (std::exchange(seen, accepted_by(self_)) != accepted_by(self_)) return false;
                  return !is_busy || read_clock() >= start + idle_wait_max;
                });
  self_.broker.finish_input(read_clock());
  iterate_until(broker::last_input_time_max + idle_wait_max,
                [this](bool) { return !self_.broker.is_finishing_input(); });
  iterate_until(drain_time, [this](bool) { return self_.broker.is_settled(); });
  self_.engine.request_confirmation(read_clock());
  iterate_until(drain_time, [this](bool) { return !self_.engine.awaits_confirmation(); });
  is_finishing_input_.store(false, std::memory_order_release);
}

void worker_thread::drain() {
  iterate_once();  // what other workers sent before the order to stop is delivered
  const instant now = read_clock();
  const instant latest = now + drain_time + stall_max;
  instant deadline = now + drain_time;
  if (self_.sockets) self_.sockets->stop_listening();
  if (self_.port) self_.port->tcp.stop_listening();
  self_.broker.shutdown(now);
  self_.listeners.shutdown(now);
  if (self_.http) self_.http->shutdown(now);
  instant seen = now;
  do {
    iterate_once();
    const instant before = std::exchange(seen, read_clock());
    // Adds the time in which this thread did not run, because its peers could not finish either.
    if (seen - before > broker::worker_pause_max)
      deadline = std::min(deadline + (seen - before), latest);
  } while (!is_drained() && seen < deadline);
  if (!self_.port) return;
  self_.port->tcp.reset_orphans(seen);
  iterate_once();
}

/// When all workers have drained, none publishes any more. When all lanes are empty, none refers to
/// another's memory. Each worker serves its lanes until then, so all of them finish.
void worker_thread::leave_others() {
  crossing::mesh& mesh = *self_.mesh;
  mesh.arrive(0);
  while (!mesh.all_arrived(0) || !self_.broker.is_settled() || self_.broker.has_work())
    iterate_once();
  mesh.arrive(1);
  while (!mesh.all_arrived(1)) iterate_once();
}

/// Other workers may have frames of this one. When all have ended their transports, no more frames
/// move, and each worker checks its returned frames at least once after that.
void worker_thread::return_frames(packet_queue& queue) {
  self_.mesh->arrive(2);
  bool all_ended = false;
  bool all_back = false;
  while (!all_ended || !all_back) {
    all_ended = self_.mesh->all_arrived(2);
    all_back = queue.give_back();
    sched_yield();  // under SCHED_FIFO, another worker may be waiting for this CPU
  }
}

/// Ends the transports and counts what is still in use, which must be nothing.
void worker_thread::write_usage() {
  left_.sessions = self_.broker.connections();
  packet_queue* queue = self_.port ? &self_.port->queue : nullptr;
  self_.dials.reset();
  self_.sockets.reset();
  self_.port.reset();
  self_.http.reset();
  if (queue != nullptr) {
    if (self_.mesh != nullptr)
      return_frames(*queue);
    else
      static_cast<void>(queue->give_back());
    queue->wait(duration::zero());  // drivers return the frames that they have sent
    const std::size_t back = queue->frames().available() + queue->sent_frames_kept();
    left_.frames = frames_at_start_ - std::min(frames_at_start_, back);
  }
  left_.chunks = self_.memory.blocks_in_use();
  left_.timers = self_.timers.armed() + self_.port_timers.armed();
}

}  // namespace wirebird::worker
