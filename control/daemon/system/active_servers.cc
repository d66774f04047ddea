#include "control/daemon/system/active_servers.hh"

namespace wirebird::control {

bool active_servers::on_figures(std::string_view server_id, clock::time_point now) {
  const auto known = heard_.find(server_id);
  if (known != heard_.end()) {
    known->second = now;
    return false;
  }
  if (heard_.size() == servers_max) return false;
  heard_.emplace(server_id, now);
  return true;
}

void active_servers::on_shutdown(std::string_view server_id) {
  const auto known = heard_.find(server_id);
  if (known != heard_.end()) heard_.erase(known);
}

std::size_t active_servers::count(clock::time_point now) {
  std::erase_if(heard_, [now](const auto& one) { return now - one.second > silence_max; });
  return heard_.size();
}

}  // namespace wirebird::control
