#include "control/daemon/findings/book.hh"

#include <algorithm>
#include <functional>
#include <utility>

namespace wirebird::control::findings {

void book::review(observations seen, tier::moment now) {
  omitted_ = std::move(seen.omitted);
  omissions counts;
  for (finding& each : seen.list) {
    const omissions::key_type group(each.kind, each.node.id);
    if (++counts[group] > listed_max)
      ++omitted_[group];
    else
      observe(std::move(each), now);
  }
  std::erase_if(entries_, [&now](const auto& each) {
    const entry& one = each.second;
    return one.is_pending ? one.last_seen != now.steady
                          : now.steady - one.last_seen > resolved_time;
  });
  for (auto& [id, one] : entries_) one.shown.is_active = now.steady - one.last_seen < hold;
  drop_oldest(now.steady);
}

void book::observe(finding seen, tier::moment now) {
  const auto [found, is_new] = entries_.try_emplace(seen.id, entry{{}, now.steady, now.steady});
  entry& one = found->second;
  if (!is_new && one.shown.is_active)
    seen.since_ns = one.shown.since_ns;
  else if (seen.since_ns == 0)
    seen.since_ns = now.wall_ns;
  seen.last_seen_ns = now.wall_ns;
  one.last_seen = now.steady;
  // A fault that returns while it is listed as resolved needs no second onset.
  one.is_pending = one.is_pending && now.steady - one.first_seen < find_kind(seen.kind)->onset;
  one.shown = std::move(seen);
}

void book::drop_oldest(instant now) {
  std::vector<decltype(entries_)::iterator> unseen;
  for (auto each = entries_.begin(); each != entries_.end(); ++each)
    if (each->second.last_seen != now) unseen.push_back(each);
  std::ranges::sort(unseen, std::greater(),
                    [](const auto& each) { return each->second.last_seen; });
  omissions counts;
  for (const auto& each : unseen)
    if (++counts[{each->second.shown.kind, each->second.shown.node.id}] > listed_max)
      entries_.erase(each);
}

std::vector<finding> book::listed() const {
  std::vector<finding> all;
  for (const auto& [id, one] : entries_)
    if (!one.is_pending) all.push_back(one.shown);
  return all;
}

bool book::is_active(const std::string& id) const {
  const auto found = entries_.find(id);
  return found != entries_.end() && found->second.shown.is_active;
}

bool book::has_pending() const {
  return std::ranges::any_of(entries_, [](const auto& each) { return each.second.is_pending; });
}

}  // namespace wirebird::control::findings
