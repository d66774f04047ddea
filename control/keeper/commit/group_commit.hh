#pragma once

#include "control/keeper/commit/store_files.hh"
#include "control/keeper/commit/sync_rounds.hh"
#include "control/keeper/commit/write_barrier.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "protocol/commit_messages.hh"

#include <atomic>
#include <filesystem>
#include <string>

namespace wirebird::agent {

/// The keeper's half of group commit (README.md). A thread of its own serves the worker's requests
/// and the engine's stopped calls, and never syncs. The public functions are for the keeper's main
/// thread.
class group_commit {
 public:
  /// `worker`: the socket of protocol/commit_messages.hh.
  /// returns: an object that lasts until the process ends (disk_threads.hh).
  [[nodiscard]] static group_commit& start(const std::filesystem::path& store,
                                           owned_descriptor worker);

  /// Call it before each start of an engine. It waits for the disk.
  /// returns: the socket for install_call_filter(), or -1 if there is no barrier.
  [[nodiscard]] int prepare_engine();
  /// The engine needs a restart, after which the failed streams work again.
  [[nodiscard]] bool has_failed_sync() const noexcept { return rounds_.has_failed(); }
  /// Whether the engine waits for the disk in the barrier, where it looks idle.
  [[nodiscard]] bool has_waiting_calls() const noexcept { return barrier_.has_waiting_calls(); }
  /// Without the worker's socket, nothing is acknowledged any more.
  [[nodiscard]] bool has_lost_worker() const noexcept { return has_lost_worker_; }
  /// After the last engine: syncs the rest, so that the worker can pass its last messages on. It
  /// waits for a limited time.
  void finish();

 private:
  group_commit(const std::filesystem::path& store, owned_descriptor worker);

  [[noreturn]] void run();
  void read_requests();
  void on_request(const protocol::commit_message&);
  [[nodiscard]] change_sets sets_of(const protocol::commit_message&);
  /// These two require the mutex of the rounds.
  void send(const protocol::commit_message&);
  void flush();

  store_files files_;
  const owned_descriptor worker_;
  const owned_descriptor doorbell_;  ///< makes the thread look at `output_` again
  owned_descriptor listeners_;       ///< receives the listener of each engine's filter
  owned_descriptor engine_end_;      ///< its other end; none if there is no barrier
  std::string input_;
  std::string output_;  ///< guarded by the mutex of the rounds
  std::atomic<bool> has_lost_worker_ = false;
  sync_rounds rounds_;
  write_barrier barrier_{files_, rounds_};
};

}  // namespace wirebird::agent
