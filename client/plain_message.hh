#pragma once

#include "client/operation.hh"
#include "protocol/gaps.hh"
#include "protocol/short_text.hh"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace wirebird::client {

/// Reads a MSG or HMSG in one pass, if its control line is complete and has the spelling that
/// servers use: upper case, single spaces, a numeric sid, and CR LF. It declines all other input,
/// including every error. It never reads beyond its input, and whatever it accepts has the same
/// meaning for parse_any_operation().
class plain_message_parser {
 public:
  explicit plain_message_parser(std::string_view input) noexcept
      : begin_(input.data()), at_(begin_), end_(begin_ + input.size()) {}

  /// returns: as parse_operation(), or 0 if it declines the input.
  [[nodiscard, gnu::always_inline]] std::size_t parse(operation& into) noexcept {
    if (end_ - at_ < message_bytes_min) return 0;
    // The compiler drops all work for headers from the second call.
    return *at_ == 'H' ? parse_message(true, into) : parse_message(false, into);
  }

 private:
  static constexpr std::ptrdiff_t message_bytes_min = sizeof "MSG a 1 0\r\n\r\n" - 1;
  static constexpr std::ptrdiff_t digits_max = 9;

  [[nodiscard, gnu::always_inline]] std::size_t parse_message(bool has_headers,
                                                              operation& into) noexcept {
    at_ += has_headers ? 1 : 0;
    if (!protocol::equal_words<std::uint32_t>(at_, "MSG ")) return 0;
    at_ += 4;
    std::string_view subject;
    std::string_view reply;
    std::uint32_t sid = 0;
    if (!take_word(subject) || !take_number(sid, ' ')) return 0;
    if (const char* const third = at_; !take_sizes(has_headers)) {
      at_ = third;
      if (!take_word(reply) || !take_sizes(has_headers)) return 0;
    }
    const std::size_t size = static_cast<std::size_t>(at_ - begin_) + total_size_ + 2;
    if (size > static_cast<std::size_t>(end_ - begin_)) return size;
    if (!protocol::equal_words<std::uint16_t>(at_ + total_size_, "\r\n")) return 0;
    into.kind = protocol::event::message;
    into.subscription = sid;
    into.bytes = {begin_, size};
    into.message = {.subject = subject,
                    .reply = reply,
                    .headers = {at_, header_size_},
                    .body = {at_ + header_size_, total_size_ - header_size_}};
    return size;
  }
  /// Takes a word and the space behind it.
  [[nodiscard, gnu::always_inline]] bool take_word(std::string_view& word) noexcept {
    const char* const gap = protocol::find_gap(at_, end_);
    if (gap == at_ || gap == end_ || *gap != ' ') return false;
    word = {at_, gap};
    at_ = gap + 1;
    return true;
  }
  /// Takes up to nine digits and the `separator` behind them.
  [[nodiscard, gnu::always_inline]] bool take_number(std::uint32_t& value,
                                                     char separator) noexcept {
    // Most numbers are short, and the compiler unrolls the first call.
    constexpr std::ptrdiff_t short_bytes = 4;
    return (end_ - at_ >= short_bytes && take_number_within(short_bytes, value, separator)) ||
           take_number_within(std::min(end_ - at_, digits_max + 1), value, separator);
  }
  /// The same if both lie within so many bytes.
  [[nodiscard, gnu::always_inline]] bool take_number_within(std::ptrdiff_t bytes,
                                                            std::uint32_t& value,
                                                            char separator) noexcept {
    std::uint32_t sum = 0;
    for (std::ptrdiff_t i = 0; i < bytes; ++i) {
      if (i > 0 && at_[i] == separator) {
        value = sum;
        at_ += i + 1;
        return true;
      }
      const std::uint32_t digit = static_cast<unsigned char>(at_[i]) - std::uint32_t{'0'};
      if (digit > 9) break;
      sum = sum * 10 + digit;
    }
    return false;
  }
  /// Takes the sizes and the end of the control line.
  [[nodiscard, gnu::always_inline]] bool take_sizes(bool has_headers) noexcept {
    return (!has_headers || take_number(header_size_, ' ')) && take_number(total_size_, '\r') &&
           at_ != end_ && *at_++ == '\n' && header_size_ <= total_size_;
  }

  const char* begin_;
  const char* at_;
  const char* end_;
  std::uint32_t header_size_ = 0;
  std::uint32_t total_size_ = 0;
};

}  // namespace wirebird::client
