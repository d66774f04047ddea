#pragma once

#include "protocol/json_reader.hh"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>
#include <string_view>

/// Reads and writes the text of the JetStream API. A `call` is the subject of a request without
/// `$JS.API.`.
namespace wirebird::engine {

inline constexpr std::string_view api_prefix = "$JS.API.";

/// requires: the subject begins with api_prefix.
[[nodiscard]] inline std::string_view api_call_of(std::string_view subject) noexcept {
  return subject.substr(api_prefix.size());
}

[[nodiscard]] inline std::string api_refusal(std::string_view call, bool is_temporary) {
  return std::string(R"({"type":"io.nats.jetstream.api.v1.)") +
         (call == "INFO" ? "account_info" : "system") +
         R"(_response","error":{"code":503,"err_code":)" +
         (is_temporary ? R"(10008,"description":"JetStream system temporarily unavailable"}})"
                       : R"(10039,"description":"JetStream not enabled for account"}})");
}

[[nodiscard]] inline bool api_call_may_end_interest(std::string_view call) noexcept {
  return call.starts_with("STREAM.DELETE.") || call.starts_with("STREAM.UPDATE.") ||
         call.starts_with("CONSUMER.DELETE.") || call.starts_with("ACCOUNT.PURGE.");
}

[[nodiscard]] inline bool is_consumer_call(std::string_view call) noexcept {
  return call.starts_with("CONSUMER.");
}

[[nodiscard]] inline bool is_consumer_deletion(std::string_view call) noexcept {
  return call.starts_with("CONSUMER.DELETE.");
}

/// The same call updates or moves a consumer that exists.
[[nodiscard]] inline bool api_call_creates_consumer(std::string_view call) noexcept {
  return call.starts_with("CONSUMER.CREATE.") || call.starts_with("CONSUMER.DURABLE.CREATE.");
}

[[nodiscard]] inline bool api_call_deletes_streams(std::string_view call) noexcept {
  return call.starts_with("STREAM.DELETE.") || call.starts_with("ACCOUNT.PURGE.");
}

[[nodiscard]] inline bool api_call_configures_stream(std::string_view call) noexcept {
  return call.starts_with("STREAM.CREATE.") || call.starts_with("STREAM.UPDATE.");
}

[[nodiscard]] inline bool is_stream_update(std::string_view call) noexcept {
  return call.starts_with("STREAM.UPDATE.");
}

/// returns: the name of the stream that the call creates, updates or deletes; otherwise, and for a
/// name that is too long for the engine, an empty text.
[[nodiscard]] inline std::string_view stream_changed_by(std::string_view call) noexcept {
  constexpr std::size_t name_bytes_max = 255;
  if (!api_call_configures_stream(call) && !call.starts_with("STREAM.DELETE.")) return {};
  const std::string_view name = call.substr(call.rfind('.') + 1);
  return name.size() <= name_bytes_max ? name : std::string_view();
}

/// Whether the call is for one of the streams that hold the state of MQTT.
[[nodiscard]] inline bool is_api_call_of_mqtt(std::string_view call) noexcept {
  return call.find(".$MQTT_") != std::string_view::npos;
}

/// `request`: the body of a call that creates a consumer.
[[nodiscard]] inline bool asks_for_push_consumer(std::string_view request) {
  std::string inbox;
  const std::array<protocol::json_member, 1> settings{{{"deliver_subject", &inbox}}};
  const protocol::json_members config{settings};
  const std::array<protocol::json_member, 1> members{{{"config", &config}}};
  return protocol::read_json_object(request, members) && !inbox.empty();
}

/// Whether the response describes a push consumer that has a subscriber, but has delivered nothing.
/// Neither text can occur within a JSON string, or in the metadata, whose values are strings.
[[nodiscard]] inline bool begins_deliveries(std::string_view response) noexcept {
  return response.find(R"("push_bound":true)") != std::string_view::npos &&
         response.find(R"("delivered":{"consumer_seq":0,)") != std::string_view::npos;
}

/// The call may add interest, or its response counts deliveries that have to arrive first.
[[nodiscard]] inline bool api_response_follows_link(std::string_view call) noexcept {
  return call.starts_with("STREAM.CREATE.") || call.starts_with("STREAM.RESTORE.") ||
         is_consumer_call(call);
}

/// `text`: see api_request::text. A request of an account always has the header with that account.
[[nodiscard]] inline std::string_view payload_behind_headers(std::string_view text) noexcept {
  return text.substr(std::min(text.find("\r\n\r\n"), text.size()));
}

/// The error follows the type, which is the first member.
[[nodiscard]] inline bool is_api_error(std::string_view payload) noexcept {
  return payload.substr(std::min(payload.find(','), payload.size())).starts_with(",\"error\":");
}

[[nodiscard]] inline std::string without_push_bound(std::string response) {
  constexpr std::string_view member = R"(,"push_bound":true)";
  if (const std::size_t at = response.rfind(member); at != std::string::npos)
    response.erase(at, member.size());
  return response;
}

}  // namespace wirebird::engine
