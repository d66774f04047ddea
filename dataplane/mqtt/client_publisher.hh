#pragma once

#include "dataplane/mqtt/request_inbox.hh"

#include <memory>
#include <optional>
#include <vector>

namespace wirebird::mqtt {

inline constexpr std::uint16_t topic_aliases_max = 64;

/// returns: the bytes that count against `max_payload`.
[[nodiscard]] inline std::size_t live_size(const mqtt::message& of) noexcept {
  return publish_headers(0).size() + of.properties.size() + of.payload.size();
}

/// The messages of one client. Present subscribers get them from the fan-out. Those with QoS 1 or 2
/// are also stored, for the consumers of subscriptions with QoS 1 or 2.
class client_publisher : client_part {
 public:
  using client_part::client_part;

  /// Takes the PUBLISH at the front of the input, and perhaps more like it.
  void on_publish(const fixed_header&, std::string_view& input);
  /// Consecutive PUBRELs with different identifiers. Their messages are stored in this order. On a
  /// server without links, they share their waits for the disk. Opens the gate at the end.
  void release(const std::vector<std::uint16_t>& ids);
  [[nodiscard]] request_inbox& inbox() { return version_5().inbox; }

  // For the will too. Functions that read return false if they have closed the client.
  [[nodiscard]] bool read_topic(std::string_view topic, std::string& subject);
  [[nodiscard]] bool read_lines(const property_set&, std::string& lines);
  /// returns: the header line for No Local, if the client needs it.
  [[nodiscard]] std::string publisher_line() const;
  [[nodiscard]] bool permits_response_topic(const mqtt::message&);
  /// Adds the header for Retain As Published, unless the message would exceed `max_payload`.
  void note_retain(mqtt::message&) const;

 private:
  struct version_5_state {
    explicit version_5_state(mqtt_client& client) noexcept : inbox(client) {}

    request_inbox inbox;
    std::map<std::uint16_t, std::string> aliases{};  ///< subjects
    /// The packet identifiers of responses with QoS 2, until PUBREL. The permission of
    /// `allow_responses` ends with the connection, so these messages are published at once.
    std::set<std::uint16_t> permitted_responses{};
  };

  /// Messages with QoS 2 that wait for their PUBREL, which then needs no load from `$MQTT_qos2in`.
  struct held_messages {
    /// By packet identifier, with the end of their use. The sequence is 0 until it is stored. A
    /// message that is not to be stored has no end.
    std::map<std::uint16_t, std::pair<stream_message, instant>> messages;
    heap_charge charge;
  };
  struct release_batch;
  /// One PUBREL of a batch.
  struct open_release {
    std::shared_ptr<release_batch> batch;
    std::size_t index = 0;
  };

  [[nodiscard]] version_5_state& version_5();
  [[nodiscard]] bool read_version_5(const publish_packet&, std::string& subject,
                                    std::string& lines);
  void publish_one(const publish_packet&, const std::string& subject, std::string lines);
  /// The message exceeds a limit when its properties have become headers.
  void refuse_size(const publish_packet&, std::size_t bytes, std::size_t limit);
  void queue_answer(const publish_packet&, reason_code);
  void retain_unacknowledged(const mqtt::message&);
  /// `id`: the packet identifier.
  [[nodiscard]] bool may_publish(const mqtt::message&, std::uint16_t id);
  [[nodiscard]] bool is_permitted_response(const mqtt::message&, std::uint16_t id);
  /// returns: an empty text unless the message is a request.
  [[nodiscard]] std::string reply_for(const mqtt::message&);

  /// Keeps a message with QoS 2 until its PUBREL.
  void keep_unreleased(std::uint16_t id, std::string headers, const std::string& payload);
  /// Keeps it in memory if there is room, and then adds a header to it. returns: whether it has.
  [[nodiscard]] bool hold(std::uint16_t id, std::string& headers, const std::string& payload,
                          instant until);
  [[nodiscard]] std::optional<stream_message> take_held(std::uint16_t id);
  void advance(const std::shared_ptr<release_batch>&);
  void load_released(const open_release&);
  void on_released_loaded(const open_release&, const stream_message&);
  /// returns: false if the copy has to wait for an answer to an earlier one.
  [[nodiscard]] bool copy_released(const open_release&);
  static void publish_released(mqtt_session&, const open_release&, const api_response& copied);
  /// returns: the last step, which must be called once. It deletes the message unless it gets a
  /// failure. `is_published`: live subscribers have the message.
  [[nodiscard]] static response_handler remover_of(mqtt_session&, const open_release&,
                                                   bool is_published);
  /// `answer`: nothing if the client gets no PUBCOMP.
  void complete_release(const open_release&, std::optional<reason_code> answer);

  std::unique_ptr<version_5_state> v5_;  ///< null until it is needed
  std::unique_ptr<held_messages> held_;  ///< null rather than empty
  /// The device will repeat a PUBREL on its next connection, so later ones must not overtake it.
  bool has_failed_release_ = false;
};

}  // namespace wirebird::mqtt
