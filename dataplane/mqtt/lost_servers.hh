#pragma once

#include "dataplane/mqtt/vocabulary.hh"

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>

namespace wirebird::mqtt {

/// Routes reconnect well within this time, and most devices have found another server.
inline constexpr duration server_loss_time = 10s;

/// Notices the servers whose stored wills are due: an earlier process of this server, and a server
/// of the cluster that has been gone for a while. The search for those wills is made by one of the
/// servers that stay. Only one worker of a server has an active object.
class lost_servers {
 public:
  explicit lost_servers(mqtt_service&);

 private:
  struct absence {
    instant since;
    std::set<std::string> witnesses;  ///< the other servers that were there at that time
  };
  struct account_search;

  void watch();
  /// Whether the store with this ID belongs to a server that runs, or may be about to return.
  [[nodiscard]] bool may_run(std::string_view owner) const;
  /// Calls `visit` once for each account in which MQTT's streams can be reached.
  void search_accounts(std::function<void(mqtt_store&)> visit);

  mqtt_service& service_;
  worker_services& worker_;
  std::set<std::string> present_;          ///< IDs, as in the next two members
  std::map<std::string, absence> absent_;  ///< they do not count as lost yet
  std::deque<std::string> lost_;           ///< the most recent ones
};

}  // namespace wirebird::mqtt
