#pragma once

#include "control/keeper/commit/store_files.hh"
#include "control/keeper/commit/store_place.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "protocol/commit_messages.hh"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

struct inotify_event;

namespace wirebird::agent {

struct sync_wait;

/// The unsynced changes of one store_part.
///
/// Invariants: synced <= changed and written <= changed. Each change after `synced` is in a path
/// below, in a directory of `unscanned`, or in the round that is running.
struct change_set {
  const store_part part;
  const std::string account;
  const std::string name;
  const std::string top;

  std::set<std::string> paths{};  ///< of files and directories
  /// New directories. The next round watches them, and syncs all that is in them.
  std::set<std::string> unscanned{};
  // These count changes.
  std::uint64_t changed = 0;
  std::uint64_t written = 0;  ///< the last change that was not a removal
  std::uint64_t synced = 0;

  /// What the worker has been told of a stream or a log.
  protocol::commit_event announced = protocol::commit_event::exempt;
  bool has_new_description = false;  ///< the next round has to read `meta.inf`
  /// Of a log: the account and the name of its stream; empty if the description does not show them.
  std::pair<std::string, std::string> stream{};
  bool lacks_watch = false;  ///< so it may have changed at any time
  bool is_removed = false;
  bool is_syncing = false;
  bool has_failed = false;  ///< until the next start of the engine
  std::vector<std::pair<std::uint64_t, std::shared_ptr<sync_wait>>> waits{};  ///< for `synced`
};
using change_sets = std::vector<std::shared_ptr<change_set>>;

/// Follows the engine's writes with inotify. The kernel queues an event before the write returns,
/// so after drain() the sets have every write that the engine has mentioned in a message.
///
/// It lists only the directories above the streams, which rarely change. So it does not wait for a
/// disk that stalls under a stream. The caller serialises all calls.
class store_changes {
 public:
  class observer {
   public:
    /// change_set::announced has been set.
    virtual void on_announced(const change_set&) = 0;
    /// The set needs a round even if nothing waits for it.
    virtual void on_unattended(const std::shared_ptr<change_set>&) = 0;
    /// This path, and all below it, may name other files now.
    virtual void on_replaced(const std::string& path) = 0;

   protected:
    ~observer() = default;
  };

  /// Both outlive this object.
  store_changes(const store_files&, observer&);

  /// Readable when drain() has work. It is negative if the user has no inotify instance left.
  [[nodiscard]] int descriptor() const noexcept { return events_.get(); }
  void drain();
  /// Treats all that is in the store as new.
  void rescan() { scan_structure({}); }
  /// Does so for the directories above the streams that could not be watched.
  void rescan_unwatched();
  /// Treats all that is in the set as new.
  void renew(const std::shared_ptr<change_set>&);

  /// Any thread, without serialisation. returns: the watch, or -1 with an errno.
  [[nodiscard]] int add_watch(std::string_view directory) const;
  /// Later events of the watch count.
  void register_watch(int watch, const std::string& directory);

  /// returns: null for an unknown part.
  [[nodiscard]] std::shared_ptr<change_set> find(store_part, std::string_view account,
                                                 std::string_view name) const;
  /// `account`: null for all.
  [[nodiscard]] change_sets all_of(store_part, const std::string* account = nullptr) const;
  [[nodiscard]] change_sets all() const;
  /// requires: its removal is on the disk, or has failed to get there.
  void erase(change_set&);
  void announce(change_set&, protocol::commit_event);

 private:
  void on_event(const inotify_event&);
  void on_change(change_set&, const store_place&, const std::string& path, std::uint32_t mask);
  void scan_structure(const std::string& directory);
  void on_created(const store_place&);
  void on_removed(const std::shared_ptr<change_set>&);
  /// `kept`: the entries of that directory that still exist.
  void remove_below(const std::string& directory, const std::set<std::string>& kept);
  void forget_watches(const std::string& directory);

  const store_files& files_;
  observer& observer_;
  const owned_descriptor events_;
  std::map<int, std::string> directories_;  ///< by watch
  std::map<std::string, int> watches_;      ///< by directory
  std::set<std::string> unwatched_structure_;
  std::map<std::tuple<store_part, std::string, std::string>, std::shared_ptr<change_set>,
           std::less<>>
      sets_;                                                   ///< by account and name
  std::map<std::string, std::shared_ptr<change_set>> by_top_;  ///< those that are not consumers
};

/// Calls `visit(iterator)` for the entries of a map by path that are `path` or lie below it.
/// The visitor may erase its entry.
template <typename Map, typename Visitor>
void for_each_below(Map& by_path, const std::string& path, const Visitor& visit) {
  if (const auto same = by_path.find(path); same != by_path.end()) visit(same);
  const std::string prefix = path_in(path, {});
  for (auto next = by_path.lower_bound(prefix);
       next != by_path.end() && next->first.starts_with(prefix);)
    visit(next++);
}

}  // namespace wirebird::agent
