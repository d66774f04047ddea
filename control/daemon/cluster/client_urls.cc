#include "control/daemon/cluster/client_urls.hh"

#include <algorithm>
#include <utility>

namespace wirebird::control {

bool client_urls::add(const std::string& peer, const std::vector<std::string>& urls) {
  const std::vector<std::string> before = all();
  remove(peer);
  std::vector<std::string> kept(urls.begin(), urls.begin() + static_cast<std::ptrdiff_t>(std::min(
                                                                 urls.size(), peer_urls_max)));
  for (const std::string& each : kept) ++uses_[each];
  has_learnt_ = has_learnt_ || !kept.empty();
  of_peers_[peer] = std::move(kept);
  return all() != before;
}

bool client_urls::remove(const std::string& peer) {
  const auto found = of_peers_.find(peer);
  if (found == of_peers_.end()) return false;
  bool has_changed = false;
  for (const std::string& each : found->second) {
    if (--uses_[each] > 0) continue;
    uses_.erase(each);
    has_changed = true;
  }
  of_peers_.erase(found);
  return has_changed;
}

std::vector<std::string> client_urls::all() const {
  std::vector<std::string> urls;
  for (const auto& [url, uses] : uses_) urls.push_back(url);
  return urls;
}

std::vector<std::string> client_urls::behind(std::vector<std::string> own) const {
  if (!has_learnt_) return {};
  for (const auto& [url, uses] : uses_) own.push_back(url);
  return own;
}

}  // namespace wirebird::control
