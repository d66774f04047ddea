#pragma once

#include "dataplane/base/bytes.hh"
#include "dataplane/base/datagram.hh"
#include "dataplane/tcp/segments/seq.hh"

#include <array>
#include <cstdint>
#include <optional>

/// The wire form of TCP (RFC 9293 3.1): parse and emit are inverse for everything that we send.
namespace wirebird::tcp {

/// Control bits as they lie in the header. URG is parsed and ignored: urgent data is delivered in
/// line (RFC 6093).
namespace flag {
inline constexpr std::uint8_t fin = 0x01;
inline constexpr std::uint8_t syn = 0x02;
inline constexpr std::uint8_t rst = 0x04;
inline constexpr std::uint8_t psh = 0x08;
inline constexpr std::uint8_t ack = 0x10;
inline constexpr std::uint8_t ece = 0x40;
inline constexpr std::uint8_t cwr = 0x80;
}  // namespace flag

/// RFC 7323 3.2.
struct timestamps {
  std::uint32_t value = 0;  ///< TSval
  std::uint32_t echo = 0;   ///< TSecr
  friend bool operator==(const timestamps&, const timestamps&) = default;
};

/// RFC 2018 3: bytes [begin, end) have arrived.
struct sack_block {
  sequence begin;
  sequence end;
  friend bool operator==(const sack_block&, const sack_block&) = default;
};

/// A segment without its payload.
struct segment {
  static constexpr std::size_t sack_blocks_max = 4;

  std::uint16_t source_port = 0;
  std::uint16_t destination_port = 0;
  sequence seq;
  sequence ack;
  std::uint8_t flags = 0;
  ecn_field ecn = ecn_field::not_ect;  ///< of its IP packet
  std::uint16_t window = 0;            ///< as on the wire, not scaled

  std::optional<std::uint16_t> mss;
  std::optional<std::uint8_t> window_scale;
  bool sack_permitted = false;
  std::optional<timestamps> stamps;
  std::array<sack_block, sack_blocks_max> sack{};
  std::uint8_t sack_count = 0;
  /// Received segments: an option did not fit, so it and the ones behind it were ignored.
  bool options_cut = false;

  std::uint32_t header_bytes = 0;   ///< received segments: where the payload starts
  std::uint32_t payload_bytes = 0;  ///< received segments: how long it is

  [[nodiscard]] bool has(std::uint8_t bit) const noexcept { return (flags & bit) != 0; }
  /// Sequence space that it takes (SEG.LEN): payload, SYN and FIN.
  [[nodiscard]] std::uint32_t length() const noexcept {
    return payload_bytes + (has(flag::syn) ? 1U : 0U) + (has(flag::fin) ? 1U : 0U);
  }
};
static_assert(sizeof(segment) <= 80, "GCC clears a larger object with a slow string instruction");

inline constexpr std::uint32_t header_bytes_min = 20;
inline constexpr std::uint32_t header_bytes_max = 60;
/// What the timestamps option adds to a header, padding included.
inline constexpr std::uint32_t timestamps_bytes = 12;
/// The same for the SACK option with at least one block.
[[nodiscard]] constexpr std::uint32_t sack_option_bytes(std::uint32_t blocks) noexcept {
  return 4 + 8 * blocks;
}

/// `bytes`: TCP header to the end of the IP packet. returns: nothing when the header is shorter
/// than 20 bytes, or its data offset points outside. The checksum is not looked at.
[[nodiscard]] std::optional<segment> parse(byte_view bytes) noexcept;
/// A shortcut for a header without options, or with only timestamps in their usual layout.
/// returns: false for any other. requires: at least header_bytes_min bytes, and a new segment.
[[nodiscard]] bool parse_usual(byte_view bytes, segment& into) noexcept;

/// returns: bytes that emit() will write for this segment, a multiple of 4 up to 60. SACK blocks
/// that do not fit beside the other options are left out.
[[nodiscard]] std::uint32_t emitted_bytes(const segment&) noexcept;

/// Writes the header with all options and a checksum of 0. requires: `out` has emitted_bytes().
void emit(const segment&, mutable_bytes out) noexcept;

}  // namespace wirebird::tcp
