#include "control/server/workers/tls_service.hh"

#include "control/server/placement/cgroups.hh"
#include "dataplane/base/check.hh"
#include "dataplane/tls/tls_stage.hh"
#include "dataplane/worker/clock.hh"
#include "dataplane/worker/worker.hh"

#include <algorithm>
#include <optional>

#include <pthread.h>
#include <sched.h>

namespace wirebird::agent {

namespace {

/// The threads share the locks inside OpenSSL 3.0.
constexpr unsigned handshake_threads_max = 16;

/// One for each processor that workers leave, within the CPUs of this thread and the quota of the
/// control group: helpers that use up the quota would have the kernel stop the workers, too.
unsigned handshake_threads_beside(std::size_t workers) {
  const double all = std::thread::hardware_concurrency();
  double spare = std::min(cpu_quota().value_or(all), all) - static_cast<double>(workers);
  if (cpu_set_t own; sched_getaffinity(0, sizeof own, &own) == 0)
    spare = std::min<double>(spare, CPU_COUNT(&own));
  return static_cast<unsigned>(std::clamp<double>(spare, 1, handshake_threads_max));
}

worker::tls_contexts contexts_of(const config::options& options) {
  worker::tls_contexts all;
  const auto add = [&all](worker::listener_kind kind, const std::optional<config::tls_block>& by) {
    if (!by) return;
    check(by->loaded != nullptr, "the files of a block tls were not read");
    all[static_cast<std::size_t>(kind)] = by->loaded;
  };
  add(worker::listener_kind::client, options.tls);
  add(worker::listener_kind::monitoring, options.monitor.tls);
  add(worker::listener_kind::route, options.cluster.tls);
  if (options.gateways.is_on()) add(worker::listener_kind::gateway, options.gateways.tls);
  if (options.leaf.port) add(worker::listener_kind::leaf, options.leaf.tls);
  add(worker::listener_kind::websocket, options.websocket.tls);
  add(worker::listener_kind::mqtt, options.mqtt.tls);
  return all;
}

}  // namespace

void add_tls(const config::options& options, worker::snapshot& to) {
  to.tls = contexts_of(options);
  to.remote_tls.clear();
  for (const config::remote_gateway& each : options.gateways.remotes)
    if (each.tls && each.tls->loaded)
      to.remote_tls[{protocol::link_kind::gateway, each.name}] = each.tls->loaded;
  for (const config::remote_hub& each : options.leaf.remotes) {
    if (const auto& block = each.tls ? each.tls : options.leaf.usual_remote_tls)
      to.remote_tls[{protocol::link_kind::leaf, each.key}] = block->loaded;
    if (each.proxy && each.proxy->tls)
      to.remote_tls[{protocol::link_kind::leaf, worker::proxy_of_remote(each.key)}] =
          each.proxy->tls->loaded;
  }
  to.identity.tls_required = options.tls && !options.allow_non_tls;
  to.identity.tls_available = options.tls && options.allow_non_tls;
  to.identity.tls_verify = options.tls && options.tls->rules.verifies_clients;
}

void tls_service::open(const std::vector<worker::worker*>& workers, const worker::snapshot& first) {
  thread_count_ = handshake_threads_beside(workers.size());
  for (worker::worker* const each : workers) {
    each->tls.use(first.tls, first.rules.heap_bytes_max);
    each->tls.use(first.remote_tls);
    for (tls::tls_stage* const stage : each->tls.all()) {
      if (stage == nullptr) continue;
      sources_.push_back({&stage->steps(), each});
      stage->steps().ring = [this] {
        ++rung_;
        rung_.notify_one();
      };
    }
  }
  prepare_for(first);
}

void tls_service::prepare_for(const worker::snapshot& next) {
  if (next.tls == worker::tls_contexts() && next.remote_tls.empty()) return;
  while (threads_.size() < thread_count_) threads_.emplace_back([this] { run(); });
}

void tls_service::stop() {
  stopping_ = true;
  ++rung_;
  rung_.notify_all();
  for (std::thread& each : threads_) each.join();
  threads_.clear();
}

void tls_service::run() {
  // With this policy a helper that wakes up does not take the CPU from the worker that woke it.
  const sched_param none{};
  pthread_setschedparam(pthread_self(), SCHED_BATCH, &none);
  pthread_setname_np(pthread_self(), "handshakes");
  for (std::uint32_t heard = rung_; !stopping_; heard = rung_)
    if (!run_step()) rung_.wait(heard);
}

bool tls_service::run_step() {
  std::unique_lock held(lock_);
  for (std::size_t i = 0; i < sources_.size(); ++i) {
    const source& from = sources_[next_++ % sources_.size()];
    tls::handshake* due = nullptr;
    if (!from.steps->due.pop(due)) continue;
    held.unlock();
    due->step(worker::read_clock());
    held.lock();
    check(from.steps->done.push(due), "more steps than the queue holds");
    held.unlock();
    from.owner->wake();
    return true;
  }
  return false;
}

}  // namespace wirebird::agent
