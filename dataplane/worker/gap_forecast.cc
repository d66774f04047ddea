#include "dataplane/worker/gap_forecast.hh"

#include <algorithm>

namespace wirebird::worker {

void gap_forecast::on_gap(duration gap) noexcept {
  const auto at = static_cast<std::size_t>(std::max(gap, duration::zero()) / slice);
  if (at < slices) ++counts_[at];
  ++news_;
  if (++counted_ < counted_max) return;
  counted_ /= 2;
  for (std::uint16_t& count : counts_) count /= 2;
}

void gap_forecast::learn() noexcept {
  news_ = 0;
  std::uint32_t still_waiting = counted_;
  for (std::size_t i = 0; i < slices; ++i) {
    const std::uint32_t here = counts_[i];
    polled_[i] = here > 0 && here * worth_ >= still_waiting * slice;
    still_waiting -= std::min(here, still_waiting);
  }
}

duration gap_forecast::sleep(duration quiet) noexcept {
  if (news_ >= learns_every) learn();
  for (auto i = static_cast<std::size_t>(quiet / slice); i < slices; ++i)
    if (polled_[i]) return std::max(static_cast<std::int64_t>(i) * slice - quiet, duration::zero());
  return duration::max();
}

}  // namespace wirebird::worker
