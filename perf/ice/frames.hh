#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

/// The frames between the clients, which are spread over 128 hosts, and the server of
/// tests/nics/bench.py. They have no checksums, which are the NIC's job.
namespace wirebird::ice {

inline constexpr std::size_t segment_bytes_max = 1448;
/// Ethernet, IPv4, and TCP with timestamps.
inline constexpr std::size_t headers_bytes = 66;

struct segment_header {
  std::uint32_t client = 0;
  std::uint32_t seq = 0;
  std::uint32_t ack = 0;
  std::uint32_t server_time = 0;  ///< of the timestamp option
  bool is_syn = false;
  // Only read_segment() uses the rest.
  bool is_end = false;
  std::uint8_t size = 0;
  std::uint8_t window_shift = 0;
  std::uint16_t window = 0;
};

// These two return the size of the frame.
[[nodiscard]] std::size_t write_segment(std::uint8_t* frame, const segment_header&,
                                        std::uint32_t time_ms, std::string_view payload);
[[nodiscard]] std::size_t write_arp_reply(std::uint8_t* frame, std::uint32_t address);

[[nodiscard]] std::optional<segment_header> read_segment(const std::uint8_t* frame);
/// returns: the address, if the frame asks for one of the clients' hosts.
[[nodiscard]] std::optional<std::uint32_t> read_arp_request(const std::uint8_t* frame);
/// Swaps the source and the destination of a segment.
void reverse_segment(std::uint8_t* frame) noexcept;

}  // namespace wirebird::ice
