#include "protocol/batch_scanner.hh"

#include <algorithm>
#include <array>

namespace wirebird::protocol {
namespace {

/// Counts how often `text` appears at intervals of `stride`, up to `most` times and including the
/// first. The text is compared as `Words` words, of which the last may overlap the one before.
template <std::size_t Words>
std::size_t count_same_words(std::string_view text, std::size_t stride, std::size_t most) noexcept {
  const auto word_of = [size = text.size()](const char* from, std::size_t index) {
    std::uint64_t word = 0;
    std::memcpy(&word, from + (index + 1 < Words ? 8 * index : size - 8), sizeof word);
    return word;
  };
  std::array<std::uint64_t, Words> wanted;
  for (std::size_t i = 0; i < Words; ++i) wanted[i] = word_of(text.data(), i);
  const char* next = text.data() + stride;
#pragma GCC unroll 4
  for (std::size_t left = most - 1; left > 0; --left, next += stride) {
#pragma GCC unroll 8
    for (std::size_t i = 0; i < Words; ++i)
      if (word_of(next, i) != wanted[i])
        return static_cast<std::size_t>(next - text.data()) / stride;
  }
  return most;
}

std::size_t count_same_texts(std::string_view text, std::size_t stride, std::size_t most) noexcept {
  switch ((text.size() + 7) / 8) {
    case 2: return count_same_words<2>(text, stride, most);
    case 3: return count_same_words<3>(text, stride, most);
    case 4: return count_same_words<4>(text, stride, most);
    case 5: return count_same_words<5>(text, stride, most);
    default: break;
  }
  std::size_t count = 1;
  while (count < most && equal_texts(text.data() + count * stride, text.data(), text.size()))
    ++count;
  return count;
}

}  // namespace

std::uint32_t batch_scanner::count_repeats(std::string_view input, const batch_item& first,
                                           std::size_t bytes_max) noexcept {
  const std::size_t stride = first.stride;
  const std::size_t line_bytes = stride - first.total_size - 2;
  const std::size_t same_bytes = line_bytes + first.header_size;
  if (!equal_texts(input.data(), input.data() + stride, same_bytes) || first.is_large() ||
      line_bytes >= batch_item::large_size || bytes_max < 2 * stride)
    return 1;
  const std::size_t most =
      std::min<std::size_t>(std::min(input.size(), bytes_max) / stride, repeats_max);
  // Each control line is compared together with the CR LF that ends the preceding message.
  const std::size_t count =
      1 + count_same_texts({input.data() + stride - 2, same_bytes + 2}, stride, most - 1);
  const bool is_last_whole = is_line_end(input.data() + count * stride - 2);
  return static_cast<std::uint32_t>(is_last_whole ? count : count - 1);
}

}  // namespace wirebird::protocol
