#pragma once

#include "dataplane/mqtt/vocabulary.hh"

namespace wirebird::mqtt {

/// The requests of an MQTT 5 client. A NATS service does not return correlation data, so the server
/// keeps them, and gives each such request a reply subject of its own.
class request_inbox : client_part {
 public:
  struct request {
    std::string response_subject;
    std::string correlation_data;
  };

  explicit request_inbox(mqtt_client&) noexcept;
  ~request_inbox();
  request_inbox(const request_inbox&) = delete;
  request_inbox& operator=(const request_inbox&) = delete;

  /// requires: has_response_topic().
  [[nodiscard]] std::string reply_for(const mqtt::message&);
  /// returns: nothing if the request with this reply subject is forgotten.
  [[nodiscard]] std::optional<request> on_response(std::string_view reply);

 private:
  struct entry;

  broker::reply_holder holder_;
  std::string prefix_;  ///< with the number of a request, it is the reply subject
  std::uint64_t last_number_ = 0;
};

}  // namespace wirebird::mqtt
