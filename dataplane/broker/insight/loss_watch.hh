#pragma once

#include "dataplane/stream/connection.hh"
#include "protocol/plane/network_layout.hh"

#include <array>
#include <cstddef>
#include <cstdint>

namespace wirebird::broker {

/// What a client's session keeps for the loss_watch.
struct loss_mark {
  std::uint16_t affected = 0;  ///< the low bits of the sum of both directions, as last read
  bool is_watched = false;
};

/// Finds the clients of one worker whose connections keep losing packets.
///
/// In each window of the traffic insight, it reads the totals of about a thousand clients that had
/// traffic, because a reading is a system call on kernel sockets. A client with a new loss gets one
/// of a fixed number of entries, and is then read in every window. It is reported only if its loss
/// is both frequent and lasting: a single lost packet can put a whole flight behind a gap, and a
/// short burst of loss is how TCP finds the capacity of a path.
class loss_watch {
 public:
  using row = protocol::plane::lossy_client_row;
  static constexpr std::size_t places = protocol::plane::lossy_client_rows;

  /// Call it once in a window for each client with traffic. returns: whether to call on_reading().
  [[nodiscard]] bool wants_reading(std::uint64_t client, const loss_mark&) noexcept;
  /// returns: the row of a new entry, in which the caller describes the client; else null.
  [[nodiscard]] row* on_reading(std::uint64_t client, loss_mark&,
                                const stream::path_facts&) noexcept;
  void end_window() noexcept;
  /// returns: the client in this place if it is to be reported, else null.
  [[nodiscard]] const row* lossy_at(std::size_t place) const noexcept;
  /// In the current window.
  [[nodiscard]] std::uint32_t readings() const noexcept { return readings_; }

 private:
  struct direction {
    void add(const stream::loss_totals& now) noexcept;
    /// returns: the share of affected data; 0 unless it is to be reported.
    [[nodiscard]] float reported_percent() const noexcept;

    stream::loss_totals totals;
    std::uint64_t lossy_windows = 0;  ///< the lowest bit is the current window
    float percent = 0;                ///< the mean of recent windows with data
    std::uint32_t samples = 0;        ///< in that mean
  };
  struct entry {
    row client{};
    direction incoming;
    direction outgoing;
    std::uint32_t windows = 0;  ///< since it was made
  };

  [[nodiscard]] bool is_drawn(std::uint64_t client, std::uint32_t one_in) const noexcept;
  [[nodiscard]] std::size_t place_for_newcomer() const noexcept;

  std::array<std::uint64_t, places> ids_{};  ///< of the entries; 0: unused
  std::array<entry, places> entries_{};
  std::uint64_t window_ = 0;
  std::uint32_t readings_ = 0;
  std::uint32_t active_ = 0;     ///< clients with traffic in this window
  std::uint32_t newcomers_ = 0;  ///< those that were read, had a new loss, and had no entry
  std::uint32_t read_one_in_ = 1;
  std::uint32_t admit_one_in_ = 1;
};

}  // namespace wirebird::broker
