#pragma once

#include "control/common/http_client.hh"
#include "control/registry/registry.hh"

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
};

/// The monitoring pages of one server name the others of its cluster. Ports and the use of HTTPS
/// are taken to be the same everywhere. When that server is gone, the next one is asked.
class monitored_tier final : public tier {
 public:
  struct wishes {
    bool only_healthy;                            ///< no servers in lame duck mode
    enum { never, if_listed, always } instances;  ///< `always` fails without a catalogue
  };

  /// `servers`: their monitoring ports; one that runs is enough.
  explicit monitored_tier(std::vector<control::http_endpoint> servers, tls_files tls,
                          wishes wanted = {})
      : known_(std::move(servers)), tls_(std::move(tls)), wanted_(wanted) {}
  [[nodiscard]] std::vector<control::server_entry> look() override;
  /// The server that gave the last answer. Without `only_healthy`, it was listed first.
  [[nodiscard]] const control::http_endpoint& last_asked() const { return known_.front(); }

 private:
  [[nodiscard]] std::vector<control::server_entry> ask(const control::http_endpoint&) const;

  std::vector<control::http_endpoint> known_;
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
