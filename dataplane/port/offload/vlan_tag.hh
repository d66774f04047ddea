#pragma once

#include "dataplane/base/frame.hh"
#include "dataplane/port/offload/headers.hh"

#include <cstdint>
#include <cstring>

/// The tag of IEEE 802.1Q (clause 9), between a frame's addresses and its type.
namespace wirebird::port::vlan_tag {

inline constexpr std::uint32_t bytes = 4;
inline constexpr std::uint32_t offset = 12;
inline constexpr std::uint16_t ethertype = 0x8100;

/// For any bytes. returns: the size of the frame's tag, or 0. Without so many bytes at its front, a
/// frame has its type and all that follows where an untagged one has.
[[nodiscard]] inline std::uint32_t bytes_in(byte_view whole) noexcept {
  return whole.size() >= ethernet_bytes + bytes && load_be16(&whole[offset]) == ethertype ? bytes
                                                                                          : 0;
}

/// For any bytes. returns: the frame's VLAN whatever its priority; 0 if it names none.
[[nodiscard]] inline unsigned vlan_of(byte_view whole) noexcept {
  return bytes_in(whole) == 0 ? 0 : load_be16(&whole[offset + 2]) & 0x0fffU;
}

/// For any bytes. Whether the frame has a tag that only carries a priority (VLAN 0). Such a frame
/// counts as untagged (9.6).
[[nodiscard]] inline bool has_priority_tag(byte_view whole) noexcept {
  return bytes_in(whole) != 0 && vlan_of(whole) == 0;
}

/// requires: an Ethernet header, and headroom for the tag.
inline void insert(frame& into, std::uint16_t vlan) noexcept {
  std::uint8_t* const front = into.prepend(bytes).data();
  std::memmove(front, front + bytes, offset);
  store_be16(front + offset, ethertype);
  store_be16(front + offset + 2, vlan);
}

/// requires: the frame has a tag.
inline void remove(frame& from) noexcept {
  std::uint8_t* const front = from.writable().data();
  std::memmove(front + bytes, front, offset);
  from.trim_front(bytes);
}

}  // namespace wirebird::port::vlan_tag
