#pragma once

#include "control/keeper/commit/disk_threads.hh"
#include "control/keeper/commit/store_changes.hh"
#include "control/keeper/commit/store_files.hh"
#include "control/keeper/commit/sync_rounds.hh"
#include "dataplane/base/time.hh"

#include <condition_variable>
#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace wirebird::agent {

/// Replaces the states of consumers in the background. A new `o.dat` must not take the place of the
/// old one before it is on the disk, nor before the messages that it counts are. But the engine
/// must not wait for that: each stopped call costs it a thread, and thousands of consumers write
/// their states at once.
///
///     o.dat.tmp --postpone()--> o.dat.next --a pass--> o.dat.syncing --syncs--> o.dat
///
/// A later state replaces `o.dat.next`, so a slow disk gets fewer of them. The engine ignores the
/// files that a killed keeper or a power cut leaves, and redelivers what only they have counted.
///
/// Any thread may call this, without the mutex of the rounds. This object must last until the
/// process ends (disk_threads.hh).
class consumer_states {
 public:
  /// Both outlive this object.
  consumer_states(store_files& files, sync_rounds& rounds) : files_(files), rounds_(rounds) {}

  /// Takes the new state in this directory of `consumers`. It can be repeated.
  /// returns: false if the engine has to rename the file itself.
  [[nodiscard]] bool postpone(const std::string& directory, std::shared_ptr<change_set> consumers);
  /// Waits until all states are in place, but no longer than that.
  void wait(duration longest);

 private:
  using states = std::map<std::string, std::shared_ptr<change_set>>;  ///< by directory

  void run();
  /// returns: whether it has synced the whole file system.
  bool replace(states, std::size_t singles_max);
  void await_streams(const states&);
  /// returns: an errno, or 0.
  int move(const std::string& directory, const char* from, const char* to) const;

  store_files& files_;
  sync_rounds& rounds_;
  /// With one sync at a time, the states delay no acknowledgement.
  disk_threads thread_{1};
  std::mutex mutex_;  ///< guards the members below
  std::condition_variable changed_;
  states postponed_;
  bool is_running_ = false;
  bool is_awaited_ = false;
};

}  // namespace wirebird::agent
