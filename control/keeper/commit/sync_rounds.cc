#include "control/keeper/commit/sync_rounds.hh"

#include "control/keeper/server_channel.hh"
#include "dataplane/worker/clock.hh"
#include "protocol/json_access.hh"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

namespace wirebird::agent {

using protocol::commit_event;

/// One wait for several change sets.
struct sync_wait {
  sync_rounds::continuation then;
  std::size_t left = 1;
  bool is_synced = true;

  void count_down(bool has_succeeded) {
    is_synced = is_synced && has_succeeded;
    if (--left == 0) then(is_synced);
  }
};

/// What a round has taken from one set, and what it has found.
struct sync_rounds::round_part {
  std::shared_ptr<change_set> set;
  std::uint64_t covered = 0;
  std::set<std::string> paths;
  std::set<std::string> unscanned;
  bool reads_description = false;
  boost::json::value description{};
  std::set<std::string> unwatched{};
  // Several threads write these with the mutex held.
  bool has_missed_path = false;
  int error = 0;
};

struct sync_rounds::round {
  std::vector<round_part> parts;
  instant began{};
  bool has_synced = false;
  bool needs_sync_all = false;  ///< it cannot know all changes
  std::atomic<std::size_t> paths_left = 0;
};

namespace {

constexpr std::size_t kept_files_max = 256;

void report_failed_sync(const std::string& directory, int error) {
  send_report(keeper_report::error,
              "Cannot sync " + directory + ": " + std::generic_category().message(error) +
                  "; it acknowledges no publish until the storage engine has restarted");
}

/// An encrypted description reads as null. Such a stream is held, which is always safe.
commit_event announcement_of(const boost::json::value& description) {
  if (text_at(description, "/persist_mode") == "async") return commit_event::exempt;
  return number_at(description, "/num_replicas") > 1 ? commit_event::replicated
                                                     : commit_event::held;
}

}  // namespace

void sync_rounds::open() {
  changes_.rescan();
  change_sets found = changes_.all();
  std::erase_if(found, [](const auto& each) { return each->is_syncing; });
  if (!found.empty()) start(found);
}

void sync_rounds::await(const change_sets& sets, awaited what, continuation then) {
  const auto wait = std::make_shared<sync_wait>(std::move(then));
  for (const std::shared_ptr<change_set>& each : sets) {
    if (each == nullptr) continue;
    if (each->lacks_watch) each->written = ++each->changed;
    ++wait->left;
    each->waits.emplace_back(what == awaited::writes ? each->written : each->changed, wait);
    advance(each);
  }
  wait->count_down(true);
}

void sync_rounds::advance(const std::shared_ptr<change_set>& set) {
  std::erase_if(set->waits, [&set](const auto& each) {
    if (!set->has_failed && each.first > set->synced) return false;
    each.second->count_down(!set->has_failed);
    return true;
  });
  if (set->is_syncing) return;
  const bool has_work = !set->has_failed && set->synced < set->changed;
  if (has_work && (!set->waits.empty() || set->is_removed || set->part == store_part::metadata))
    start({set});
  else if (set->is_removed)
    changes_.erase(*set);
}

void sync_rounds::start(const change_sets& sets) {
  auto next = std::make_shared<round>();
  for (const std::shared_ptr<change_set>& each : sets) {
    each->is_syncing = true;
    next->parts.push_back({each, each->changed, std::exchange(each->paths, {}),
                           std::exchange(each->unscanned, {}),
                           std::exchange(each->has_new_description, false)});
  }
  threads_.post([this, next = std::move(next)] { run(next); });
}

void sync_rounds::run(const std::shared_ptr<round>& work) {
  work->began = worker::read_clock();
  std::vector<std::pair<round_part*, const std::string*>> all;
  for (round_part& part : work->parts) {
    for (const std::string& each : part.unscanned) scan(part, each);
    if (part.reads_description)
      part.description = json_or_null(files_.content(path_in(part.set->top, "meta.inf")));
    if (!part.unwatched.empty() && !part.paths.empty()) work->needs_sync_all = true;
    for (const std::string& each : part.paths) all.emplace_back(&part, &each);
  }
  work->has_synced = !all.empty();
  if (all.empty() || ((work->needs_sync_all || all.size() > paths_max) && files_.sync_all() == 0))
    return finish(*work);
  work->paths_left = all.size();
  for (std::size_t i = 1; i < all.size(); ++i)
    threads_.post_first(
        [this, work, each = all[i]] { sync_path(*work, *each.first, *each.second); });
  sync_path(*work, *all.front().first, *all.front().second);
}

// The watch precedes the listing, so each file is either listed or reported later.
void sync_rounds::scan(round_part& part, const std::string& directory) {
  const int watch = changes_.add_watch(directory);
  // The engine may yet create `obs`, and the directory of its stream may have no watch by then.
  const bool may_appear = part.set->part == store_part::consumers && directory == part.set->top;
  const bool is_gone = watch < 0 && errno == ENOENT && !may_appear;
  {
    const std::scoped_lock guard(mutex_);
    if (watch >= 0) changes_.register_watch(watch, directory);
    if (watch < 0 && !is_gone) part.set->lacks_watch = true;
  }
  if (watch < 0 && !is_gone) part.unwatched.insert(directory);
  const auto entries = files_.list(directory);
  if (!entries && entries.error() == ENOENT) {
    part.has_missed_path = part.has_missed_path || watch >= 0 || is_gone;
    return;
  }
  // A new stream's own round syncs the name `obs`, so its first reader causes no sync.
  if (may_appear && entries && entries->empty()) return;
  part.paths.insert(directory);
  if (!entries) return static_cast<void>(part.unwatched.insert(directory));
  for (const store_files::entry& each : *entries) {
    if (place_in_store(each.path).part != part.set->part) continue;
    if (each.is_directory)
      scan(part, each.path);
    else if (!is_unawaited_file(file_name_of(each.path)))
      part.paths.insert(each.path);
  }
}

void sync_rounds::sync_path(round& work, round_part& part, const std::string& path) {
  const int error = files_.sync(path, *descriptor_for(path));
  if (error != 0) {
    const std::scoped_lock guard(mutex_);
    if (error == ENOENT)
      part.has_missed_path = true;
    else
      part.error = error;
  }
  if (--work.paths_left == 0) finish(work);
}

std::shared_ptr<owned_descriptor> sync_rounds::descriptor_for(const std::string& path) {
  if (!path.ends_with(".blk")) return std::make_shared<owned_descriptor>();
  const std::scoped_lock guard(mutex_);
  if (kept_files_.size() >= kept_files_max && !kept_files_.contains(path))
    close_later(std::ranges::min_element(kept_files_, {},
                                         [](const auto& each) { return each.second.last_use; }));
  kept_file& kept = kept_files_[path];
  if (kept.descriptor == nullptr) kept.descriptor = std::make_shared<owned_descriptor>();
  kept.last_use = ++uses_;
  return kept.descriptor;
}

// The last close of a removed file frees its space, and may wait for the disk.
void sync_rounds::close_later(std::map<std::string, kept_file>::iterator kept) {
  threads_.post([closed = std::move(kept->second.descriptor)] {});
  kept_files_.erase(kept);
}

void sync_rounds::finish(round& work) {
  for (const round_part& part : work.parts)
    if (part.error != 0) report_failed_sync(files_.full_path(part.set->top), part.error);
  const std::scoped_lock guard(mutex_);
  if (std::ranges::any_of(work.parts, &round_part::has_missed_path)) changes_.drain();
  for (round_part& part : work.parts) conclude(part);
  const auto has_error = [](const round_part& each) { return each.error != 0; };
  if (work.has_synced) report_sync(work.began, std::ranges::none_of(work.parts, has_error));
}

void sync_rounds::conclude(round_part& part) {
  change_set& set = *part.set;
  set.is_syncing = false;
  if (part.error != 0) {
    has_failed_ = set.has_failed = true;
    set.paths.merge(part.paths);
  }
  // A missing file may have been renamed, and is then among the later changes.
  if (!part.has_missed_path || set.changed == part.covered) set.synced = part.covered;
  if (set.is_removed) return advance(part.set);
  set.lacks_watch = !part.unwatched.empty();
  set.unscanned.merge(part.unwatched);
  if (part.reads_description && !set.has_new_description && !set.lacks_watch) {
    set.stream = {text_at(part.description, "/metadata/account"),
                  text_at(part.description, "/metadata/stream")};
    if (const commit_event event = announcement_of(part.description);
        set.part == store_part::stream && event != set.announced)
      changes_.announce(set, event);
  }
  advance(part.set);
}

void sync_rounds::sync_file(const std::string& path, change_set& owner) {
  const instant began = worker::read_clock();
  owned_descriptor file;
  const int error = files_.sync(path, file);
  if (error == ENOENT) return;
  std::unique_lock guard(mutex_);
  report_sync(began, error == 0);
  if (error == 0 || std::exchange(owner.has_failed, true)) return;
  has_failed_ = true;
  guard.unlock();
  report_failed_sync(files_.full_path(owner.top), error);
}

void sync_rounds::report_sync(instant began, bool has_succeeded) {
  const std::chrono::nanoseconds took = worker::read_clock() - began;
  const std::string number = std::to_string(took.count());
  send_({.event = has_succeeded ? commit_event::sync_succeeded : commit_event::sync_failed,
         .name = number});
}

void sync_rounds::reset_failures() {
  if (!has_failed_.exchange(false)) return;
  std::unique_lock guard(mutex_);
  changes_.drain();
  change_sets failed = changes_.all();
  std::erase_if(failed, [](const auto& each) { return !each->has_failed; });
  std::set<std::string> paths;
  for (const std::shared_ptr<change_set>& set : failed) paths.insert_range(set->paths);
  guard.unlock();
  for (const std::string& each : paths) files_.rewrite(each);
  guard.lock();
  for (const std::shared_ptr<change_set>& set : failed) {
    set->has_failed = false;
    if (!set->is_removed) changes_.renew(set);
  }
}

void sync_rounds::on_announced(const change_set& set) {
  const bool is_log = set.part == store_part::log;
  send_({set.announced, is_log ? protocol::commit_scope::log : protocol::commit_scope::stream,
         set.account, set.name});
}

void sync_rounds::on_unattended(const std::shared_ptr<change_set>& set) {
  advance(set);
}

void sync_rounds::on_replaced(const std::string& path) {
  for_each_below(kept_files_, path, [this](auto each) { close_later(each); });
}

}  // namespace wirebird::agent
