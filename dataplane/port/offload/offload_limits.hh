#pragma once

#include <cstdint>

namespace wirebird::port {

/// What a device's offloads accept. The driver fills this in when it configures the device, and the
/// packet path obeys it: what the device cannot do is done in software. The offloads as such are in
/// port_capabilities. A packet without TSO always lies in one buffer.
struct offload_limits {
  /// Whether the transmit offloads also cover IPv6.
  bool ipv6_checksums = true;
  bool ipv6_tso = true;

  /// Buffers of one TSO packet, including the one with its headers. Below 4, TSO is not used.
  std::uint16_t tso_buffers_max = 31;
  /// Buffers that one segment on the wire may draw from, including the headers; at least 3.
  std::uint16_t segment_buffers_max = 8;
  /// Bytes that one descriptor can address; at least the data room of a frame.
  std::uint16_t buffer_bytes_max = 15 * 1024;
  /// The segment sizes that the device can produce.
  std::uint16_t tso_mss_min = 256;
  std::uint16_t tso_mss_max = 0xffff;
  /// Length of a TSO packet with all its headers.
  std::uint32_t tso_bytes_max = 0xffff;

  /// Whether packets without TSO need rte_eth_tx_prepare(), although their checksum is seeded.
  bool prepares_every_packet = true;

  /// Whether LRO is enabled: a received TCP segment may be a chain of buffers, up to 64 KiB.
  bool lro = false;
  /// Whether the device can read memory outside its frame pool once that is mapped for DMA.
  bool external_buffers = false;
};

}  // namespace wirebird::port
