#pragma once

#include "protocol/mqtt/jetstream.hh"
#include "protocol/mqtt/packets.hh"

/// The streams, subjects, headers and records in which nats-server keeps the state of MQTT.
namespace wirebird::protocol::mqtt {

struct stream_names {
  std::string_view name;
  std::string_view prefix;  ///< of its subjects

  [[nodiscard]] std::string subject(std::string_view rest) const {
    return std::string(prefix).append(rest);
  }
};

inline constexpr stream_names session_stream{"$MQTT_sess", "$MQTT.sess."};
/// Messages with QoS 1 and 2. Each subscription has a consumer.
inline constexpr stream_names message_stream{"$MQTT_msgs", "$MQTT.msgs."};
/// Messages with QoS 2 between their PUBLISH and their PUBREL.
inline constexpr stream_names unreleased_stream{"$MQTT_qos2in", "$MQTT.qos2.in."};
/// The PUBRELs that the server owes to subscribers.
inline constexpr stream_names pubrel_stream{"$MQTT_out", "$MQTT.out."};
inline constexpr stream_names retained_stream{"$MQTT_rmsgs", "$MQTT.rmsgs."};
/// Each server gets the responses of JetStream below this prefix.
inline constexpr std::string_view reply_root = "$MQTT.JSA.";

/// An application message that owns its texts.
struct message {
  std::string subject{};
  std::string payload{};
  publish_flags flags{};
  std::string user{};        ///< of its publisher
  std::string origin{};      ///< the server that has retained it
  std::string properties{};  ///< header lines, see property_headers.hh
};

/// Builds a header block.
class header_writer {
 public:
  /// Leaves out a value that is empty or would break its line.
  header_writer& add(std::string_view name, std::string_view value);
  header_writer& add_lines(std::string_view lines) {
    if (!lines.empty()) block_.append(lines);
    return *this;
  }
  [[nodiscard]] std::string finish() const { return block_ + "\r\n"; }

 private:
  std::string block_ = "NATS/1.0\r\n";
};

inline constexpr std::string_view publish_header = "Nmqtt-Pub";
/// On a live copy: the account_tag() of each importing account whose stream gets the message.
inline constexpr std::string_view stored_in_header = "Nmqtt-Stored";
inline constexpr std::string_view pubrel_header = "Nmqtt-PubRel";
inline constexpr std::string_view expected_sequence_header = "Nats-Expected-Last-Subject-Sequence";

[[nodiscard]] std::string_view header_value(std::string_view block, std::string_view name) noexcept;
/// returns: the header block that a client's message gets. requires: a valid QoS.
[[nodiscard]] std::string_view publish_headers(std::uint8_t qos) noexcept;
/// The same with the properties of the message and more lines. The result may lie in `buffer`.
[[nodiscard]] std::string_view publish_headers(const message&, std::string& buffer,
                                               std::string_view lines = {});
/// returns: the header block for message_stream, with a `Nats-Msg-Id` unless `id` is empty.
[[nodiscard]] std::string stored_headers(const message&, std::string_view id);
/// returns: 0 also for a message that no MQTT client has published.
[[nodiscard]] std::uint8_t qos_in(std::string_view header_block) noexcept;
/// returns: a hash that is the same on all servers, and does not show the name to subscribers.
[[nodiscard]] std::string account_tag(std::string_view account_name);

/// returns: the tokens that stand for a client ID in unreleased_stream. An ID that needs escaping
/// gets a second token, so that it differs from every plain ID.
[[nodiscard]] std::string subject_of_client_id(std::string_view);
/// `unmapped`: the subject that the client has used.
[[nodiscard]] std::string unreleased_headers(const message&, std::string_view unmapped);
[[nodiscard]] std::optional<message> read_unreleased(const stream_message&);

/// An empty payload marks the deletion of the retained message.
[[nodiscard]] header_writer retained_headers(const message&);
/// Also reads the JSON of nats-server 2.9.
[[nodiscard]] std::optional<message> read_retained(const stream_message&);

struct consumer_record {
  std::string name{};
  std::string deliver_subject{};
  std::uint64_t max_ack_pending = 0;
  bool is_volatile = false;  ///< it may expire, or end with its server
  std::string json{};        ///< its whole configuration
};

struct session_record {
  std::string client_id{};
  bool is_clean = false;
  std::map<std::string, std::uint8_t> filters{};       ///< the QoS of each subject
  std::map<std::string, consumer_record> consumers{};  ///< by sid
  std::string origin{};                                ///< the server that has written the record
  // Wirebird's additions, which nats-server discards.
  std::string ledger{};
  std::string owner{};    ///< the token behind reply_root at which the writer listens
  bool is_local = false;  ///< the writer is a server of the JetStream that stores the record
  std::map<std::string, filter_options> options{};  ///< of the filters that have any
  /// By sid: a subscription that was lowered to QoS 0 keeps its consumer up to this sequence.
  std::map<std::string, std::uint64_t> backlog_ends{};
  std::uint32_t expiry_seconds = never_expires;
  std::uint64_t ended_at = 0;  ///< in Unix milliseconds; 0 while connected, or if no timer needs it
  std::string will{};          ///< sealed; empty once it is published or discarded

  [[nodiscard]] bool may_expire() const noexcept {
    return !is_clean && expiry_seconds != never_expires;
  }
  /// returns: Unix milliseconds, or 0.
  [[nodiscard]] std::uint64_t expiry() const noexcept {
    return may_expire() && ended_at != 0 ? ended_at + std::uint64_t{expiry_seconds} * 1000 : 0;
  }
};

/// The key of the consumer of pubrel_stream in session_record::consumers. No sid is empty.
inline constexpr const char* pubrel_sid = "";

[[nodiscard]] std::optional<consumer_record> read_consumer(std::string_view json);
/// Leaves out filters and consumers that are invalid.
[[nodiscard]] std::optional<session_record> read_session(std::string_view json);
[[nodiscard]] std::string session_json(const session_record&, std::string_view origin);

/// A stored delivery has both the subject and an acknowledgement subject in its control line.
inline constexpr std::size_t subject_bytes_max = 30 * 1024;

}  // namespace wirebird::protocol::mqtt
