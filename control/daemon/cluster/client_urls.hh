#pragma once

#include <map>
#include <string>
#include <vector>

namespace wirebird::control {

/// Where clients reach the other servers of the cluster: the lists of all peers, each URL once.
class client_urls {
 public:
  /// returns: whether the union has changed.
  bool add(const std::string& peer, const std::vector<std::string>& urls);
  bool remove(const std::string& peer);
  [[nodiscard]] std::vector<std::string> all() const;
  /// What INFO lists: `own`, then all(). Nothing until any peer has had a URL.
  [[nodiscard]] std::vector<std::string> behind(std::vector<std::string> own) const;

  /// URLs of one peer beyond this many are ignored.
  static constexpr std::size_t peer_urls_max = 64;

 private:
  std::map<std::string, std::vector<std::string>> of_peers_;
  std::map<std::string, std::size_t> uses_;  ///< by URL
  bool has_learnt_ = false;
};

}  // namespace wirebird::control
