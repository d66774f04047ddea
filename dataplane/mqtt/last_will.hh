#pragma once

#include "dataplane/mqtt/departed_login.hh"

namespace wirebird::mqtt {

/// The will of a client. The client may be gone by the time that a fan-out can begin, so its store
/// publishes the will. The session record has a sealed copy, for the case that this process ends.
class last_will : public std::enable_shared_from_this<last_will> {
 public:
  /// Closes the client if the will is invalid.
  [[nodiscard]] static std::shared_ptr<last_will> read(mqtt_client&, const connect_packet&);
  /// returns: the text for the record; an empty one if the client may not publish the will.
  /// requires: a session.
  [[nodiscard]] std::string seal(mqtt_client&);
  /// returns: null unless the record has a will that this server can open.
  /// `is_late`: the device may be back under another client ID, so a retained will yields to a
  /// newer value of its user.
  [[nodiscard]] static std::shared_ptr<last_will> restore(const mqtt_store&, const session_record&,
                                                          bool is_late = false);

  /// Publishes it in a later step, or after its Will Delay Interval. requires: a session.
  void release(mqtt_client&, bool may_delay);
  /// Calls `done` once, perhaps within this call. After a failure, another call repeats only the
  /// writes to JetStream.
  void publish(mqtt_store&, const response_handler& done);
  [[nodiscard]] std::chrono::seconds delay_in(const session_record& of) const noexcept {
    return std::chrono::seconds(of.is_clean ? 0 : std::min(delay_seconds_, of.expiry_seconds));
  }
  [[nodiscard]] bool was_published() const noexcept { return was_published_; }
  /// Whether the other servers of the cluster can open its sealed copy.
  [[nodiscard]] bool is_shared() const noexcept { return is_shared_; }
  /// Whether another server has sealed it.
  [[nodiscard]] bool is_foreign() const noexcept { return is_foreign_; }

  mqtt::message content;

 private:
  /// Tells the retained values of the lost connection from later ones. Times are Unix milliseconds.
  struct lost_connection {
    std::string origin;          ///< of its server
    std::uint64_t began = 0;     ///< applies to the values of other servers
    std::uint64_t ended = 0;     ///< at the latest; applies to those of its own server
    unsigned attempts_left = 3;  ///< of a conditional write
  };

  void on_retained_value(mqtt_store&, const api_response&, const response_handler& done);
  /// `condition`: a header line for the retained copy, or an empty text.
  void write(mqtt_store&, const std::string& condition, const response_handler& done);
  /// Applies the account's mappings once, and checks the login. A refusal is logged, and final.
  [[nodiscard]] bool authorize(mqtt_store&);
  /// Charges the account for a will that waits. returns: false without memory.
  [[nodiscard]] bool reserve_memory(const mqtt_store&, std::size_t more_bytes);

  std::uint32_t delay_seconds_ = 0;
  std::optional<std::uint32_t> expiry_seconds_;
  std::unique_ptr<departed_login> login_;  ///< null unless the will has a delay
  std::unique_ptr<lost_connection> lost_;  ///< null unless the will yields to a newer value
  std::shared_ptr<const auth::user> user_;
  std::function<void(std::string_view subject)> refuse_;
  std::string id_;  ///< the `Nats-Msg-Id` of its stored copy, so that a repetition does no harm
  heap_charge charge_;
  bool is_mapped_ = false;
  bool is_restored_ = false;
  bool is_anonymous_ = false;  ///< it is restored, and its client needed no login
  bool is_shared_ = false;
  bool is_foreign_ = false;
  bool was_published_ = false;
};

}  // namespace wirebird::mqtt
