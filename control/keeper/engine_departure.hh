#pragma once

#include "control/keeper/account_requests.hh"
#include "dataplane/base/time.hh"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace wirebird::agent {

/// Takes a clustered engine out of service while its server is in lame duck mode.
///
/// The engine's own lame duck mode would stop its streams and consumers with one replica. So the
/// keeper surveys the engine repeatedly, and makes it step down wherever it leads. An engine that
/// no stream, consumer or quorum needs may end, which also keeps new consumers away from it.
///
/// Servers that are in lame duck mode themselves count neither as successors nor for a quorum. So
/// if all servers leave together, their engines keep their leaderships and serve until the end.
class engine_departure {
 public:
  [[nodiscard]] instant next_time() const noexcept { return due_; }
  /// Takes one step, which may block for a few seconds. `system_account`: its name in the engine.
  /// returns: whether the engine may end now. No further step follows then.
  [[nodiscard]] bool advance(const engine_access&, const std::string& system_account, instant now);

  /// What the engine's JSZ says about a stream, a consumer or the cluster's metadata.
  struct raft_group {
    std::string account;
    std::string step_down_subject;
    bool is_led_here = false;
    std::set<std::string> current_followers{};
    std::set<std::string> other_servers{};
  };

 private:
  enum class server_state : std::uint8_t { unknown, staying, leaving };

  /// returns: whether the engine may end.
  [[nodiscard]] bool survey(const engine_access&, const std::string& system_account);
  /// returns: whether the engine will be asked to step down.
  bool plan_step_down(const engine_access&, const raft_group&);
  /// Asks the server with this name, at most once in each survey.
  [[nodiscard]] server_state state_of(const engine_access&, const std::string& name);

  instant due_{};
  bool has_announced_ = false;
  std::vector<raft_group> step_downs_;
  std::map<std::string, unsigned> attempts_;    ///< by account and subject
  std::map<std::string, server_state> states_;  ///< by name, in the present survey
};

}  // namespace wirebird::agent
