#pragma once

#include "protocol/batch_item.hh"
#include "protocol/byte_vector.hh"
#include "protocol/limits.hh"
#include "protocol/short_text.hh"

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace wirebird::protocol {

/// The arguments that a message from another server has in addition.
struct link_arguments {
  std::string_view origin;   ///< LMSG on a route: the leaf cluster of the publisher
  std::string_view account;  ///< empty on a leaf connection
  std::string_view queues;   ///< see queue_names
};

/// Finds the messages that lie whole in one piece of input and have the canonical spelling: upper
/// case, single blanks and CR LF. The scanner rejects all other input, including every error, and
/// the byte-wise parser then reads it. The scanner never reads beyond the end of the input.
///
/// An item occupies `count * stride` bytes of the input.
class batch_scanner {
 public:
  /// The cost of handling an item is negligible once it is shared by this many messages.
  static constexpr std::uint32_t repeats_max = 128;

  /// `item_bytes_max` limits the input that the repeated messages of one item occupy.
  batch_scanner(const char* end, const limits& allowed, std::size_t item_bytes_max) noexcept
      : end_(end), allowed_(allowed), item_bytes_max_(item_bytes_max) {}

  /// Reads PUB or HPUB at `line`. returns: false if the parser must read; `item` is then undefined.
  [[nodiscard]] bool scan_client(const char* line, batch_item& item) const noexcept {
    if (end_ - line < message_bytes_min) return false;
    const bool has_headers = *line == 'H';
    if (!equal_words<std::uint32_t>(line + has_headers, "PUB ")) return false;
    const char* const arguments = line + has_headers + 4;
    const char* at = arguments;
    if (!take_argument(at, item.subject)) return false;
    item.reply = {};
    const char* content = read_sizes(at, has_headers, item);
    if (content == nullptr) {
      if (!take_argument(at, item.reply)) return false;
      content = read_sizes(at, has_headers, item);
    }
    return content != nullptr && read_content(line, arguments, at, content, item);
  }

  /// The same for RMSG, HMSG and LMSG. `link` is empty, or has the result of the preceding call.
  /// Its view of the account stays unchanged while the messages name the same account.
  [[nodiscard]] bool scan_link(const char* line, bool is_leaf, batch_item& item,
                               link_arguments& link) const noexcept {
    if (end_ - line < message_bytes_min || !equal_words<std::uint32_t>(line + 1, "MSG "))
      return false;
    const bool has_origin = *line == 'L' && !is_leaf;
    const bool has_header_size = *line == 'H' || has_origin;
    if (!has_header_size && *line != (is_leaf ? 'L' : 'R')) return false;
    const char* at = line + 5;
    link.origin = link.queues = {};
    item.reply = {};
    if ((has_origin && !take_argument(at, link.origin)) ||
        (!is_leaf && !take_account(at, link.account)) || !take_argument(at, item.subject))
      return false;
    const auto sizes = [&] { return read_sizes(at, has_header_size, item, has_origin); };
    const char* content = nullptr;
    if (at[1] == ' ' && (at[0] == '+' || at[0] == '|')) {
      at += 2;
      if (at[-2] == '+' && !take_argument(at, item.reply)) return false;
      const char* const names = at;
      for (std::string_view name; content == nullptr; content = sizes())
        if (!take_argument(at, name)) return false;
      link.queues = {names, at - 1};
    } else if (content = sizes(); content == nullptr) {
      if (!take_argument(at, item.reply)) return false;
      content = sizes();
      if (content == nullptr) return false;
    }
    // LMSG with an origin has a header size even without headers; the body does not.
    if (has_origin && !item.has_headers()) at = find_gap(at) + 1;
    return read_content(line, line + 5, at, content, item);
  }

  /// returns: the subject of a PUB or HPUB at `line`, whose rest is not checked; or an empty view.
  [[nodiscard]] std::string_view peek_subject(const char* line) const noexcept {
    if (end_ - line < message_bytes_min) return {};
    if (*line == 'H') ++line;
    if (!equal_words<std::uint32_t>(line, "PUB ")) return {};
    return {line + 4, find_gap(line + 4)};
  }

 private:
  static constexpr std::ptrdiff_t body_bytes_min = 5;  // 0 CR LF CR LF
  static constexpr std::ptrdiff_t message_bytes_min = 6 + body_bytes_min;

  [[nodiscard]] static bool is_line_end(const char* at) noexcept {
    return equal_words<std::uint16_t>(at, "\r\n");
  }
  [[nodiscard]] static unsigned gaps_at(const char* at) noexcept {
    return bits_of(load_vector(at) <= ' ');
  }
  /// returns: the first blank or control character, or the end of the input.
  [[nodiscard]] const char* find_gap(const char* at) const noexcept {
    for (; end_ - at >= 2 * vector_bytes; at += 2 * vector_bytes) [[likely]]
      if (const std::uint64_t gaps = gaps_at(at) | gaps_at(at + vector_bytes) << vector_bytes)
          [[likely]]
        return at + static_cast<unsigned>(std::countr_zero(gaps));
    if (end_ - at >= vector_bytes)
      if (const std::uint64_t gaps = gaps_at(at))
        return at + static_cast<unsigned>(std::countr_zero(gaps));
    while (at != end_ && static_cast<unsigned char>(*at) > ' ') ++at;
    return at;
  }
  /// Moves `at` behind an argument and its blank. On success, body_bytes_min bytes follow there.
  [[nodiscard]] bool take_argument(const char*& at, std::string_view& argument) const noexcept {
    const char* const gap = find_gap(at);
    if (gap == at || end_ - gap <= body_bytes_min || *gap != ' ') return false;
    argument = {at, gap};
    at = gap + 1;
    return true;
  }
  [[nodiscard]] bool take_account(const char*& at, std::string_view& account) const noexcept {
    // The comparison includes the blanks on both sides, with which `$G` is one word.
    const std::size_t size = account.size();
    if (size == 0 || static_cast<std::size_t>(end_ - at) <= size ||
        !(size == 2 ? equal_words<std::uint32_t>(at - 1, account.data() - 1)
                    : equal_texts(at - 1, account.data() - 1, size + 2))) [[unlikely]]
      return take_argument(at, account);
    at += size + 1;
    return true;
  }
  /// Reads up to five digits; a longer message cannot lie in one piece of input. The first four
  /// are converted without a branch, because their number changes from message to message.
  /// requires: body_bytes_min bytes at `at`, and the first one is a digit.
  [[nodiscard]] static const char* read_number(const char* at, std::uint32_t& value) noexcept {
    static_assert(std::endian::native == std::endian::little);
    std::uint32_t word = 0;
    std::memcpy(&word, at, sizeof word);
    word ^= 0x30303030U;
    const std::uint32_t others = ((word + 0x76767676U) | word) & 0x80808080U;
    const auto convert = [](std::uint32_t digits) {
      return ((digits * (10 * 256 + 1) >> 8U) & 0x00ff00ffU) * (100 * 65536 + 1) >> 16U;
    };
    if (others != 0) [[likely]] {
      const auto first_other = static_cast<unsigned>(std::countr_zero(others));
      value = convert(word << (39 - first_other));
      return at + first_other / 8;
    }
    value = convert(word);
    if (!is_digit(at[4])) return at + 4;
    value = value * 10 + static_cast<std::uint32_t>(at[4] - '0');
    return at + 5;
  }
  [[nodiscard]] static bool is_digit(char byte) noexcept { return byte >= '0' && byte <= '9'; }
  /// returns: the position behind the control line, or null if the line does not end with the
  /// sizes at `at`. requires: body_bytes_min bytes at `at`.
  [[nodiscard]] const char* read_sizes(const char* at, bool has_header_size, batch_item& item,
                                       bool allows_no_headers = false) const noexcept {
    if (!is_digit(*at)) return nullptr;
    item.header_size = 0;
    if (has_header_size) {
      at = read_number(at, item.header_size);
      if (end_ - at <= body_bytes_min || at[0] != ' ' || !is_digit(at[1]) ||
          (item.header_size == 0 && !allows_no_headers))
        return nullptr;
      ++at;
    }
    at = read_number(at, item.total_size);
    return end_ - at >= 2 && is_line_end(at) ? at + 2 : nullptr;
  }
  /// Checks the limits and the end of the message, and completes the item.
  [[nodiscard]] bool read_content(const char* line, const char* arguments, const char* body,
                                  const char* content, batch_item& item) const noexcept {
    const std::ptrdiff_t size = item.total_size;
    if (item.total_size > allowed_.max_payload || item.header_size > item.total_size ||
        content - 2 - arguments > allowed_.max_control_line || end_ - content < size + 2 ||
        !is_line_end(content + size))
      return false;
    const char* const next = content + size + 2;
    const std::ptrdiff_t stride = next - line;
    item.body = body;
    item.body_bytes = static_cast<std::uint32_t>(next - body);
    item.stride = static_cast<std::uint32_t>(stride);
    item.count = 1;
    // Control lines that differ mostly do so near their end.
    if (end_ - next >= stride && equal_words<std::uint64_t>(content - 8, content - 8 + stride))
        [[unlikely]]
      item.count = count_repeats({line, end_}, item, item_bytes_max_);
    return true;
  }
  /// returns: the number of whole messages at the front of `input` that have the control line and
  /// the headers of the first one.
  [[nodiscard]] static std::uint32_t count_repeats(std::string_view input, const batch_item& first,
                                                   std::size_t bytes_max) noexcept;

  const char* end_;
  limits allowed_;
  std::size_t item_bytes_max_;
};

}  // namespace wirebird::protocol
