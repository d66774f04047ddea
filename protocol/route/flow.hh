#pragma once

#include <array>
#include <cstdint>
#include <string_view>

/// The FLOW operation, which only Wirebird servers exchange (FLOW.md).
namespace wirebird::protocol {

enum class flow_word : std::uint8_t {
  from,   ///< publisher, flags
  sync,   ///< position
  ack,    ///< position
  after,  ///< fence
  mark,   ///< worker, connection, fence
  wait,   ///< publisher, subscriber, rate, offered rate, nanoseconds
  go,     ///< subscriber
  pace,   ///< publisher, subscriber, rate
  bye,
};

// The flags of FROM.
inline constexpr std::uint64_t flow_wants_pace = 1;
inline constexpr std::uint64_t flow_does_not_wait = 2;
inline constexpr unsigned flow_level_shift = 2;
inline constexpr std::uint64_t flow_level_mask = 7U << flow_level_shift;
/// The publisher is a service that keeps another caller than its slow one waiting for too long...
inline constexpr std::uint64_t flow_callers_wait = 32;
/// ...and the requests of the two callers have reached it on different connections.
inline constexpr std::uint64_t flow_callers_wait_elsewhere = 64;
/// The flags that a publisher sets for its subscribers.
inline constexpr std::uint64_t flow_pace_mask =
    flow_wants_pace | flow_level_mask | flow_callers_wait | flow_callers_wait_elsewhere;

/// A MARK for this fence also covers the messages in front of it. It may be repeated.
inline constexpr std::uint64_t flow_message_fence = 1;

struct flow_op {
  flow_word word = flow_word::bye;
  std::array<std::uint64_t, 5> numbers{};
};

/// returns: false for an unknown word, or for numbers that are missing, surplus or malformed.
[[nodiscard]] bool read_arguments(std::string_view line, flow_op&) noexcept;

/// The text of one operation, with its line end.
class flow_line {
 public:
  explicit flow_line(const flow_op&) noexcept;
  [[nodiscard]] std::string_view text() const noexcept { return {bytes_.data(), size_}; }

 private:
  std::array<char, 128> bytes_{};
  std::size_t size_ = 0;
};

}  // namespace wirebird::protocol
