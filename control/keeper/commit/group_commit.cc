#include "control/keeper/commit/group_commit.hh"

#include "control/keeper/commit/call_filter.hh"
#include "control/keeper/commit/description_files.hh"
#include "control/keeper/server_channel.hh"
#include "dataplane/worker/clock.hh"

#include <array>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <future>
#include <memory>
#include <mutex>
#include <string_view>
#include <thread>
#include <utility>

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

namespace wirebird::agent {

using protocol::commit_event;
using protocol::commit_scope;

namespace {

/// Between requests, events are read in batches. The kernel queues 16,384 of them by default,
/// which is more than the engine can cause in this time.
constexpr std::chrono::milliseconds event_pause{10};
constexpr std::chrono::seconds last_sync_time_max{2};

}  // namespace

group_commit& group_commit::start(const std::filesystem::path& store, owned_descriptor worker) {
  auto* const made = new group_commit(store, std::move(worker));
  std::thread(&group_commit::run, made).detach();
  return *made;
}

group_commit::group_commit(const std::filesystem::path& store, owned_descriptor worker)
    : files_(store),
      worker_(std::move(worker)),
      doorbell_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      rounds_(files_, [this](const protocol::commit_message& message) { send(message); }) {
  std::array<int, 2> ends{};
  if (can_filter_calls() &&
      socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) == 0) {
    listeners_.reset(ends[0]);
    engine_end_.reset(ends[1]);
  } else {
    send_report(keeper_report::warning,
                "Group commit has no barrier, because seccomp notifications are not available: a "
                "power cut can lose older messages of a stream that overwrites or removes some");
  }
  if (rounds_.changes().descriptor() < 0)
    send_report(keeper_report::warning,
                "Group commit is slow without inotify: raise fs.inotify.max_user_instances");
  const std::scoped_lock guard(rounds_.mutex());
  rounds_.open();
}

int group_commit::prepare_engine() {
  rounds_.reset_failures();
  std::unique_lock guard(rounds_.mutex());
  rounds_.changes().drain();
  const change_sets streams = rounds_.changes().all_of(store_part::stream);
  guard.unlock();
  for (const std::shared_ptr<change_set>& each : streams) repair_descriptions(files_, each->top);
  return engine_end_.get();
}

void group_commit::finish() {
  std::promise<void> done;
  const std::future<void> waited = done.get_future();
  // In a file system that hangs, even the mutex may never become free.
  rounds_.post([this, done = std::move(done)]() mutable {
    const std::scoped_lock guard(rounds_.mutex());
    rounds_.changes().drain();
    rounds_.await(rounds_.changes().all(), sync_rounds::awaited::changes,
                  [this, done = std::move(done)](bool is_synced) mutable {
                    if (is_synced) send({commit_event::finished});
                    done.set_value();
                  });
  });
  waited.wait_for(last_sync_time_max);
}

void group_commit::run() {
  write_barrier::listener calls;
  bool has_warned = false;
  for (instant next_drain{};;) {
    std::unique_lock guard(rounds_.mutex());
    flush();
    const short worker_events = output_.empty() ? POLLIN : POLLIN | POLLOUT;
    guard.unlock();
    const bool is_pausing = worker::read_clock() < next_drain;
    std::array<pollfd, 5> waited{{{has_lost_worker_ ? -1 : worker_.get(), worker_events, 0},
                                  {calls != nullptr ? calls->get() : -1, POLLIN, 0},
                                  {is_pausing ? -1 : rounds_.changes().descriptor(), POLLIN, 0},
                                  {listeners_.get(), POLLIN, 0},
                                  {doorbell_.get(), POLLIN, 0}}};
    poll(waited.data(), waited.size(), is_pausing ? static_cast<int>(event_pause.count()) : -1);
    const auto [requests, stopped, events, listeners, doorbell] = waited;
    if (requests.revents != 0) read_requests();
    if ((stopped.revents & POLLIN) != 0) {
      if (const auto call = receive_call(calls->get())) {
        if (!call->is_readable && !std::exchange(has_warned, true))
          send_report(keeper_report::warning,
                      "Group commit is slow, because it may not read the storage engine's calls");
        guard.lock();
        rounds_.changes().drain();
        barrier_.on_call(calls, *call);
        guard.unlock();
      }
    } else if (stopped.revents != 0) {
      calls.reset();  // the engine has ended
    }
    guard.lock();
    if (events.revents != 0) {
      rounds_.changes().drain();
      next_drain = worker::read_clock() + event_pause;
    }
    if (listeners.revents != 0) {
      calls = std::make_shared<const owned_descriptor>(receive_call_listener(listeners_.get()));
      send({commit_event::has_barrier});
    }
    if (eventfd_t rings = 0; doorbell.revents != 0) eventfd_read(doorbell_.get(), &rings);
  }
}

void group_commit::read_requests() {
  std::array<char, 16 * 1024> bytes;
  const ssize_t size = recv(worker_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
  if (size == 0 || (size < 0 && errno != EAGAIN)) has_lost_worker_ = true;
  if (size <= 0) return;
  std::string_view rest = input_.append(bytes.data(), static_cast<std::size_t>(size));
  const std::scoped_lock guard(rounds_.mutex());
  rounds_.changes().drain();
  while (const auto request = protocol::take_commit_message(rest)) on_request(*request);
  input_.erase(0, input_.size() - rest.size());
}

void group_commit::on_request(const protocol::commit_message& request) {
  if (request.scope == commit_scope::names) rounds_.changes().rescan_unwatched();
  rounds_.await(
      sets_of(request), sync_rounds::awaited::changes,
      [this, scope = request.scope, account = std::string(request.account),
       name = std::string(request.name)](bool is_synced) {
        send({is_synced ? commit_event::synced : commit_event::failed, scope, account, name});
      });
}

change_sets group_commit::sets_of(const protocol::commit_message& request) {
  const store_changes& changes = rounds_.changes();
  switch (request.scope) {
    case commit_scope::names: break;
    case commit_scope::stream:
      return {changes.find(store_part::stream, request.account, request.name)};
    case commit_scope::consumers:
      return {changes.find(store_part::consumers, request.account, request.name)};
    case commit_scope::log:
      if (request.name.empty()) return changes.all_of(store_part::log);
      return {changes.find(store_part::log, {}, request.name)};
    case commit_scope::account: {
      const std::string account(request.account);
      change_sets streams = changes.all_of(store_part::stream, &account);
      std::erase_if(streams,
                    [](const auto& each) { return each->announced != commit_event::held; });
      return streams;
    }
  }
  return {};
}

void group_commit::send(const protocol::commit_message& message) {
  const bool was_empty = output_.empty();
  protocol::append_commit_message(output_, message);
  flush();
  if (was_empty && !output_.empty()) eventfd_write(doorbell_.get(), 1);
}

void group_commit::flush() {
  if (output_.empty()) return;
  const ssize_t size =
      ::send(worker_.get(), output_.data(), output_.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (size > 0) output_.erase(0, static_cast<std::size_t>(size));
  if (size < 0 && errno != EAGAIN) output_.clear();
}

}  // namespace wirebird::agent
