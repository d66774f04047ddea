#include "control/daemon/system/remote_clients.hh"

#include <algorithm>

namespace wirebird::control {

void remote_clients::set(std::string_view server_id, std::uint32_t account, std::uint32_t clients,
                         clock::time_point now) {
  auto server = servers_.find(server_id);
  if (server == servers_.end()) {
    if (servers_.size() == servers_max) return;
    server = servers_.try_emplace(std::string(server_id)).first;
  }
  if (clients == 0)
    server->second.erase(account);
  else
    server->second.insert_or_assign(account, number{clients, now});
  changed_.insert(account);
}

void remote_clients::forget(std::string_view server_id) {
  const auto server = servers_.find(server_id);
  if (server == servers_.end()) return;
  for (const auto& each : server->second) changed_.insert(each.first);
  servers_.erase(server);
}

void remote_clients::keep_only(std::span<const std::string> server_ids, clock::time_point now) {
  for (auto server = servers_.begin(); server != servers_.end();) {
    const bool is_gone = std::ranges::find(server_ids, server->first) == server_ids.end();
    std::erase_if(server->second, [&](const auto& each) {
      const bool is_stale = is_gone || now - each.second.reported_at > age_max;
      if (is_stale) changed_.insert(each.first);
      return is_stale;
    });
    server = server->second.empty() ? servers_.erase(server) : std::next(server);
  }
}

std::vector<std::string> remote_clients::servers() const {
  std::vector<std::string> ids;
  ids.reserve(servers_.size());
  for (const auto& server : servers_) ids.push_back(server.first);
  return ids;
}

std::uint32_t remote_clients::sum(std::uint32_t account) const noexcept {
  std::uint64_t all = 0;
  for (const auto& server : servers_)
    if (const auto found = server.second.find(account); found != server.second.end())
      all += found->second.clients;
  // Workers add their own clients to it.
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(all, INT32_MAX));
}

}  // namespace wirebird::control
