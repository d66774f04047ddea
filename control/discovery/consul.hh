#pragma once

#include "control/common/http_client.hh"
#include "control/discovery/registry.hh"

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
  /// Throws for every answer but 200.
  http_client::answer call(boost::beast::http::verb, const std::string& target,
                           const std::string& body = {},
                           http_client::milliseconds limit = http_client::usual_limit);
  void add_service();
  /// Asks for `target`, which has a query, once its answer is newer than the last view.
  [[nodiscard]] http_client::answer wait_for_change(const std::string& target);
  /// `health`: an answer of /v1/health/service.
  void add_entries(const std::string& health, std::vector<server_entry>& to) const;

  discovery_settings settings_;
  http_client http_;
  std::string instance_tag_;
  bool is_announced_ = false;
  std::string index_ = "0";  ///< of the last view
};

}  // namespace wirebird::control
