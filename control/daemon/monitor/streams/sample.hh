#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// The streams and consumers of one server, condensed from its response to a JSZ request.
namespace wirebird::control::streams {

/// Worst first.
enum class condition : std::uint8_t {
  no_quorum,
  full,      ///< a stream refuses new messages
  behind,    ///< a message has waited for a consumer for too long
  degraded,  ///< a replica is missing
  paused,
  ok,
};
inline constexpr std::array<std::string_view, 6> condition_names{"no_quorum", "full",   "behind",
                                                                 "degraded",  "paused", "ok"};

[[nodiscard]] constexpr std::string_view name_of(condition one) noexcept {
  return condition_names[static_cast<std::size_t>(one)];
}

using value_names = std::array<std::string_view, 4>;
inline constexpr value_names stream_values{"messages", "bytes", "last_seq", "replica_lag"};
inline constexpr value_names consumer_values{"pending", "ack_pending", "redelivered", "delivered"};
/// The positions in those lists.
enum class stream_value : std::uint8_t { messages, bytes, last_seq, replica_lag };
enum class consumer_value : std::uint8_t { pending, ack_pending, redelivered, delivered };

struct point {
  [[nodiscard]] std::uint64_t operator[](stream_value which) const noexcept {
    return values[static_cast<std::size_t>(which)];
  }
  [[nodiscard]] std::uint64_t operator[](consumer_value which) const noexcept {
    return values[static_cast<std::size_t>(which)];
  }

  std::int64_t time_ms = 0;
  std::array<std::uint64_t, 4> values{};   ///< as stream_values or consumer_values names them
  std::uint64_t delivered_stream_seq = 0;  ///< of a consumer
};

/// A stream or a consumer.
struct asset {
  std::string account;
  std::string stream;
  std::string consumer;  ///< empty for a stream
  std::string created;
  condition state = condition::ok;
  bool is_leader = true;  ///< only the leader knows all values
  bool is_durable = true;
  double limit_ratio = 0;  ///< of a stream: the larger share of `max_msgs` and of `max_bytes`
  std::int64_t waiting_ms =
      0;                ///< of a consumer on its leader: the age of its oldest waiting message
  std::string details;  ///< a JSON object with its configuration and its replicas
  std::vector<point> history;  ///< oldest first; the last point is the present
};

struct sample {
  std::int64_t time_ms = 0;
  std::string server_name;
  std::string domain;
  bool is_clustered = false;
  bool has_meta_quorum = true;
  std::string meta_leader;
  bool is_partial = false;  ///< there are too many to list the consumers, or even the streams
  std::uint64_t stream_count = 0;  ///< also those that are not listed, like the next
  std::uint64_t consumer_count = 0;
  std::vector<asset> streams;  ///< worst first and then by name, like the next
  std::vector<asset> consumers;
};

/// Streams and consumers together.
inline constexpr std::size_t assets_max = 10'000;

/// The options of a JSZ request that lists the streams.
[[nodiscard]] std::string listing_options(bool with_consumers);

/// `response`: in its envelope. The history continues that of `previous`. Any thread.
[[nodiscard]] sample read_sample(std::string_view response, const sample& previous,
                                 std::int64_t now_ms);

}  // namespace wirebird::control::streams
