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
  /// `session`: its successor waits until the will is stored; null for a delayed will.
  void publish(mqtt_store&, mqtt_session* session);
  /// Applies the account's mappings once, and checks the login. A refusal is logged, and final.
  [[nodiscard]] bool authorize(mqtt_store&);
  [[nodiscard]] std::chrono::seconds delay_in(const session_record& of) const noexcept {
    return std::chrono::seconds(std::min(delay_seconds_, of.expiry_seconds));
  }

  /// returns: what adopt() needs beside the subject, the properties and the payload.
  [[nodiscard]] protocol::json_object_writer describe(const mqtt_store&) const;
  /// For a will that another server has authorized. returns: null if this one cannot keep it.
  [[nodiscard]] static std::shared_ptr<last_will> adopt(mqtt_store&, const internal_message&,
                                                        std::string_view description);
  [[nodiscard]] bool is_adopted() const noexcept { return is_adopted_; }

  mqtt::message content;

 private:
  /// Charges the account for a will that waits. returns: false without memory.
  [[nodiscard]] bool reserve_memory(const mqtt_store&, std::size_t more_bytes);

  std::uint32_t delay_seconds_ = 0;
  std::optional<std::uint32_t> expiry_seconds_;
  std::unique_ptr<departed_login> login_;  ///< null unless the will has a delay
  std::shared_ptr<const auth::user> user_;
  std::function<void(std::string_view subject)> refuse_;
  heap_charge charge_;
  bool is_mapped_ = false;
  bool is_adopted_ = false;
};

}  // namespace wirebird::mqtt
