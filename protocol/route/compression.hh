#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

/// The modes of compression that routes and leaf connections announce in INFO.
namespace wirebird::protocol {

/// The numbers are part of the memory that wirebird-control reads.
enum class compression_mode : std::uint8_t {
  not_supported,  ///< INFO names no mode
  off,
  accept,        ///< compresses only if the peer asks for it
  automatic,     ///< one of the following, by round-trip time
  uncompressed,  ///< S2 frames without compression
  fast,
  better,
  best,
};

/// The option `compression` of one kind of link.
struct compression_settings {
  compression_mode mode = compression_mode::off;
  /// The longest round trips for `uncompressed`, `fast`, `better` and `best`. Zero skips a mode.
  std::array<std::chrono::nanoseconds, 4> thresholds{
      std::chrono::milliseconds(10), std::chrono::milliseconds(50), std::chrono::milliseconds(100)};

  /// Without the zeros at the end.
  [[nodiscard]] std::size_t threshold_count() const noexcept;
  /// returns: the mode for which `automatic` stands. requires: threshold_count() > 0.
  [[nodiscard]] compression_mode mode_at(std::chrono::nanoseconds round_trip) const noexcept;
  [[nodiscard]] bool operator==(const compression_settings&) const = default;
};

[[nodiscard]] constexpr bool is_on(compression_mode mode) noexcept {
  return mode > compression_mode::off;
}
/// As INFO and the monitoring endpoints spell it.
[[nodiscard]] std::string_view compression_name(compression_mode) noexcept;
/// An empty name means `not_supported`. returns: nothing for an unknown name.
[[nodiscard]] std::optional<compression_mode> compression_named(std::string_view) noexcept;
/// returns: the mode in which this end sends; never `accept`. It is on at both ends or at neither.
[[nodiscard]] compression_mode agreed_compression(compression_mode own,
                                                  compression_mode peer) noexcept;

}  // namespace wirebird::protocol
