#include "control/server/workers/worker_pool.hh"

#include "control/os/event_loop.hh"
#include "control/server/network/identity.hh"
#include "control/server/placement/on_node.hh"
#include "control/server/placement/real_time.hh"
#include "control/server/workers/prefault.hh"
#include "dataplane/worker/clock.hh"
#include "dataplane/worker/limits.hh"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <future>
#include <latch>

#include <sys/mman.h>

namespace wirebird::agent {

namespace {

/// An order wakes its worker; after this time the worker counts as hanging.
constexpr duration obedience_time_max = std::chrono::seconds(2);

worker::proxy_options proxies_of(const config::options& options) {
  worker::proxy_options made{{}, proxy::trusted_senders(options.proxy_protocol_trusted)};
  if (options.proxy_protocol) made.listeners.push_back(worker::listener_kind::client);
  if (options.monitor.proxy_protocol) made.listeners.push_back(worker::listener_kind::monitoring);
  if (options.mqtt.proxy_protocol) made.listeners.push_back(worker::listener_kind::mqtt);
  if (options.websocket.proxy_protocol) made.listeners.push_back(worker::listener_kind::websocket);
  return made;
}

worker::worker_options options_of(std::size_t arena_bytes, crossing::mesh* mesh, unsigned number,
                                  const config::options& options, int node) {
  return {arena_bytes, new_secret(), new_secret()[0],     worker::read_clock(),
          mesh,        number,       proxies_of(options), node};
}

worker::idle_policy policy_of(config::idle_strategy asked) {
  if (asked == config::idle_strategy::spin) return worker::idle_policy::spin;
  return asked == config::idle_strategy::sleep ? worker::idle_policy::sleep
                                               : worker::idle_policy::adaptive;
}

/// khugepaged would refill each range of 2 MiB that still has a page in use. A later mapping for
/// DMA asks for huge pages again.
void refuse_huge_pages(const arena& memory) noexcept {
  const byte_view blocks = memory.memory_of_front(memory.limit_bytes())[0];
  madvise(const_cast<std::uint8_t*>(blocks.data()), blocks.size(), MADV_NOHUGEPAGE);
}

/// Runs on the worker's thread, which is already pinned if the worker has a NUMA node. `memory` is
/// null without the option `prefault`.
void prepare_memory(worker::worker& self, allocator::free_pages mode, prefault* memory) {
  allocator::use_own_heap(mode);
  if (memory != nullptr) memory->populate(self);
}

}  // namespace

allocator::free_pages free_pages_of(const config::options& options) noexcept {
  const bool are_kept = options.prefault > 0 || options.idle == config::idle_strategy::spin;
  return are_kept ? allocator::free_pages::kept : allocator::free_pages::returned;
}

worker_pool::member::member(worker_pool& all, const worker::worker_options& own,
                            const worker::snapshot& first, worker::idle_policy idle)
    : events(all.log_, all.errors_, all.feed_),
      self(own, first.rules, first.identity, all.ids_, events),
      thread(self, idle) {}

std::string worker_pool::make(const placement& placed, const worker::snapshot& first,
                              const config::options& options, std::size_t arena_bytes) {
  const std::size_t count = placed.workers.size();
  idle_ = options.idle;
  free_pages_ = free_pages_of(options);
  if (count > worker::workers_max)
    return std::to_string(count) + " workers asked for, at most " +
           std::to_string(worker::workers_max) + " are supported";
  if (count > 1) mesh_ = std::make_unique<crossing::mesh>(count, new_secret());
  for (unsigned number = 0; number < count; ++number) {
    const int node = placed.pinned ? static_cast<int>(placed.workers[number].node) : -1;
    const on_node here(node);
    workers_.push_back(
        std::make_unique<member>(*this, options_of(arena_bytes, mesh_.get(), number, options, node),
                                 first, policy_of(idle_)));
    if (free_pages_ == allocator::free_pages::returned)
      refuse_huge_pages(workers_.back()->self.memory);
  }
  return "";
}

std::vector<worker::worker*> worker_pool::all() const {
  std::vector<worker::worker*> all;
  for (const auto& each : workers_) all.push_back(&each->self);
  return all;
}

void worker_pool::start(std::size_t prefault_bytes, const memory_budget& budget,
                        std::size_t heap_bytes_max, const placement& placed) {
  allocator::start(free_pages_, heap_bytes_max, workers_.size());
  // No other thread can use a worker's free heap, so it has to fit into what the budget leaves
  // over.
  constexpr std::size_t heap_divisor = 8;
  // The threads share these, because they outlive this call if one of them cannot start.
  std::shared_ptr<prefault> memory;
  if (prefault_bytes > 0)
    memory = std::make_shared<prefault>(
        std::min(prefault_bytes, budget.arena),
        std::min(prefault_bytes, budget.heap / heap_divisor / workers_.size()));
  const auto prepared = std::make_shared<std::latch>(std::ssize(workers_));
  const auto populated = std::make_shared<std::latch>(1);
  // A running worker can stop only together with all others, so none runs until each has a thread.
  std::promise<bool> outcome;
  const std::shared_future<bool> all_have_threads = outcome.get_future().share();
  try {
    for (const auto& each : workers_) {
      if (free_pages_ == allocator::free_pages::returned) {
        if (each->self.port) refuse_huge_pages(each->self.port->tcp.input_arena());
        each->thread.return_unused_memory();
      }
      each->thread.start(
          [all_have_threads, mode = free_pages_, memory, prepared, populated, &self = each->self] {
            if (!all_have_threads.get()) return false;
            prepare_memory(self, mode, memory.get());
            prepared->count_down();
            if (memory) populated->wait();
            return true;
          });
    }
  } catch (...) {
    outcome.set_value(false);
    throw;
  }
  if (placed.pinned) pin(placed.workers);
  outcome.set_value(true);
  prepared->wait();
  if (!memory) return;
  memory->populate_shared();
  populated->count_down();
  log_.info(memory->summary());
  if (const std::string warning = memory->warning(); !warning.empty()) log_.warning(warning);
}

void worker_pool::pin(const std::vector<hardware_thread>& to) {
  for (std::size_t i = 0; i < workers_.size(); ++i) {
    const int error = workers_[i]->thread.pin_to(to[i].number);
    if (error == 0) continue;
    log_.warning("cannot pin worker " + std::to_string(i) + " to CPU " +
                 std::to_string(to[i].number) + ": " + std::strerror(error));
    const std::string warning =
        avoid_starvation(idle_, "that worker would spin on the CPUs of its other threads");
    if (!warning.empty()) log_.warning(warning);
  }
}

void worker_pool::send(const worker::order& order) {
  for (const auto& each : workers_) each->backlog.push_back(order);
  send_backlog();
  confirmations_.wait([this] { return have_obeyed(); }, obedience_time_max);
  confirmations_.then([this] {
    if (!have_obeyed()) log_.error("A worker has not applied a configuration change within 2 s");
  });
  loop_.wake_in(duration::zero());
}

void worker_pool::serve() {
  send_backlog();
  confirmations_.advance();
}

void worker_pool::send_backlog() {
  for (const auto& each : workers_) {
    std::deque<worker::order>& backlog = each->backlog;
    while (!backlog.empty() && each->thread.tell(backlog.front())) backlog.pop_front();
    if (!backlog.empty()) loop_.wake_in(std::chrono::milliseconds(10));
  }
}

bool worker_pool::probe() {
  return have_obeyed() &&
         std::ranges::all_of(workers_, [](const auto& each) { return each->thread.tell({}); });
}

void worker_pool::announce_addresses(unsigned worker) {
  if (!workers_[worker]->thread.tell({.announces = true}))
    log_.warning("worker " + std::to_string(worker) +
                 " is too far behind to announce our addresses");
}

bool worker_pool::have_obeyed() const {
  return std::ranges::all_of(workers_, [](const auto& each) {
    return each->backlog.empty() && each->thread.told().are_done();
  });
}

lame_duck::worker_progress worker_pool::leave_progress() const {
  lame_duck::worker_progress sum{.is_finished = true};
  for (const auto& each : workers_) {
    const lame_duck::worker_progress part = each->thread.told().leave_progress();
    sum.clients += part.clients;
    sum.standby_members += part.standby_members;
    sum.links += part.links;
    sum.timeouts += part.timeouts;
    sum.is_finished = sum.is_finished && part.is_finished;
  }
  return sum;
}

instant worker_pool::write_events() {
  const instant now = worker::read_clock();
  write_left_out(now);
  instant due = never;
  for (const auto& each : workers_) {
    each->events.write_all(now);
    if (each->events.is_polled()) due = event_loop::now() + event_log::poll_interval;
  }
  return due;
}

void worker_pool::write_last_events() {
  write_events();
  write_left_out(never);
}

void worker_pool::write_left_out(instant now) {
  for (const std::string& line : errors_.take_summary(now))
    log_.about_client(log_level::error, line);
}

void worker_pool::show_debug(bool wanted) {
  for (const auto& each : workers_) each->events.show_debug(wanted);
}

std::vector<int> worker_pool::descriptors() const {
  std::vector<int> all;
  for (const auto& each : workers_) all.push_back(each->events.descriptor());
  return all;
}

counter_sums worker_pool::in_use() {
  counter_sums sums;
  for (const auto& each : workers_) {
    const auto values = each->thread.usage().read();
    for (std::size_t i = 0; i < values.size(); ++i)
      sums.add(worker::resource_usage::names[i], values[i]);
    each->thread.usage().ask();
    each->self.wake();
  }
  return sums;
}

void worker_pool::finish_input(const std::function<void()>& turn) {
  constexpr duration time_max = std::chrono::seconds(10);
  for (const auto& each : workers_) each->thread.ask_to_finish_input();
  const auto have_finished = [&] {
    serve();
    turn();
    loop_.wake_in(std::chrono::milliseconds(1));
    return std::ranges::none_of(workers_,
                                [](auto& one) { return one->thread.is_finishing_input(); });
  };
  loop_.run_until(have_finished, event_loop::now() + time_max);
}

void worker_pool::stop() {
  for (const auto& each : workers_) each->thread.ask_to_stop();
  for (const auto& each : workers_) each->thread.stop();
}

counter_sums worker_pool::counters() const {
  counter_sums sums;
  for (const auto& each : workers_)
    each->self.broker.counts().for_each(
        [&](std::string_view name, const counter& count) { sums.add(name, count.value()); });
  return sums;
}

counter_sums worker_pool::leftovers() const {
  counter_sums sums;
  for (const auto& each : workers_) {
    const worker::leftovers& own = each->thread.left();
    sums.add("frames", own.frames);
    sums.add("chunks", own.chunks);
    sums.add("timers", own.timers);
    sums.add("sessions", own.sessions);
  }
  return sums;
}

}  // namespace wirebird::agent
