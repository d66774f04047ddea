// Which server each client of a JetStream run uses, and which of them are on the leader's node. A
// call from another node crosses a route twice, so the placement is part of a result.
#pragma once

#include "perf/load/figures/report.hh"
#include "perf/load/jetstream/client_connection.hh"

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

namespace wirebird::load {

class client_placement {
 public:
  explicit client_placement(const options& settings) : settings_(settings) {}

  /// `leader`: empty without a cluster. `admin`: a connection to the first server.
  /// throws: start_error if --on-leader cannot be met.
  void find_leader(const std::string& leader, const client_connection& admin);
  /// With --spread, the turns begin at the leader's node, so that the result of a lone client does
  /// not depend on the election.
  [[nodiscard]] const server_address& server_of(std::size_t client) const;
  /// Records where a client has arrived, which a load balancer decides. Any thread may call it.
  void add(const protocol::server_info& node);

  void add_to(report&) const;

 private:
  const options& settings_;
  std::string leader_;
  std::size_t leader_index_ = 0;  ///< among the servers; 0 if none of them is the leader
  std::mutex lock_;
  std::map<std::string, std::uint64_t> clients_;  ///< by the name of their node
};

}  // namespace wirebird::load
