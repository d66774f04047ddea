#pragma once

#include "dataplane/mqtt/vocabulary.hh"

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::mqtt {

/// Seals the wills in session records, and shares the keys for that within the cluster. One for
/// each worker.
///
/// A user that may write `$MQTT.sess.>` could otherwise read the wills of others, and make the
/// server publish anywhere. A sealed will is bound to its account and its client ID. The keys
/// travel through the system account, where the servers also announce that they run.
class will_keys final : broker::local_client::listener {
 public:
  struct opened_will {
    std::string text;
    bool is_own;  ///< this server has sealed it
  };

  explicit will_keys(mqtt_service&);

  /// `is_shared`: the other servers may open it. returns: an empty text if the server has no key.
  [[nodiscard]] std::string seal(const mqtt_store&, std::string_view client_id,
                                 std::string_view text, bool is_shared) const;
  /// returns: nothing if the record has no will, its key is unknown, or it has been changed.
  [[nodiscard]] std::optional<opened_will> open(const mqtt_store&, const session_record&) const;
  /// Whether some server is likely to publish such a will after this one has stopped.
  [[nodiscard]] bool outlasts_stop(bool is_shared) const;

  /// Makes this worker the one that speaks for the server.
  void announce_server();
  /// returns: the IDs of the other servers of the cluster that announce themselves now.
  [[nodiscard]] std::set<std::string> peers() const;
  /// Whether one of them has this mqtt_store::origin().
  [[nodiscard]] bool has_peer(const std::string& origin) const;
  /// Sends all shared keys to the cluster. `returned`: servers whose wills may have been published.
  void share(const std::vector<std::string>& returned);

 private:
  struct key {
    std::string id;
    std::array<std::uint8_t, 32> bytes{};
  };

  [[nodiscard]] key key_of(std::string_view text) const;
  [[nodiscard]] std::string cluster_prefix() const;
  void connect();
  void on_connected() override;
  void on_message(std::uint64_t sid, const internal_message&) override;
  void on_disconnected() override;

  mqtt_service& service_;
  worker_services& worker_;
  broker::account_port* system_ = nullptr;
  std::unique_ptr<broker::local_client> client_;  ///< in `system_`; null outside a cluster
  key private_;                                   ///< without an ID if the server has no key
  key shared_;
  std::deque<key> foreign_;  ///< the oldest first
  std::string announced_;    ///< empty unless this worker speaks for the server
};

}  // namespace wirebird::mqtt
