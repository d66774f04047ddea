#include "control/daemon/system/active_servers.hh"

namespace wirebird::control {

bool active_servers::on_figures(std::string_view server_id, clock::time_point now, role as) {
  const auto known = heard_.find(server_id);
  if (known != heard_.end()) {
    known->second = {now, as};
    return false;
  }
  if (heard_.size() == servers_max) return false;
  heard_.emplace(server_id, server{now, as});
  return true;
}

void active_servers::on_shutdown(std::string_view server_id) {
  const auto known = heard_.find(server_id);
  if (known != heard_.end()) heard_.erase(known);
}

std::size_t active_servers::count(clock::time_point now) {
  std::erase_if(heard_, [now](const auto& one) { return now - one.second.heard_at > silence_max; });
  return heard_.size();
}

std::size_t active_servers::nodes_if_any_lacks_storage() const noexcept {
  std::size_t nodes = 0;
  bool any_lacks_storage = false;
  for (const auto& [id, each] : heard_) {
    if (!each.as.is_broker) ++nodes;
    any_lacks_storage = any_lacks_storage || each.as.lacks_storage;
  }
  return any_lacks_storage ? nodes : 0;
}

bool active_servers::is_storing_nats_server(std::string_view server_id) const noexcept {
  const auto known = heard_.find(server_id);
  if (known == heard_.end()) return false;
  const role& as = known->second.as;
  return !as.is_broker && !as.is_node && !as.lacks_storage;
}

}  // namespace wirebird::control
