#pragma once

#include "dataplane/mqtt/departed_login.hh"

namespace wirebird::mqtt {

/// The will of a client. The client may be gone by the time that a fan-out can begin, so its store
/// publishes the will.
class last_will : public std::enable_shared_from_this<last_will> {
 public:
  /// Closes the client if the will is invalid.
  [[nodiscard]] static std::shared_ptr<last_will> read(mqtt_client&, const connect_packet&);
  /// Publishes it in a later step, or after its Will Delay Interval. requires: a session.
  void release(mqtt_client&, bool may_delay);

  mqtt::message content;  ///< before any mapping

 private:
  /// `session`: its successor waits until the will is stored; null for a delayed will.
  void publish(mqtt_store&, mqtt_session* session);

  std::uint32_t delay_seconds_ = 0;
  std::optional<std::uint32_t> expiry_seconds_;
  std::unique_ptr<departed_login> login_;  ///< null unless the will has a delay
  std::shared_ptr<const auth::user> user_;
  std::function<void(std::string_view subject)> refuse_;
  heap_charge charge_;
};

}  // namespace wirebird::mqtt
