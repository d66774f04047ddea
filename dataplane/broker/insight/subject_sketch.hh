#pragma once

#include "dataplane/base/time.hh"
#include "protocol/plane/traffic_layout.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace wirebird::broker {

/// Messages to one subject.
struct subject_sample {
  std::uint64_t key = 0;  ///< a hash of the subject, the account and the source
  std::string_view subject;
  protocol::plane::subject_source source{};
  std::uint32_t account = 0;
  std::uint64_t client = 0;
  std::string_view client_name{};
  std::uint64_t msgs = 0;
  std::uint64_t bytes = 0;
};

/// returns: `count` per second, rounded. requires: window > 0.
[[nodiscard]] std::uint64_t per_second(std::uint64_t count, duration window) noexcept;

/// The busiest subjects in fixed memory: Space-Saving (Metwally, Agrawal and El Abbadi 2005) within
/// each of 32 sets of 8 slots. A new subject replaces the one with the lowest score in its set and
/// inherits that score, so a subject with more than an eighth of its set's traffic always has a
/// slot. Scores halve regularly. The reported counts inherit nothing. One worker.
class subject_sketch {
 public:
  static constexpr std::size_t slots = 256;

  subject_sketch() = default;
  /// `half_life`: of the scores, in windows; at least 1, which is the default.
  explicit subject_sketch(std::uint32_t half_life) noexcept : half_life_(half_life) {}

  void add(const subject_sample&, instant now) noexcept;
  /// returns: null if the subject has no slot.
  [[nodiscard]] const protocol::plane::subject_row* find(std::uint64_t key) const noexcept;
  /// Turns what the slot has counted since the last call into rates.
  /// returns: its row, or null if that is unchanged.
  [[nodiscard]] const protocol::plane::subject_row* end_window(std::size_t slot,
                                                               duration window) noexcept;

 private:
  static constexpr std::size_t ways = 8;

  struct tally {
    std::uint64_t score = 0;
    std::uint64_t msgs = 0;  ///< in this window
    std::uint64_t bytes = 0;
    std::uint32_t windows = 0;  ///< since the score was halved
    bool had_traffic = false;   ///< in the window before
  };

  [[nodiscard]] static std::size_t first_slot(std::uint64_t key) noexcept {
    return key % (slots / ways) * ways;
  }
  /// returns: `slots` if the subject has none.
  [[nodiscard]] std::size_t slot_of(std::uint64_t key) const noexcept;
  [[nodiscard]] std::size_t replace_weakest(const subject_sample&) noexcept;

  std::uint32_t half_life_ = 1;
  std::array<std::uint64_t, slots> keys_{};
  std::array<tally, slots> tallies_{};
  std::array<protocol::plane::subject_row, slots> rows_{};
};

}  // namespace wirebird::broker
