#include "dataplane/s2/block.hh"

#include <algorithm>
#include <cstring>

namespace wirebird::s2 {

namespace {

/// Where there is room, elements are copied in steps of this size, even beyond their end.
constexpr std::size_t step_bytes = 16;

/// Takes a little-endian number from the front. returns: false if the input is too short.
inline bool take_number(byte_view& in, std::size_t bytes, std::size_t& number) noexcept {
  if (in.size() < bytes) return false;
  number = 0;
  for (std::size_t i = 0; i < bytes; ++i) number |= std::size_t{in[i]} << (8 * i);
  in = in.subspan(bytes);
  return true;
}

/// Takes the rest of a copy, and keeps `offset` for a repeat. returns: its length; 0: truncated.
inline std::size_t take_copy(std::size_t tag, byte_view& in, std::size_t& offset) noexcept {
  if ((tag & 3) == copy2_tag) return take_number(in, 2, offset) ? (tag >> 2) + 1 : 0;
  if ((tag & 3) == copy4_tag) return take_number(in, 4, offset) ? (tag >> 2) + 1 : 0;
  std::size_t named = 0;
  if (!take_number(in, 1, named)) return 0;
  named |= (tag >> 5) << 8;
  const std::size_t code = (tag >> 2) & 7;
  if (named != 0) offset = named;
  if (named != 0 || code < 5) return code + 4;
  constexpr std::array<std::size_t, 3> shortest{8, 260, 65540};
  std::size_t more = 0;
  return take_number(in, code - 4, more) ? shortest[code - 5] + more : 0;
}

/// The source may overlap what is written; it then repeats.
inline void copy_from_behind(mutable_bytes room, std::size_t offset, std::size_t length) noexcept {
  std::uint8_t* const to = room.data();
  const std::uint8_t* const from = to - offset;
  if (offset >= step_bytes && length + step_bytes <= room.size()) {
    for (std::size_t i = 0; i < length; i += step_bytes) std::memcpy(to + i, from + i, step_bytes);
    return;
  }
  for (std::size_t done = 0; done < length;) {
    const std::size_t count = std::min(offset + done, length - done);
    std::memcpy(to + done, from, count);
    done += count;
  }
}

}  // namespace

std::optional<std::uint64_t> take_decoded_size(byte_view& block) noexcept {
  std::uint64_t size = 0;
  std::size_t byte = 0;
  for (unsigned shift = 0; shift < 32 && take_number(block, 1, byte); shift += 7) {
    size |= (byte & 0x7f) << shift;
    if (byte < 0x80) return size;
  }
  return std::nullopt;
}

bool decode_elements(byte_view elements, mutable_bytes out) noexcept {
  mutable_bytes room = out;
  std::size_t offset = 0;
  for (std::size_t tag = 0; take_number(elements, 1, tag);) {
    std::size_t length = tag >> 2;
    if ((tag & 3) == literal_tag) {
      if (length >= 60 && !take_number(elements, length - 59, length)) return false;
      ++length;
      const std::size_t most = std::min(elements.size(), room.size());
      if (length > most) return false;
      if (length <= step_bytes && most >= step_bytes)
        std::memcpy(room.data(), elements.data(), step_bytes);
      else
        std::memcpy(room.data(), elements.data(), length);
      elements = elements.subspan(length);
    } else {
      length = take_copy(tag, elements, offset);
      if (length == 0 || length > room.size() || offset == 0 || offset > out.size() - room.size())
        return false;
      copy_from_behind(room, offset, length);
    }
    room = room.subspan(length);
  }
  return room.empty();
}

}  // namespace wirebird::s2
