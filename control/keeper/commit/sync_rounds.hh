#pragma once

#include "control/keeper/commit/disk_threads.hh"
#include "control/keeper/commit/store_changes.hh"
#include "control/keeper/commit/store_files.hh"
#include "dataplane/base/time.hh"
#include "protocol/commit_messages.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

namespace wirebird::agent {

/// Syncs the change sets that are waited for. A *round* syncs the changes that a set had when
/// the round began. Each set has at most one round at a time, and different sets sync in parallel.
///
/// A failed sync is never repeated: Linux has then marked the lost pages as clean, so a second sync
/// would succeed. The set fails all waits until reset_failures().
///
/// Hold mutex() for all other functions, unless they say otherwise. No thread holds it while it
/// syncs. This object must last until the process ends (disk_threads.hh).
class sync_rounds final : private store_changes::observer {
 public:
  /// Above this number of paths, one sync of the file system is faster.
  static constexpr std::size_t paths_max = 64;

  enum class awaited : std::uint8_t {
    changes,
    writes,  ///< not the removals after the last write
  };
  /// Runs with the mutex held, and perhaps within await().
  using continuation = std::move_only_function<void(bool is_synced)>;
  /// Takes a message for the worker, with the mutex held.
  using sender = std::function<void(const protocol::commit_message&)>;

  /// `files` outlives this object.
  sync_rounds(store_files& files, sender send) : files_(files), send_(std::move(send)) {}

  [[nodiscard]] std::mutex& mutex() noexcept { return mutex_; }
  [[nodiscard]] store_changes& changes() noexcept { return changes_; }

  /// Finds the existing streams, and syncs what a previous server may have left unsynced.
  void open();
  /// Null entries are ignored. requires: the changes have been drained.
  void await(const change_sets&, awaited, continuation);
  /// Syncs a file whose changes no set has. Call it on a disk thread, without the mutex.
  void sync_file(const std::string& path, change_set& owner);

  /// Runs the task on a disk thread. This and the next function need no mutex.
  void post(disk_threads::task task) { threads_.post(std::move(task)); }
  [[nodiscard]] bool has_failed() const noexcept { return has_failed_; }
  /// Call it without the mutex, between two runs of the engine. It writes the files of the failed
  /// sets again, so that no later message is stored behind a hole.
  void reset_failures();

 private:
  struct round_part;
  struct round;
  struct kept_file {
    std::shared_ptr<owned_descriptor> descriptor;  ///< only the round of its set uses it
    std::uint64_t last_use = 0;
  };

  void on_announced(const change_set&) override;
  void on_unattended(const std::shared_ptr<change_set>&) override;
  void on_replaced(const std::string& path) override;

  void start(const change_sets&);
  // These run on a disk thread, without the mutex.
  void run(const std::shared_ptr<round>&);
  void scan(round_part&, const std::string& directory);
  void sync_path(round&, round_part&, const std::string& path);
  void finish(round&);

  void conclude(round_part&);
  /// Continues the waits that are over, and starts the next round if one is needed.
  void advance(const std::shared_ptr<change_set>&);
  [[nodiscard]] std::shared_ptr<owned_descriptor> descriptor_for(const std::string& path);
  void close_later(std::map<std::string, kept_file>::iterator);
  void report_sync(instant began, bool has_succeeded);

  store_files& files_;
  const sender send_;
  /// A disk serves parallel syncs with one flush, so each waiting stream should have a thread.
  disk_threads threads_{64};
  std::mutex mutex_;
  store_changes changes_{files_, *this};
  /// Linux reports a write error to each descriptor that was open at that time, but to only one of
  /// those that are opened later. That one could be the engine's, so busy blocks stay open.
  std::map<std::string, kept_file> kept_files_;
  std::uint64_t uses_ = 0;
  std::atomic<bool> has_failed_ = false;
};

}  // namespace wirebird::agent
