#pragma once

#include "dataplane/broker/subjects/account.hh"
#include "dataplane/broker/subjects/subscriptions.hh"
#include "dataplane/stream/scheduler.hh"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

namespace wirebird::broker {

/// Tells the few links that depend on other interest when that changes. The announcer owns it, so
/// it hears of changes only while some link of this worker has begun its first list.
class interest_watchers {
 public:
  /// Ends its watch when it is destroyed, which must happen before the end of the watchers.
  template <typename Map>
  class watch {
   public:
    watch(Map& all, typename Map::iterator entry) noexcept : all_(&all), entry_(entry) {}
    watch(watch&& other) noexcept
        : all_(std::exchange(other.all_, nullptr)), entry_(other.entry_) {}
    watch& operator=(watch&&) = delete;
    ~watch() {
      if (all_ != nullptr) all_->erase(entry_);
    }

   private:
    Map* all_;
    typename Map::iterator entry_;
  };
  using marker_watch = watch<std::multimap<std::string, stream::task*, std::less<>>>;
  using name_watch = watch<std::multimap<std::uint64_t, stream::task*>>;
  using group_watch = watch<std::multimap<account_id, share_listener*>>;

  explicit interest_watchers(stream::scheduler& tasks) noexcept : tasks_(tasks) {}

  /// Wakes the task when the holders of a marker (types/topology_names.hh) change.
  [[nodiscard]] marker_watch watch_marker(std::string table_subject, stream::task& follower) {
    return {by_marker_, by_marker_.emplace(std::move(table_subject), &follower)};
  }
  /// Wakes the task when a leaf connection with this link_peer::origin may have begun or ended.
  [[nodiscard]] name_watch watch_name(std::uint64_t origin, stream::task& follower) {
    return {by_origin_, by_origin_.emplace(origin, &follower)};
  }
  /// The listener hears of all queue groups of the account. It must change no interest or watch.
  [[nodiscard]] group_watch watch_groups(account_id account, share_listener& listener) {
    return {by_account_, by_account_.emplace(account, &listener)};
  }

  void on_share(const share_change& changed) {
    if (!changed.queue.empty() && !by_account_.empty())
      for (auto [at, end] = by_account_.equal_range(account_of(changed.subject)); at != end; ++at)
        at->second->on_share(changed);
    if (changed.origin == 0 || !plain_subject(changed.subject).starts_with(loop_detection_prefix))
      return;
    for (auto [at, end] = by_marker_.equal_range(changed.subject); at != end; ++at)
      tasks_.wake(*at->second);
    for (auto [at, end] = by_origin_.equal_range(changed.origin); at != end; ++at)
      tasks_.wake(*at->second);
  }

 private:
  stream::scheduler& tasks_;
  std::multimap<std::string, stream::task*, std::less<>> by_marker_;
  std::multimap<std::uint64_t, stream::task*> by_origin_;
  std::multimap<account_id, share_listener*> by_account_;
};

}  // namespace wirebird::broker
