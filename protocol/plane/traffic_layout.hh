#pragma once

#include "protocol/plane/memory_layout.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

/// The rows of the sections `subjects`, `busy_clients` and `history` (memory_layout.hh). Each
/// worker writes its share once a second. Rates are per second, over the window that has just
/// ended.
namespace wirebird::protocol::plane {

/// The front of a subject.
struct subject_text {
  row_text<198> front;
  std::uint8_t is_cut;

  void assign(std::string_view whole) noexcept {
    front.assign(whole);
    is_cut = front.view().size() < whole.size() ? 1 : 0;
  }
};

enum class subject_source : std::uint32_t {
  none,       ///< the row is unused
  clients,    ///< published by clients of this worker
  links,      ///< arrived from other servers
  unmatched,  ///< published by clients of this worker, and no subscription matched
  refused,    ///< clients of this worker had no permission to publish them
};

struct subject_row {
  subject_source source;
  std::uint32_t account_id;
  std::uint64_t cid;   ///< of the latest publisher; 0: another server
  std::uint64_t msgs;  ///< since the subject got this row
  std::uint64_t bytes;
  std::uint64_t msgs_per_second;
  std::uint64_t bytes_per_second;
  std::int64_t last_seen_ns;  ///< of the monotonic clock
  subject_text subject;
  row_text<63> client_name;  ///< of `cid`
};
static_assert(sizeof(subject_row) == 320);

/// A client that is among the busiest of its worker. It may have several rows.
struct busy_client_row {
  std::uint64_t cid;  ///< 0: the row is unused
  traffic_record rates;
  std::uint32_t account_id;
  std::uint32_t port;
  std::array<std::uint8_t, 16> address;  ///< IPv4 in its mapped form
  row_text<159> name;
  row_text<63> user;
  subject_text subject;  ///< of most of its messages; empty if there is none
  float mean_in_msgs;    ///< the rates over about ten windows
  float mean_out_msgs;
};
static_assert(sizeof(busy_client_row) == 496);

/// One window of one worker. Its place in the ring is its end in seconds, modulo the ring's size.
struct history_row {
  std::int64_t begin_ns;  ///< of the monotonic clock
  std::int64_t end_ns;
  traffic_record rates;  ///< of clients
  std::uint64_t unmatched_per_second;
  std::uint64_t clients;  ///< at the end, like the next
  std::uint64_t subscriptions;
  std::uint64_t busy_ns_per_second;
};

/// Rows of each worker.
inline constexpr std::size_t subject_rows = 768;
inline constexpr std::size_t busy_client_rows = 128;
inline constexpr std::size_t history_rows = 3600;

template <typename Row>
inline constexpr std::size_t stride_of = sequence_bytes + sizeof(Row);

}  // namespace wirebird::protocol::plane
