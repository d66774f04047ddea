#include "dataplane/s2/checksum.hh"

#include "dataplane/s2/little_endian.hh"

#include <array>
#include <bit>

#if defined(__SSE4_2__)
#include <nmmintrin.h>
#elif defined(__ARM_FEATURE_CRC32)
#include <arm_acle.h>
#endif

namespace wirebird::s2 {

namespace {

constexpr std::array<std::uint32_t, 256> crc_of_byte = [] {
  constexpr std::uint32_t polynomial = 0x82f63b78;
  std::array<std::uint32_t, 256> table{};
  for (std::uint32_t byte = 0; byte < table.size(); ++byte) {
    std::uint32_t crc = byte;
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) * polynomial);
    table[byte] = crc;
  }
  return table;
}();

}  // namespace

std::uint32_t frame_checksum(byte_view bytes) noexcept {
  std::uint32_t crc = 0xffffffff;
#if defined(__SSE4_2__)
  for (; bytes.size() >= 8; bytes = bytes.subspan(8))
    crc = static_cast<std::uint32_t>(_mm_crc32_u64(crc, load_le(bytes.data(), 8)));
#elif defined(__ARM_FEATURE_CRC32)
  for (; bytes.size() >= 8; bytes = bytes.subspan(8))
    crc = __crc32cd(crc, load_le(bytes.data(), 8));
#endif
  for (const std::uint8_t byte : bytes) crc = (crc >> 8) ^ crc_of_byte[(crc ^ byte) & 0xff];
  return std::rotr(~crc, 15) + 0xa282ead8;
}

}  // namespace wirebird::s2
