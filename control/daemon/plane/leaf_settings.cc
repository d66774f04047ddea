#include "control/daemon/plane/leaf_settings.hh"

#include <map>
#include <string_view>

namespace wirebird::control {

leaf_settings leaf_settings::parse(const std::string& json) {
  auto parsed = protocol::plane::read_settings<leaf_settings>(json);
  std::map<std::string_view, std::size_t> places;
  for (std::size_t i = 0; i + 1 < parsed.remote_accounts.size(); i += 2) {
    places[parsed.remote_accounts[i]] = parsed.remotes.size();
    parsed.remotes.push_back({parsed.remote_accounts[i], parsed.remote_accounts[i + 1]});
  }
  const auto share_out = [&](const std::vector<std::string>& pairs, auto list) {
    for (std::size_t i = 0; i + 1 < pairs.size(); i += 2)
      if (const auto place = places.find(pairs[i]); place != places.end())
        (parsed.remotes[place->second].*list).push_back(pairs[i + 1]);
  };
  share_out(parsed.remote_urls, &remote::urls);
  share_out(parsed.denied_imports, &remote::denied_imports);
  share_out(parsed.denied_exports, &remote::denied_exports);
  share_out(parsed.remote_flags, &remote::flags);
  share_out(parsed.remote_proxies, &remote::proxies);
  return parsed;
}

}  // namespace wirebird::control
