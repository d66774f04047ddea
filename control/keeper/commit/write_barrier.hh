#pragma once

#include "control/keeper/commit/call_filter.hh"
#include "control/keeper/commit/disk_threads.hh"
#include "control/keeper/commit/store_files.hh"
#include "control/keeper/commit/sync_rounds.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

namespace wirebird::agent {

/// Decides what a stopped call of the engine waits for. The engine removes the old value of a key
/// as soon as it has written the new one, and renames an unsynced file over a block. A power cut
/// could then keep the removal and lose the write, which destroys acknowledged messages.
///
/// - The removal, replacement or truncation of a block, and the renaming of `msgs`, wait for the
///   writes of their stream. They do not wait for earlier removals, so a large purge is quick.
/// - In a Raft log they also wait for the log's stream, as do a snapshot and the log's removal.
/// - Another replacement waits for its new file. The state of a consumer also waits for the
///   stream, because it must not count a message whose sequence number a cut can reuse.
/// - A call whose paths cannot be read waits for all writes. All other calls pass.
///
/// A failed sync stops no call, so that a full disk can be emptied.
/// This object must last until the process ends (disk_threads.hh).
class write_barrier {
 public:
  using listener = std::shared_ptr<const owned_descriptor>;

  /// Both outlive this object.
  write_barrier(store_files& files, sync_rounds& rounds) : files_(files), rounds_(rounds) {}

  /// requires: the mutex of the rounds is held, and their changes have been drained.
  void on_call(const listener&, const stopped_call&);
  /// Any thread.
  [[nodiscard]] bool has_waiting_calls() const noexcept { return waiting_ > 0; }

 private:
  struct waiting_call {
    listener from;
    std::uint64_t id = 0;
  };

  void continue_after(const change_sets&, waiting_call);
  /// returns: the log and what it stands for.
  [[nodiscard]] change_sets with_streams(const std::shared_ptr<change_set>& log) const;
  /// On a disk thread.
  void replace(const waiting_call&, change_set&, const std::string& path,
               const std::string& new_path);
  void answer(const waiting_call&, bool is_skipped = false) noexcept;

  store_files& files_;
  sync_rounds& rounds_;
  /// The states of many consumers must not delay the rounds, so they have threads of their own.
  disk_threads threads_{64};
  std::atomic<std::size_t> waiting_ = 0;
};

}  // namespace wirebird::agent
