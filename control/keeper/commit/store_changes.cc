#include "control/keeper/commit/store_changes.hh"

#include <array>
#include <cerrno>
#include <climits>
#include <cstddef>
#include <ranges>

#include <sys/inotify.h>
#include <unistd.h>

namespace wirebird::agent {

using protocol::commit_event;

namespace {

constexpr std::uint32_t name_added = IN_CREATE | IN_MOVED_TO;
constexpr std::uint32_t name_removed = IN_DELETE | IN_MOVED_FROM;

/// The directory that names the top has to be synced, and may itself be new.
void add_ancestors(change_set& set) {
  for (std::string_view up = set.top; !up.empty();) set.paths.emplace(up = directory_of(up));
}

}  // namespace

store_changes::store_changes(const store_files& files, observer& user)
    : files_(files), observer_(user), events_(inotify_init1(IN_NONBLOCK | IN_CLOEXEC)) {}

int store_changes::add_watch(std::string_view directory) const {
  return inotify_add_watch(events_.get(), files_.full_path(directory).c_str(),
                           IN_MODIFY | name_added | name_removed | IN_ONLYDIR | IN_EXCL_UNLINK);
}

void store_changes::register_watch(int watch, const std::string& directory) {
  if (const auto other = watches_.find(directory);
      other != watches_.end() && other->second != watch) {
    inotify_rm_watch(events_.get(), other->second);
    directories_.erase(other->second);
  }
  watches_[directory] = watch;
  directories_[watch] = directory;
}

void store_changes::forget_watches(const std::string& directory) {
  for_each_below(watches_, directory, [this](auto each) {
    inotify_rm_watch(events_.get(), each->second);
    directories_.erase(each->second);
    watches_.erase(each);
  });
}

void store_changes::drain() {
  alignas(inotify_event) std::array<char, 16 * 1024> bytes;
  for (;;) {
    const ssize_t size = read(events_.get(), bytes.data(), bytes.size());
    for (ssize_t at = 0; at < size;) {
      const auto& event = *reinterpret_cast<const inotify_event*>(bytes.data() + at);
      at += static_cast<ssize_t>(sizeof event + event.len);
      on_event(event);
    }
    // A read that has left room for another event has emptied the queue.
    if (size < static_cast<ssize_t>(bytes.size() - sizeof(inotify_event) - NAME_MAX - 1)) return;
  }
}

void store_changes::on_event(const inotify_event& event) {
  if ((event.mask & IN_Q_OVERFLOW) != 0) return rescan();
  const auto directory = directories_.find(event.wd);
  if (directory == directories_.end() || event.len == 0) return;
  const bool is_directory = (event.mask & IN_ISDIR) != 0;
  if (!is_directory && is_unawaited_file(event.name)) return;
  const std::string path = path_in(directory->second, event.name);
  const store_place place = place_in_store(path);
  if (place.part == store_part::none) return;
  const bool is_removal = (event.mask & name_removed) != 0;
  if ((event.mask & IN_MODIFY) == 0) observer_.on_replaced(path);
  if (is_directory && is_removal) forget_watches(path);
  if (place.part == store_part::structure) {
    if (is_directory) is_removal ? remove_below(path, {}) : scan_structure(path);
    return;
  }
  const bool is_top = place.inside.empty() && place.part != store_part::consumers;
  if (is_top && !is_removal) {
    if (is_directory) on_created(place);
    return;
  }
  const std::shared_ptr<change_set> set = find(place.part, place.account, place.name);
  if (set == nullptr || set->is_removed) return;
  if (is_top) return on_removed(set);
  on_change(*set, place, path, event.mask);
  if (set->part == store_part::metadata) observer_.on_unattended(set);
}

void store_changes::on_change(change_set& set, const store_place& place, const std::string& path,
                              std::uint32_t mask) {
  ++set.changed;
  if ((mask & IN_MODIFY) == 0) set.paths.emplace(directory_of(path));
  if ((mask & name_removed) != 0) {
    set.paths.erase(path);
    set.unscanned.erase(path);
    return;
  }
  set.written = set.changed;
  ((mask & IN_ISDIR) != 0 ? set.unscanned : set.paths).insert(path);
  if (place.inside != "meta.inf") return;
  set.has_new_description = true;
  if (set.announced != commit_event::held) announce(set, commit_event::held);
}

void store_changes::scan_structure(const std::string& directory) {
  if (const int watch = add_watch(directory); watch >= 0) {
    register_watch(watch, directory);
    unwatched_structure_.erase(directory);
  } else {
    unwatched_structure_.insert(directory);
  }
  const auto entries = files_.list(directory);
  if (!entries && entries.error() == ENOENT) {
    unwatched_structure_.erase(directory);
    return remove_below(directory, {});
  }
  if (!entries) return static_cast<void>(unwatched_structure_.insert(directory));
  std::set<std::string> kept;
  for (const store_files::entry& each : *entries) {
    if (!each.is_directory) continue;
    kept.insert(each.path);
    const store_place place = place_in_store(each.path);
    if (place.part == store_part::structure)
      scan_structure(each.path);
    else if (place.part != store_part::none)
      on_created(place);
  }
  remove_below(directory, kept);
}

void store_changes::rescan_unwatched() {
  // A scan includes the directories below.
  const std::set<std::string> all = unwatched_structure_;
  for (const std::string& each : all)
    if (each.empty() || !all.contains(std::string(directory_of(each)))) scan_structure(each);
}

void store_changes::on_created(const store_place& place) {
  const auto add = [this, &place](store_part part, const std::string& top) {
    std::shared_ptr<change_set>& set =
        sets_[{part, std::string(place.account), std::string(place.name)}];
    if (set == nullptr)
      set = std::make_shared<change_set>(part, std::string(place.account), std::string(place.name),
                                         top);
    if (part != store_part::consumers) by_top_[top] = set;
    renew(set);
  };
  add(place.part, std::string(place.top));
  if (place.part == store_part::stream) add(store_part::consumers, path_in(place.top, "obs"));
}

void store_changes::renew(const std::shared_ptr<change_set>& set) {
  observer_.on_replaced(set->top);
  set->is_removed = false;
  set->unscanned = {set->top};
  set->written = ++set->changed;
  if (set->part == store_part::consumers) return;
  add_ancestors(*set);
  set->has_new_description = true;
  announce(*set, commit_event::held);
  if (set->part == store_part::metadata) observer_.on_unattended(set);
}

void store_changes::on_removed(const std::shared_ptr<change_set>& set) {
  set->is_removed = true;
  set->lacks_watch = set->has_new_description = set->has_failed = false;
  set->paths.clear();
  set->unscanned.clear();
  add_ancestors(*set);
  ++set->changed;
  if (set->part == store_part::stream) {
    const auto key = std::tuple(store_part::consumers, set->account, set->name);
    if (const auto consumers = sets_.find(key); consumers != sets_.end()) sets_.erase(consumers);
  }
  observer_.on_unattended(set);
}

void store_changes::remove_below(const std::string& directory, const std::set<std::string>& kept) {
  for_each_below(by_top_, directory, [&](auto each) {
    const std::shared_ptr<change_set> set = each->second;
    const std::string entry = set->top.substr(0, set->top.find('/', directory.size() + 1));
    if (!set->is_removed && !kept.contains(entry)) on_removed(set);
  });
}

std::shared_ptr<change_set> store_changes::find(store_part part, std::string_view account,
                                                std::string_view name) const {
  const auto found = sets_.find(std::tuple(part, account, name));
  return found == sets_.end() ? nullptr : found->second;
}

change_sets store_changes::all_of(store_part part, const std::string* account) const {
  change_sets found;
  const std::string_view first = account == nullptr ? std::string_view() : *account;
  for (auto next = sets_.lower_bound(std::tuple(part, first, std::string_view()));
       next != sets_.end() && next->second->part == part &&
       (account == nullptr || next->second->account == *account);
       ++next)
    found.push_back(next->second);
  return found;
}

change_sets store_changes::all() const {
  return sets_ | std::views::values | std::ranges::to<change_sets>();
}

void store_changes::erase(change_set& set) {
  announce(set, commit_event::exempt);
  by_top_.erase(set.top);
  sets_.erase(std::tuple(set.part, set.account, set.name));
}

void store_changes::announce(change_set& set, commit_event event) {
  set.announced = event;
  if (set.part == store_part::stream || set.part == store_part::log) observer_.on_announced(set);
}

}  // namespace wirebird::agent
