#pragma once

#include "dataplane/broker/api/session_port.hh"
#include "dataplane/mqtt/mqtt.hh"
#include "protocol/mqtt/property_headers.hh"
#include "protocol/mqtt/records.hh"
#include "protocol/mqtt/topics.hh"

#include <list>
#include <set>

namespace wirebird::mqtt {

using namespace protocol::mqtt;
using namespace std::chrono_literals;
using broker::close_reason, broker::continuation, broker::heap_charge, broker::internal_message,
    broker::outgoing_message, broker::worker_services;

class mqtt_client;
class mqtt_service;
class mqtt_session;
class mqtt_store;

using response_handler = std::function<void(const api_response&)>;
inline void ignore_response(const api_response&) noexcept {}

/// Whether the consumer of a subscription delivers a live message too.
enum class stored_copy : std::uint8_t { none, possible, certain };

/// An internal_message that owns its texts.
struct kept_message {
  explicit kept_message(const internal_message& of)
      : subject(of.subject), payload(of.payload), headers(of.headers), reply(of.reply) {}

  [[nodiscard]] internal_message view() const noexcept {
    return {subject, payload, headers, reply};
  }
  /// returns: about its memory in a container.
  [[nodiscard]] std::size_t bytes() const noexcept {
    return 320 + subject.size() + payload.size() + headers.size() + reply.size();
  }

  std::string subject, payload, headers, reply;
};

/// Whether a server has written the header with the QoS. In that of a NATS client, a space follows.
[[nodiscard]] inline bool has_server_header(std::string_view block) noexcept {
  constexpr std::string_view front = "NATS/1.0\r\nNmqtt-Pub:";
  return block.starts_with(front) && !block.substr(front.size()).starts_with(' ');
}

[[nodiscard]] inline bool has_response_topic(const mqtt::message& of) noexcept {
  return of.properties.find(response_header) != std::string::npos;
}

[[nodiscard]] inline std::uint64_t last_number_in(std::string_view subject) noexcept {
  return number_in(subject.substr(subject.rfind('.') + 1));
}

/// returns: letters and digits that no other server or worker chooses.
[[nodiscard]] inline std::string unique_name(worker_services& worker, std::size_t size = 22) {
  return worker.rules.mqtt->short_hash(worker.unique_text(), size);
}

/// The collaborators of a member of mqtt_client.
class client_part {
 public:
  explicit client_part(mqtt_client&) noexcept;

 protected:
  mqtt_client& client_;
  broker::session_port& port_;
  worker_services& worker_;
};

/// The collaborators of an object that belongs to one mqtt_session.
class session_part {
 public:
  explicit session_part(mqtt_session&) noexcept;

 protected:
  mqtt_session& session_;
  mqtt_client* const& client_;  ///< null after the end of the client
  session_record& record_;
  mqtt_store& store_;
  worker_services& worker_;
};

}  // namespace wirebird::mqtt
