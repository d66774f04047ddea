#pragma once

#include "control/commands/balancer/node_addresses.hh"
#include "control/common/http_client.hh"
#include "control/registry/registry.hh"

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace wirebird::commands {

/// Where the servers of a tier are asked for.
class tier {
 public:
  virtual ~tier() = default;
  /// All servers that run now, and the instances of HTTP services if those are wanted. May wait for
  /// a change, up to registry::wait_max, from the second call on. Throws if there is no answer,
  /// which says nothing about the servers.
  [[nodiscard]] virtual std::vector<control::server_entry> look() = 0;
  /// Sentences on the servers of the last look() whose addresses are doubtful.
  [[nodiscard]] virtual std::vector<std::string> warnings() const { return {}; }
};

/// The monitoring pages of one server name the others of its cluster. The login and the use of
/// HTTPS are taken to be the same everywhere. When that server is gone, the next one is asked.
class monitored_tier final : public tier {
 public:
  struct wishes {
    bool is_for_balancer;  ///< no servers in lame duck mode, and client addresses are verified
    enum { never, if_listed, always } instances;  ///< `always` fails without a catalogue
  };

  /// `servers`: their monitoring ports; one that runs is enough.
  explicit monitored_tier(std::vector<control::http_endpoint> servers, tls_files tls,
                          wishes wanted = {})
      : known_(std::move(servers)), tls_(std::move(tls)), wanted_(wanted) {}
  [[nodiscard]] std::vector<control::server_entry> look() override;
  [[nodiscard]] std::vector<std::string> warnings() const override;
  /// The server that gave the last answer. Without `is_for_balancer`, it was listed first.
  [[nodiscard]] const control::http_endpoint& last_asked() const { return known_.front(); }

 private:
  struct located_node {
    node_addresses addresses;
    std::chrono::steady_clock::time_point found_at;
  };

  [[nodiscard]] std::vector<control::server_entry> ask(const control::http_endpoint&);
  /// Makes `located_` hold exactly these nodes.
  void locate(const address_search&, const std::vector<node_report>&);

  std::vector<control::http_endpoint> known_;
  std::map<std::string, located_node> located_;  ///< by server ID
  tls_files tls_;
  wishes wanted_;
  bool has_looked_ = false;
};

/// What servers have announced in a registry.
class registered_tier final : public tier {
 public:
  explicit registered_tier(std::unique_ptr<control::registry> in) : in_(std::move(in)) {}
  [[nodiscard]] std::vector<control::server_entry> look() override { return in_->next_view(); }

 private:
  std::unique_ptr<control::registry> in_;
};

}  // namespace wirebird::commands
