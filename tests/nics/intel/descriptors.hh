#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

/// The descriptor formats of Intel's NICs, as the hardware reads and writes them.
namespace wirebird::fake::intel {

enum class family : std::uint8_t {
  ixgbe,  ///< the "advanced" descriptors of the 82599
  i40e,   ///< the 700 series
  ice,    ///< the 800 series and its VFs: sends as i40e, and receives with "flexible" descriptors
};

/// What a descriptor requests for its packet, in the terms of an mbuf.
struct send_request {
  std::uint64_t flags = 0;
  std::uint16_t ethernet_bytes = 0;
  std::uint16_t ip_bytes = 0;
  std::uint16_t tcp_bytes = 0;
  std::uint16_t mss = 0;
  std::optional<std::uint32_t> packet_bytes;  ///< if the descriptors state the length
};

struct send_buffer {
  std::uint64_t address = 0;
  std::uint16_t size = 0;
  bool ends_packet = false;
  bool wants_report = false;  ///< the RS bit
  send_request request;       ///< valid for the first buffer of a packet
};

using send_descriptor = std::array<std::uint64_t, 2>;

/// Reads the descriptors of one send ring in their order, and keeps their contexts.
class send_decoder {
 public:
  explicit send_decoder(family format) : format_(format) {}

  /// returns: nothing for a context descriptor.
  [[nodiscard]] std::optional<send_buffer> read(const send_descriptor&);
  void mark_done(send_descriptor&) const;

 private:
  [[nodiscard]] std::optional<send_buffer> read_ixgbe(const send_descriptor&);
  [[nodiscard]] std::optional<send_buffer> read_i40e(const send_descriptor&);

  family format_;
  /// ixgbe keeps two contexts until they are replaced. The others have one, for the next packet.
  std::array<send_descriptor, 2> contexts_{};
};

struct received_frame {
  std::size_t size = 0;
  std::uint64_t checksum_flags = 0;  ///< as in an mbuf
  std::optional<std::uint32_t> hash;
};

/// The 64-bit words of a receive descriptor. The driver puts the buffer's address into the first.
[[nodiscard]] constexpr std::size_t receive_descriptor_words(family format) {
  return format == family::ixgbe ? 2 : 4;
}
void write_back(family, const received_frame&, std::uint64_t* descriptor);

}  // namespace wirebird::fake::intel
