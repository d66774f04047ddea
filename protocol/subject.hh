#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

/// Subject rules. Bytes are raw; only `.`, `*` and `>` mean anything.
namespace wirebird::protocol {

/// Tokens non-empty, `>` as a whole token only at the end: what SUB accepts.
[[nodiscard]] bool is_valid_subscription(std::string_view subject) noexcept;

/// No empty token: a publish subject that can reach a subscription.
[[nodiscard]] bool is_well_formed(std::string_view subject) noexcept;

/// No empty token and no token that is just `*` or `>`: what pedantic publishing asks for.
[[nodiscard]] bool is_literal(std::string_view subject) noexcept;

/// Some token is just `*` or `>`.
[[nodiscard]] bool has_wildcard(std::string_view subject) noexcept;

/// returns: 1 or more; an empty token counts.
[[nodiscard]] std::size_t count_tokens(std::string_view subject) noexcept;

/// Whether a message published to `subject` (taken literally) reaches a subscription to `pattern`.
/// The plain definition: also the oracle that tests hold the subject table against. requires:
/// is_valid_subscription(pattern).
[[nodiscard]] bool matches(std::string_view pattern, std::string_view subject) noexcept;

/// returns: a word with the high bit set in each byte that is a dot, of the 8 bytes at `at`.
[[nodiscard]] inline std::uint64_t dots_in_word(const char* at) noexcept {
  constexpr std::uint64_t each_byte = 0x0101010101010101;
  constexpr std::uint64_t low_bits = each_byte * 0x7f;
  std::uint64_t word = 0;
  std::memcpy(&word, at, sizeof word);
  word ^= each_byte * '.';
  return ~(((word & low_bits) + low_bits) | word | low_bits);
}

/// returns: the length of the first token. Tokens are too short for a call of memchr() to pay off.
[[nodiscard]] inline std::size_t first_token_size(std::string_view subject) noexcept {
  std::size_t at = 0;
  if constexpr (std::endian::native == std::endian::little) {
    for (; at + 8 <= subject.size(); at += 8)
      if (const std::uint64_t dots = dots_in_word(subject.data() + at))
        return at + static_cast<std::size_t>(std::countr_zero(dots)) / 8;
  }
  while (at < subject.size() && subject[at] != '.') ++at;
  return at;
}

/// Walks the tokens of a subject without copying: `for (std::string_view token : tokens(subject))`.
/// What stands between two dots is a token, also when it is empty; so an empty subject has one,
/// empty.
class tokens {
 public:
  explicit tokens(std::string_view subject) noexcept : subject_(subject) {}
  class iterator;
  struct sentinel {};
  [[nodiscard]] iterator begin() const noexcept;
  [[nodiscard]] sentinel end() const noexcept { return {}; }

 private:
  std::string_view subject_;
};

class tokens::iterator {
 public:
  [[nodiscard]] std::string_view operator*() const noexcept { return token_; }
  iterator& operator++() noexcept {
    at_end_ = !more_;
    if (more_) take();
    return *this;
  }
  [[nodiscard]] bool operator==(sentinel) const noexcept { return at_end_; }

 private:
  friend class tokens;
  explicit iterator(std::string_view subject) noexcept : rest_(subject) { take(); }

  void take() noexcept {
    token_ = {rest_.data(), first_token_size(rest_)};
    more_ = token_.size() < rest_.size();
    if (more_) rest_.remove_prefix(token_.size() + 1);
  }

  std::string_view token_;
  std::string_view rest_;
  bool more_ = false;
  bool at_end_ = false;
};

inline tokens::iterator tokens::begin() const noexcept {
  return iterator(subject_);
}

}  // namespace wirebird::protocol
