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
  /// A request may get several responses, so it stays until newer requests need its place.
  static constexpr std::size_t requests_max = 1024;
  static constexpr std::size_t bytes_max = 256 * 1024;

  using client_part::client_part;

  /// requires: has_response_topic().
  [[nodiscard]] std::string reply_for(const mqtt::message&);
  /// returns: null if the request with this reply subject is forgotten.
  [[nodiscard]] const request* find(std::string_view reply) const;

 private:
  std::string prefix_;  ///< with the number of a request, it is the reply subject
  std::map<std::uint64_t, request> requests_;
  std::uint64_t last_number_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace wirebird::mqtt
