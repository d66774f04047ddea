#include "control/daemon/plane/abnormal_closes.hh"

#include <algorithm>
#include <ranges>
#include <unordered_set>
#include <utility>

namespace wirebird::control {

void abnormal_closes::follow(const memory_view& memory) {
  // A worker may still have been writing one of the last rows at the previous call.
  constexpr std::uint64_t overlap = 8;
  const auto is_abnormal = [](const row& one) { return !is_routine_close(one.reason.view()); };
  totals_.resize(memory.workers());
  for (std::size_t i = 0; i < totals_.size(); ++i) {
    const std::uint64_t before = std::exchange(totals_[i], memory.worker(i).closed_total);
    if (before == totals_[i]) continue;
    for (const row& each : memory.closed(i, is_abnormal, before - std::min(before, overlap)))
      add(each);
  }
}

void abnormal_closes::add(const row& one) {
  if (std::ranges::contains(rows_, one.cid, &row::cid)) return;
  rows_.insert(std::ranges::upper_bound(rows_, one.stop_ns, {}, &row::stop_ns), one);
  const auto has_reason = [&one](const row& each) {
    return each.reason.view() == one.reason.view();
  };
  if (std::cmp_greater(std::ranges::count_if(rows_, has_reason), rows_per_reason))
    rows_.erase(std::ranges::find_if(rows_, has_reason));
}

void abnormal_closes::restore(std::vector<row>& closed, std::size_t rows_max) const {
  if (rows_.empty()) return;
  std::unordered_set<std::uint64_t> listed;
  for (const row& each : closed) listed.insert(each.cid);
  std::vector<row> missing;
  for (const row& each :
       rows_ | std::views::drop(rows_.size() - std::min(rows_.size(), rows_max / 2)))
    if (!listed.contains(each.cid)) missing.push_back(each);
  if (missing.empty()) return;
  std::size_t excess = std::max(closed.size() + missing.size(), rows_max) - rows_max;
  std::erase_if(closed, [&excess](const row& each) {
    const bool gives_way = excess > 0 && is_routine_close(each.reason.view());
    excess -= gives_way ? 1 : 0;
    return gives_way;
  });
  const auto others =
      closed.insert(closed.begin(), missing.begin(), missing.end()) + std::ssize(missing);
  std::ranges::inplace_merge(closed, others, {}, &row::stop_ns);
  closed.erase(closed.begin(), closed.begin() + static_cast<std::ptrdiff_t>(excess));
}

std::vector<abnormal_closes::row> abnormal_closes::slow_consumers(std::int64_t since_ns) const {
  std::vector<row> found;
  for (const row& each : rows_ | std::views::reverse) {
    if (each.stop_ns < since_ns) break;
    if (each.reason.view().starts_with("Slow Consumer")) found.push_back(each);
  }
  return found;
}

}  // namespace wirebird::control
