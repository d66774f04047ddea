#pragma once

#include "protocol/json_writer.hh"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The requests and responses of the JetStream API that MQTT needs.
namespace wirebird::protocol::mqtt {

/// The members of a JSON object with the text of their values, so that unknown ones can be kept.
using raw_members = std::map<std::string, std::string_view, std::less<>>;
/// returns: no member if the text is no valid object.
[[nodiscard]] raw_members split_object(std::string_view json);
/// returns: the elements, or nothing if it is no array. requires: a value from split_object().
[[nodiscard]] std::vector<std::string_view> split_array(std::string_view json);
/// returns: the object that split_object() would split into these members.
[[nodiscard]] std::string join_object(const raw_members&);
inline void add_members(json_object_writer&) noexcept {}
void add_members(json_object_writer& out, std::string_view key, const auto& value,
                 const auto&... rest) {
  out.add(key, value);
  add_members(out, rest...);
}
/// returns: the JSON object with these keys and values, which alternate.
[[nodiscard]] std::string object_of(const auto&... members) {
  json_object_writer out;
  add_members(out, members...);
  return std::move(out).finish();
}
/// returns: 0 unless the text begins with a number.
[[nodiscard]] std::uint64_t number_in(std::string_view text, int base = 10) noexcept;
/// returns: the member `inner` of the object `outer`; 0 if either is missing.
[[nodiscard]] std::uint64_t number_at(std::string_view json, const char* outer, const char* inner);

/// JetStream's `err_code`; other values occur too. Those below 10000 are Wirebird's own.
enum class api_error : std::uint64_t {
  none = 0,
  no_responders,
  timeout,
  other,
  unavailable = 10008,
  consumer_not_found = 10014,
  too_many_consumers = 10026,
  message_not_found = 10037,
  stream_exists = 10058,
  stream_not_found = 10059,
  wrong_sequence = 10071,
  store_failed = 10077,
  sequence_in_flight = 10164,
};

/// The message in a response to STREAM.MSG.GET.
struct stream_message {
  std::uint64_t sequence = 0;
  std::string subject{};
  std::string headers{};
  std::string payload{};
  std::string time{};
};

struct api_response {
  api_error error = api_error::none;
  std::string description{};
  std::uint64_t sequence = 0;  ///< this and the next two acknowledge a publish
  std::string domain{};
  bool is_duplicate = false;
  stream_message message{};
  std::string_view json{};

  [[nodiscard]] bool failed() const noexcept { return error != api_error::none; }
  /// The subject has another last message than the publisher expected.
  [[nodiscard]] bool is_conflict() const noexcept {
    return error == api_error::wrong_sequence || error == api_error::sequence_in_flight;
  }
  [[nodiscard]] bool is_outage() const noexcept {
    return error == api_error::no_responders || error == api_error::timeout ||
           error == api_error::unavailable;
  }
};

[[nodiscard]] api_response read_response(std::string_view header_block, std::string_view json);

/// returns: the stream's last sequence if a write has failed for expecting another one; otherwise
/// 0.
[[nodiscard]] std::uint64_t last_sequence_in(const api_response&) noexcept;

/// From the response to CONSUMER.INFO.
struct consumer_state {
  std::uint64_t undelivered = 0;
  std::uint64_t unacknowledged = 0;
  std::uint64_t delivered = 0;  ///< this and the next are sequences of the stream
  std::uint64_t ack_floor = 0;
  std::uint64_t deliveries = 0;  ///< the consumer's own number of its last delivery
  std::string filter{};
  bool has_subscriber = false;

  /// Whether a message up to this sequence of the stream may still lack its acknowledgement.
  [[nodiscard]] bool has_backlog(std::uint64_t last) const noexcept {
    return undelivered + unacknowledged > 0 && ack_floor < last;
  }
};

[[nodiscard]] consumer_state read_consumer_state(std::string_view json);

/// Sent to the reply subject of a consumer's message, this starts its `ack_wait` again.
inline constexpr std::string_view progress_report = "+WPI";

/// What the reply subject of a consumer's message says.
struct delivery_info {
  std::uint64_t deliveries = 0;
  std::uint64_t sequence = 0;  ///< in the stream
  std::uint64_t time = 0;      ///< when the stream stored it
  std::uint64_t delivery = 0;  ///< the consumer counts all its deliveries, also repeated ones
  std::uint64_t undelivered = 0;
};

[[nodiscard]] std::optional<delivery_info> read_ack_subject(std::string_view) noexcept;

}  // namespace wirebird::protocol::mqtt
