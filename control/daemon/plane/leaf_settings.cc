#include "control/daemon/plane/leaf_settings.hh"

#include <map>
#include <string_view>

namespace wirebird::control {

leaf_settings leaf_settings::parse(const std::string& json) {
  auto parsed = protocol::plane::read_settings<leaf_settings>(json);
  std::map<std::string_view, std::size_t> places;
  for (const auto& [key, account] : parsed.remote_accounts) {
    places[key] = parsed.remotes.size();
    parsed.remotes.push_back({key, account});
  }
  remote unknown;  // takes the values of keys without an account
  const auto remote_of = [&](const std::string& key) -> remote& {
    const auto place = places.find(key);
    return place == places.end() ? unknown : parsed.remotes[place->second];
  };
  for (const auto& [key, address] : parsed.remote_urls) remote_of(key).urls.push_back(address);
  for (const auto& [key, subject] : parsed.denied_imports)
    remote_of(key).denied_imports.push_back(subject);
  for (const auto& [key, subject] : parsed.denied_exports)
    remote_of(key).denied_exports.push_back(subject);
  for (const auto& [key, flag] : parsed.remote_flags) {
    if (flag == ordered_flag) remote_of(key).is_ordered = true;
    if (flag == ignores_gossip_flag) remote_of(key).ignores_gossip = true;
  }
  for (const auto& [key, address] : parsed.remote_proxies)
    remote_of(key).proxy = host_port::parse(address);
  return parsed;
}

}  // namespace wirebird::control
