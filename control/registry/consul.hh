#pragma once

#include "control/common/http_client.hh"
#include "control/registry/registry.hh"

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::control {

/// A Consul agent. Each server is an instance of the service with a TTL check, so that Consul's own
/// users find it, too. An HTTP service has its own name there, and the tag `wirebird-SERVICE`.
class consul final : public registry {
 public:
  explicit consul(const discovery_settings&);

  [[nodiscard]] std::string name() const override { return "consul"; }
  void announce() override;
  void withdraw() override;
  [[nodiscard]] std::vector<server_entry> next_view() override;

 private:
  /// Reads the token for the requests that follow.
  void read_token();
  /// Asks any agent that works. Throws for every status but 200.
  [[nodiscard]] http_client::answer get(const std::string& target,
                                        http_client::milliseconds limit = http_client::usual_limit);
  /// Asks the agent that holds our registration.
  [[nodiscard]] http_client::answer put(const std::string& target, const std::string& body = {});
  void add_service();
  /// Asks for `target`, which has a query, once its answer is newer than the last view.
  [[nodiscard]] http_client::answer wait_for_change(const std::string& target);
  /// `health`: an answer of /v1/health/service.
  void add_entries(const std::string& health, std::vector<server_entry>& to) const;
  /// Consul hides what a token may not read. Throws if that is why `health` lists no server.
  void require_read_access(const http_client::answer& health);
  /// `health`: as for add_entries().
  [[nodiscard]] std::vector<server_entry> servers_in(const http_client::answer& health);
  /// `checks`: an answer of /v1/health/state.
  [[nodiscard]] std::vector<server_entry> view_with_instances(const std::string& checks);

  discovery_settings settings_;
  http_client http_;
  std::string instance_tag_;
  std::optional<std::size_t> agent_;  ///< index of the one at which we have registered
  std::string index_ = "0";           ///< of the last view
  /// The last view with instances, which is reused while the checks stay the same.
  struct {
    std::string checks;
    std::vector<server_entry> entries;
    std::chrono::steady_clock::time_point expires;
  } cached_{};
};

}  // namespace wirebird::control
