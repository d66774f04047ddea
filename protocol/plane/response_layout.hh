#pragma once

#include "protocol/plane/histogram.hh"
#include "protocol/plane/traffic_layout.hh"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

/// The rows of the section `responses` (memory_layout.hh): how the subscriptions of a worker's
/// clients answer requests. Each worker writes its share once a second.
namespace wirebird::protocol::plane {

/// A bucket of response times joins two of histogram.hh. The first one ends at about 1 us.
inline constexpr std::size_t omitted_response_buckets = histogram_bucket(1024) / 2;
inline constexpr std::size_t response_buckets = histogram_buckets / 2 - omitted_response_buckets;

[[nodiscard]] constexpr std::size_t response_bucket(std::uint64_t ns) noexcept {
  return std::max(histogram_bucket(ns) / 2, omitted_response_buckets) - omitted_response_buckets;
}
/// returns: the middle of the bucket, which is within 6 % of its times.
[[nodiscard]] constexpr std::uint64_t response_ns(std::size_t bucket) noexcept {
  return histogram_ns(2 * (bucket + omitted_response_buckets));
}

/// The requests of one period. A sample counts for all the requests that it stands for.
struct response_counts {
  std::uint64_t requests;
  std::uint64_t unanswered;
  std::uint64_t samples;  ///< the answers that were timed
  std::array<std::uint32_t, response_buckets> answered;

  response_counts& operator+=(const response_counts& more) noexcept {
    requests += more.requests;
    unanswered += more.unanswered;
    samples += more.samples;
    for (std::size_t i = 0; i < response_buckets; ++i) answered[i] += more.answered[i];
    return *this;
  }
};

/// One subscription of a client.
struct response_row {
  std::uint64_t cid;  ///< 0: the row is unused
  std::uint32_t account_id;
  std::uint16_t port;
  std::uint16_t has_answered;            ///< 0 or 1
  std::array<std::uint8_t, 16> address;  ///< IPv4 in its mapped form
  std::uint64_t requests;                ///< since the subscription got this row, like the next
  std::uint64_t unanswered;
  std::uint64_t unanswered_in_a_row;  ///< since the last answer
  std::uint64_t waiting_ns;           ///< for so long a request has waited and none was answered
  std::uint64_t period_ns;            ///< of `recent`
  response_counts recent;
  row_text<159> name;
  row_text<63> queue;
  subject_text subject;
};
static_assert(sizeof(response_row) == 1352);

/// Rows of each worker.
inline constexpr std::size_t response_rows = 1024;

}  // namespace wirebird::protocol::plane
