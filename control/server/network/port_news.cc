#include "control/server/network/port_news.hh"

#include <algorithm>
#include <numeric>
#include <string_view>
#include <utility>

namespace wirebird::agent {

void port_reading::on_counter(const char*, const char* name, const counter& count) {
  if (std::string_view(name) == "hash_mismatches") hash_mismatches += count.value();
  const auto found = std::ranges::find(losses, std::string_view(name));
  if (found != losses.end())
    lost[static_cast<std::size_t>(found - losses.begin())] += count.value();
}

bool port_news::topic::is_due(std::uint64_t count, instant now) noexcept {
  if (count <= told || now < next_at) return false;
  told = count;
  next_at = now + interval;
  return true;
}

std::vector<std::string> port_news::tell(const port_reading& seen, instant now) {
  std::vector<std::string> lines;
  const auto lost = std::accumulate(seen.lost.begin(), seen.lost.end(), std::uint64_t{0});
  if (losses_.is_due(lost, now)) lines.push_back(text_of_losses(seen));
  if (conflicts_.is_due(seen.conflicts, now))
    lines.push_back(device_ + ": another host, " + to_string(seen.claimant) +
                    ", claims our address " + to_string(seen.claimed) +
                    ": clients may reach it instead of us");
  // A virtual link on this machine leaves TCP's checksum to a network card that does not exist, so
  // the checksum is never computed.
  if (seen.partial_checksums > 0 && !std::exchange(checksums_told_, true))
    lines.push_back(device_ +
                    ": a peer on this machine leaves TCP checksums to its network card and has "
                    "none, so its segments are dropped: ethtool -K PEER tx off on its interface, "
                    "or --trust-rx-checksum here");
  if (seen.hash_mismatches > 0 && !std::exchange(hashes_reported_, true))
    lines.push_back(device_ +
                    " computes other RSS hashes than its driver reports, so most frames are copied "
                    "between workers");
  if (seen.without_route > 0 && !std::exchange(no_route_reported_, true))
    lines.push_back(device_ + " drops packets for other networks, because " + no_route_cause_);
  return lines;
}

/// For example `wb0 lost 12 frames: 10 missed, 2 steered_dropped`, counted since the last such
/// line.
std::string port_news::text_of_losses(const port_reading& seen) {
  std::uint64_t all = 0;
  std::string reasons;
  for (std::size_t i = 0; i < seen.lost.size(); ++i) {
    const std::uint64_t more = seen.lost[i] - std::exchange(lost_before_[i], seen.lost[i]);
    if (more == 0) continue;
    all += more;
    reasons += (reasons.empty() ? "" : ", ") + std::to_string(more) + " " + port_reading::losses[i];
  }
  return device_ + " lost " + std::to_string(all) + (all == 1 ? " frame: " : " frames: ") + reasons;
}

}  // namespace wirebird::agent
