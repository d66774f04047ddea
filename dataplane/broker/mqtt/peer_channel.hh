#pragma once

#include "dataplane/broker/mqtt/internal_client.hh"
#include "protocol/mqtt/envelopes.hh"

namespace wirebird::broker {

/// Passes messages to the stores of one account on any worker or server, and reads the facts that
/// they announce as queue names. It is a client of its own, so that its store can be a receiver.
class peer_channel final : private internal_client {
 public:
  peer_channel(mqtt_context& shared, account_state& in) noexcept : internal_client(shared, in) {}

  /// A listener of the receiving store gets the message with the tag of the envelope.
  void post(mqtt::envelope, const internal_message&);
  /// returns: the queue names that are announced for `prefix` + `subject`.
  [[nodiscard]] std::vector<std::string> announced(const std::string& prefix,
                                                   std::string_view subject) const;
};

}  // namespace wirebird::broker
