// Reads what services and JetStream send. No function trusts its input. Only a JSON error and an
// encoded entry cause allocations. The functions need no session, so the benchmark can use them.
#pragma once

#include "client/calls/outcome.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::client {

/// The values of JetStream's `err_code` that the library reacts to.
namespace jetstream_error {
inline constexpr int unavailable = 10008;
inline constexpr int no_message = 10037;
inline constexpr int stream_not_found = 10059;
inline constexpr int wrong_sequence = 10071;
inline constexpr int wrong_sequence_in_cluster = 10164;
}  // namespace jetstream_error

/// The status in a header block, or 0.
[[nodiscard]] int status_in(std::string_view headers) noexcept;
/// The first value of a header; its `data()` is null if there is none.
[[nodiscard]] std::string_view header_in(std::string_view headers, std::string_view name) noexcept;
/// The decimal number at the start of the text, or 0.
[[nodiscard]] std::uint64_t number_in(std::string_view text) noexcept;

// These read the message of an outcome that is a success so far. They complete or fail it.

/// Any reply. A status and the error of a service are failures.
void read_reply(outcome&);
/// A reply of JetStream's API, which may also have an error in its JSON.
void read_api_reply(outcome&);
/// The acknowledgement of a stored message.
void read_publish_ack(outcome&);
/// The reply to DIRECT.GET, with a bucket's entry. A deletion is WIREBIRD_NOT_FOUND with a
/// sequence.
void read_direct_entry(outcome&);
/// The same for STREAM.MSG.GET. The outcome's message then points into `decoded`.
void read_encoded_entry(outcome&, std::string& decoded);

/// Whether the headers of a bucket's entry say that the key was deleted, was purged or has expired.
[[nodiscard]] bool is_deletion(std::string_view headers) noexcept;

/// What the reply subject of a consumer's message says.
struct delivery {
  std::string_view stream, consumer;
  std::uint64_t attempts = 0, sequence = 0, consumer_sequence = 0, time_ns = 0, pending = 0;
};
[[nodiscard]] std::optional<delivery> read_delivery(std::string_view reply) noexcept;

}  // namespace wirebird::client
