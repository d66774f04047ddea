#include "dataplane/base/check.hh"
#include "dataplane/s2/block.hh"
#include "dataplane/s2/little_endian.hh"

#include <algorithm>
#include <bit>
#include <span>
#include <utility>

#include <snappy-c.h>

namespace wirebird::s2 {

namespace {

constexpr std::size_t match_bytes_min = 4;
/// A match of this length ends the search, which bounds the work on repetitive input.
constexpr std::size_t sufficient_match_bytes = 256;
/// The earlier positions that each level compares with one position.
constexpr unsigned better_candidates_max = 5;
constexpr unsigned best_candidates_max = 48;
constexpr std::size_t copy1_length_max = 11;
constexpr std::size_t copy1_offset_max = 2047;
constexpr std::size_t copy2_length_max = 64;

/// returns: how many bytes at the front of `rest` also stand `offset` bytes earlier.
std::size_t matching_bytes(byte_view rest, std::size_t offset) noexcept {
  const std::uint8_t* const earlier = rest.data() - offset;
  std::size_t count = 0;
  for (; count + 8 <= rest.size(); count += 8) {
    const std::uint64_t difference = load_le(rest.data() + count, 8) ^ load_le(earlier + count, 8);
    if (difference != 0) return count + static_cast<std::size_t>(std::countr_zero(difference)) / 8;
  }
  while (count < rest.size() && rest[count] == earlier[count]) ++count;
  return count;
}

std::uint8_t* put_literal(std::uint8_t* out, byte_view bytes) noexcept {
  if (bytes.empty()) return out;
  const std::size_t code = bytes.size() - 1;
  if (code < 60)
    out = store_le(out, code << 2, 1);
  else if (code < 256)
    out = store_le(out, code << 8 | 60 << 2, 2);
  else
    out = store_le(out, code << 8 | 61 << 2, 3);
  return std::copy(bytes.begin(), bytes.end(), out);
}

std::uint8_t* put_repeat(std::uint8_t* out, std::size_t length) noexcept {
  if (length <= 8) return store_le(out, (length - 4) << 2 | copy1_tag, 2);
  if (length < 260) return store_le(out, (length - 8) << 16 | 5 << 2 | copy1_tag, 3);
  return store_le(out, (length - 260) << 16 | 6 << 2 | copy1_tag, 4);
}

constexpr bool fits_copy1(std::size_t offset, std::size_t length) noexcept {
  return offset <= copy1_offset_max && length <= copy1_length_max;
}

/// requires: at most copy2_length_max.
std::uint8_t* put_copy(std::uint8_t* out, std::size_t offset, std::size_t length) noexcept {
  WIREBIRD_ASSERT(length <= copy2_length_max);
  if (!fits_copy1(offset, length))
    return store_le(out, offset << 8 | (length - 1) << 2 | copy2_tag, 3);
  const std::size_t tag = (offset >> 8) << 5 | (length - 4) << 2 | copy1_tag;
  return store_le(out, (offset & 0xff) << 8 | tag, 2);
}

/// Writes at most seven bytes.
std::uint8_t* put_match(std::uint8_t* out, std::size_t offset, std::size_t length,
                        std::size_t last_offset) noexcept {
  if (offset == last_offset && !fits_copy1(offset, length)) return put_repeat(out, length);
  if (length <= copy2_length_max) return put_copy(out, offset, length);
  const std::size_t first =
      offset <= copy1_offset_max ? copy1_length_max : copy2_length_max - match_bytes_min;
  return put_repeat(put_copy(out, offset, first), length - first);
}

/// Finds earlier positions of a block by their first eight bytes, and by their first four.
///
/// Invariant: positions are added in ascending order, and have eight bytes. A position that is
/// returned is an earlier one or 0, and may have other bytes.
class position_index {
 public:
  /// requires: `heads` is all zero, and its size is a power of two.
  position_index(byte_view input, std::span<std::uint16_t> heads, std::uint16_t* chains) noexcept
      : input_(input),
        by_eight_(heads.data()),
        by_four_(heads.data() + heads.size() / 2),
        chains_(chains),
        shift_(64 - std::countr_zero(heads.size() / 2)) {}

  // These add a position, and return the previous one with its hash.
  std::size_t add_by_eight(std::size_t at) noexcept {
    return chains_[at] = replace(by_eight_, word_at(at), at);
  }
  std::size_t add_by_four(std::size_t at) noexcept {
    return replace(by_four_, word_at(at) << 32, at);
  }

  [[nodiscard]] bool share_eight(std::size_t one, std::size_t other) const noexcept {
    return word_at(one) == word_at(other);
  }
  [[nodiscard]] bool share_four(std::size_t one, std::size_t other) const noexcept {
    return (word_at(one) ^ word_at(other)) << 32 == 0;
  }

  /// Moves `from`, a result of add_by_eight(at), along its chain to the longest match.
  /// returns: the length of that match.
  [[nodiscard]] std::size_t lengthen(std::size_t at, std::size_t& from) const noexcept {
    const byte_view rest = input_.subspan(at);
    std::size_t length = matching_bytes(rest, at - from);
    std::size_t next = from;
    for (unsigned i = 1; i < better_candidates_max && next != 0 && length < rest.size(); ++i) {
      next = chains_[next];
      if (input_[next + length] != rest[length]) continue;
      if (const std::size_t other = matching_bytes(rest, at - next); other > length) {
        length = other;
        from = next;
      }
    }
    return length;
  }

 private:
  [[nodiscard]] std::uint64_t word_at(std::size_t at) const noexcept {
    WIREBIRD_ASSERT(at + 8 <= input_.size());
    return load_le(input_.data() + at, 8);
  }
  std::uint16_t replace(std::uint16_t* table, std::uint64_t key, std::size_t at) const noexcept {
    return std::exchange(table[key * 0x9e3779b97f4a7c15U >> shift_],
                         static_cast<std::uint16_t>(at));
  }

  byte_view input_;
  std::uint16_t* by_eight_;
  std::uint16_t* by_four_;
  std::uint16_t* chains_;  ///< by position: the previous one in `by_eight_`
  int shift_;
};

}  // namespace

std::size_t block_encoder::encode(level effort, byte_view input, std::uint8_t* out) noexcept {
  WIREBIRD_ASSERT(effort != level::uncompressed);
  WIREBIRD_ASSERT(input.size() <= input_bytes_max);
  if (effort == level::fast) {
    std::size_t size = output_bytes_max;
    const snappy_status status =
        snappy_compress(as_text(input).data(), input.size(), reinterpret_cast<char*>(out), &size);
    check(status == SNAPPY_OK, "too little room for Snappy's output");
    return size;
  }
  input_ = input;
  hashed_ = last_offset_ = 0;
  // A short block clears only a small table.
  hash_bits_ = 8;
  while (hash_bits_ < hash_bits_max && (input.size() >> hash_bits_) > 0) ++hash_bits_;
  std::fill_n(latest_.begin(), std::size_t{1} << hash_bits_, std::uint16_t{0});
  std::uint8_t* end = out;
  std::size_t size = input.size();
  for (; size >= 0x80; size >>= 7) end = store_le(end, size | 0x80, 1);
  end = store_le(end, size, 1);
  end = effort == level::best ? encode_by_search(end) : encode_greedily(end);
  return static_cast<std::size_t>(end - out);
}

std::uint8_t* block_encoder::encode_greedily(std::uint8_t* out) noexcept {
  const byte_view input = input_;
  position_index known(input, std::span(latest_).first(std::size_t{1} << hash_bits_),
                       earlier_.data());
  std::size_t done = 0;
  std::size_t last_offset = 0;
  for (std::size_t at = 1; at + 8 < input.size();) {
    std::size_t from = known.add_by_eight(at);
    const std::size_t short_from = known.add_by_four(at);
    std::size_t added = at;
    std::size_t length = 0;
    if (known.share_eight(from, at)) {
      length = known.lengthen(at, from);
    } else if (!known.share_four(short_from, at)) {
      at += 1 + (at - done) / 32;  // the steps grow in input that does not compress
      continue;
    } else if (from = known.add_by_eight(++added); known.share_eight(from, added)) {
      length = known.lengthen(++at, from);
    } else {
      from = short_from;
      length = matching_bytes(input.subspan(at), at - from);
    }
    const std::size_t offset = at - from;
    const std::size_t end = at + length;
    while (at > done && at > offset && input[at - 1] == input[at - 1 - offset]) --at;
    out = put_literal(out, input.subspan(done, at - done));
    out = put_match(out, offset, end - at, std::exchange(last_offset, offset));
    at = done = end;
    if (end + 8 > input.size()) break;
    // Later matches mostly begin near the ends of earlier ones.
    known.add_by_eight(added + 1);
    known.add_by_four(added + 2);
    if (end - 2 > added + 1) known.add_by_eight(end - 2);
    known.add_by_four(end - 1);
  }
  return put_literal(out, input.subspan(done));
}

block_encoder::match block_encoder::find_match(std::size_t position) noexcept {
  WIREBIRD_ASSERT(position >= hashed_ && position + match_bytes_min <= input_.size());
  for (std::size_t at = hashed_; at <= position; ++at) {
    const auto word = static_cast<std::uint32_t>(load_le(input_.data() + at, match_bytes_min));
    std::uint16_t& latest = latest_[(word * 0x9e3779b1U) >> (32 - hash_bits_)];
    earlier_[at] = latest;
    latest = static_cast<std::uint16_t>(at + 1);
  }
  hashed_ = position + 1;
  const byte_view rest = input_.subspan(position);
  match best;
  const auto consider = [&](std::size_t offset) {
    if (rest[best.length] != input_[position - offset + best.length]) return;
    const std::size_t length = matching_bytes(rest, offset);
    if (length < match_bytes_min) return;
    std::array<std::uint8_t, 16> trial{};
    const std::uint8_t* const end = put_match(trial.data(), offset, length, last_offset_);
    const std::size_t saving = length - static_cast<std::size_t>(end - trial.data());
    if (saving > best.saving) best = {offset, length, saving};
  };
  if (last_offset_ != 0) consider(last_offset_);
  const std::size_t sufficient = std::min(rest.size(), sufficient_match_bytes);
  std::size_t link = earlier_[position];
  for (unsigned i = 0; i < best_candidates_max && link != 0 && best.length < sufficient; ++i) {
    consider(position + 1 - link);
    link = earlier_[link - 1];
  }
  return best;
}

std::uint8_t* block_encoder::encode_by_search(std::uint8_t* out) noexcept {
  std::size_t done = 0;
  for (std::size_t position = 0; position + match_bytes_min <= input_.size();) {
    match found = find_match(position);
    if (found.saving == 0) {
      // The steps grow in input that does not compress.
      position += 1 + (position - done) / 128;
      continue;
    }
    for (; position + match_bytes_min < input_.size(); ++position) {
      const match later = find_match(position + 1);
      if (later.saving <= found.saving + (position == done ? 1 : 0)) break;
      found = later;
    }
    out = put_literal(out, input_.subspan(done, position - done));
    out = put_match(out, found.offset, found.length, last_offset_);
    last_offset_ = found.offset;
    position += found.length;
    done = position;
  }
  return put_literal(out, input_.subspan(done));
}

}  // namespace wirebird::s2
