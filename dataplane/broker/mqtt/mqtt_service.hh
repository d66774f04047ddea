#pragma once

#include "dataplane/auth/user_mapping.hh"
#include "dataplane/broker/bridge/import_targets.hh"
#include "dataplane/broker/mqtt/mqtt_store.hh"

namespace wirebird::broker {

/// returns: nothing without memory. The result lies in the builder.
[[nodiscard]] std::optional<publication> publication_of(message_builder&, const internal_message&);

/// The MQTT side of one worker: a store for each account that has had an MQTT client here.
class mqtt_service final : public mqtt_context {
 public:
  using mqtt_context::mqtt_context;

  /// The store stays until the broker ends.
  [[nodiscard]] mqtt_store& store_of(account_state&);
  /// Gives the message to the present subscribers. requires: its mapping and permission are dealt
  /// with. `lines`: further headers.
  void publish(client_session& from, const mqtt::message&, std::string_view reply,
               std::string_view lines);
  /// returns: the subject after the account's mappings; empty if they drop the message.
  [[nodiscard]] std::string mapped(const account_state&, std::string_view subject);
  /// After a reload.
  void review(const auth::user_mapping&);
  /// returns: null before the first review().
  [[nodiscard]] const auth::user_mapping* last_reload() const noexcept {
    return last_reload_.get();
  }
  /// Publishes delayed and retained wills, and deletes the consumers of clean sessions, because
  /// this server may never return.
  void prepare_shutdown(instant);

  import_targets imports{state.tenants, state.interest, state.mapper};
  bool is_stopping = false;  ///< it is too late for a new client with a retained will
  // For reuse by the client that is reading.
  std::string subject_buffer;
  std::string body_buffer;

 private:
  void publish_retained_wills(instant input_deadline);
  void delete_clean_consumers();

  std::map<account_id, mqtt_store> stores_;
  std::shared_ptr<const auth::user_mapping> last_reload_;
  message_builder builder_{state.messages};
};

}  // namespace wirebird::broker
