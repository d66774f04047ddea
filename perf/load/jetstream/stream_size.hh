// How large the stream of a run may be, and how many messages then fit into it.
#pragma once

#include "perf/load/jetstream/api_response.hh"
#include "perf/load/options.hh"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>

namespace wirebird::load {

/// The run keeps 17 bytes for each message until it is verified, so this bounds its own memory.
inline constexpr std::uint64_t stream_messages_max = 4'000'000;

struct stream_needs {
  std::uint64_t message_bytes = 0;  ///< what one message counts against max_bytes, at most
  std::uint64_t messages_min = 1;
  std::uint64_t messages_max = stream_messages_max;

  [[nodiscard]] std::uint64_t bytes_min() const { return messages_min * message_bytes; }
};

/// returns: the stream's max_bytes as far as the options decide it. throws: start_error.
[[nodiscard]] std::uint64_t wanted_stream_bytes(const jetstream_options&, const stream_needs&);

/// `account`: the response to $JS.API.INFO. A run takes at most half of what is free, and leaves
/// the rest to the account's own streams. returns: nothing if the account has no limit.
[[nodiscard]] std::optional<std::uint64_t> allowed_stream_bytes(const jetstream_options&,
                                                                const api_response& account);

/// A client cannot read a server's limit. But the server admits a stream only if its max_bytes fits
/// beside those of the other streams, so a larger reservation shows whether there is room to spare.
struct room_check {
  /// What the account stores beyond its reservations. A single server admits a stream regardless.
  std::uint64_t unreserved_bytes = 0;
  /// The account's limit for one stream.
  std::uint64_t reservation_max = std::numeric_limits<std::uint64_t>::max();

  /// returns: a max_bytes whose admission shows that `bytes` are at most half of what is free.
  [[nodiscard]] std::uint64_t reservation_for(std::uint64_t bytes) const {
    return std::min(2 * bytes + unreserved_bytes, reservation_max);
  }
};

[[nodiscard]] room_check room_check_for(const jetstream_options&, const api_response& account);

}  // namespace wirebird::load
