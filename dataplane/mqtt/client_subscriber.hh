#pragma once

#include "dataplane/mqtt/vocabulary.hh"

#include <unordered_set>

namespace wirebird::mqtt {

/// The subscriptions of one client: their permissions, the encoding of their messages, and the
/// order of retained and live messages. Functions that send may close the client.
class client_subscriber : client_part {
 public:
  using client_part::client_part;

  /// The messages of the subscription are withheld until send_withheld(). Permissions or limits may
  /// refuse it.
  [[nodiscard]] reason_code subscribe(std::string_view subject, const std::string& sid,
                                      std::uint8_t qos);
  void set_qos(std::string_view sid, std::uint8_t qos) noexcept {
    port_.set_hook(sid, broker::delivery_hook::offer, qos > 0 || is_shared(sid));
  }
  /// returns: SUBACK or UNSUBACK; an empty text if it is too large, and then the client closes
  /// soon.
  [[nodiscard]] std::string filter_answer(packet_type, const filter_packet&);

  /// Whether its permissions would admit that call of subscribe(). A refusal is not logged.
  [[nodiscard]] bool may_subscribe(std::string_view subject, const std::string& sid,
                                   std::uint8_t qos) const;
  /// Whether its permissions admit subscriptions with QoS 1 and 2.
  [[nodiscard]] bool may_use_consumers() const noexcept;
  /// For a stored message, which has not passed the checks of the fan-out.
  [[nodiscard]] bool may_receive(std::string_view sid, std::string_view subject) const {
    return !is_hidden_from(sid, subject) && is_valid_text(subject) &&
           port_.may_receive(sid, subject);
  }
  /// returns: the subjects that its permissions deny to this queue group.
  [[nodiscard]] std::vector<std::string> denied_subjects(std::string_view queue) const;
  /// returns: the subscriptions, but no shared ones, through which it receives this subject.
  [[nodiscard]] std::vector<std::string> sids_for(std::string_view subject) const;

  [[nodiscard]] bool has_got_request() const noexcept { return has_got_request_; }
  /// As client_dialect::encoding_of() and encode().
  [[nodiscard]] std::optional<std::uint64_t> encoding_of(std::string_view sid) const;
  void encode(const outgoing_message&, std::string& packets);
  /// returns: a PUBLISH; an empty text if No Local or the Maximum Packet Size excludes the message.
  [[nodiscard]] std::string packet_for(const outgoing_message&, publish_flags, std::uint16_t id);
  /// A Sparkplug B death gets the present time. The result may lie in `buffer`.
  [[nodiscard]] internal_message stamped(internal_message, std::string& buffer) const;
  void send_message(std::string_view packet, std::size_t payload_bytes);
  /// Sends a message with QoS 0 that has left the fan-out, in order with the retained messages.
  void send_live(std::string_view sid, const internal_message&);

  /// As client_dialect::withhold().
  [[nodiscard]] bool withhold(std::string_view sid, std::string_view subject,
                              std::string_view packets);
  void send_withheld();
  /// The live messages of the subscription bypass withhold(), unless they are being withheld.
  void settle(std::string_view sid) noexcept;
  /// The same for all subscriptions, after encoding_of() has changed for them.
  void settle_all();
  /// Whether a live message has overtaken the retained message of this subject.
  [[nodiscard]] bool has_newer_message(std::string_view subject) const;

 private:
  /// The live messages of subscriptions whose retained messages are being loaded. If too many have
  /// to wait, they go first, and replace the retained messages of their topics.
  struct withheld_messages {
    std::set<std::string, std::less<>> sids;
    std::string packets;
    std::unordered_set<std::size_t> sent_topics;  ///< hashes; empty until messages have gone first
  };

  /// Whether its messages depend on properties or on the options of their filter.
  [[nodiscard]] bool has_options() const noexcept;
  void append_packet(std::string& out, const outgoing_message&, message_properties, publish_flags,
                     std::uint16_t id);
  [[nodiscard]] std::string_view response_subject_of(std::string_view reply,
                                                     const message_properties&) const;
  void close_as_slow(std::string_view why);

  std::unique_ptr<withheld_messages> withheld_;  ///< null unless it is subscribing
  std::size_t bytes_in_shortage_ = 0;  ///< of stored messages, since it has waited for memory
  bool has_got_request_ = false;
};

}  // namespace wirebird::mqtt
