#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::protocol {

/// What produces one token of a transformed subject.
enum class token_function : std::uint8_t {
  literal,
  rest,  ///< `>`: everything that the source's `>` matched
  wildcard,
  partition,
  random,
  split,
  split_from_left,
  split_from_right,
  slice_from_left,
  slice_from_right,
  left,
  right,
};

/// One parsed token of a transform's destination, such as `orders`, `$1` or `{{partition(4,1)}}`.
struct destination_token {
  token_function function = token_function::literal;
  std::int32_t number = 0;              ///< a position, a size or a count of partitions
  std::vector<std::int32_t> wildcards;  ///< which `*` of the source it reads, counted from 1
  std::string text;                     ///< the literal, or the separator of `split`
};

/// returns: nats-server's reason if the token is a malformed function; else an empty string.
[[nodiscard]] std::string_view parse_destination_token(std::string_view, destination_token& into);

/// returns: a pattern that matches every subject which these tokens can produce.
[[nodiscard]] std::string covering_pattern_of(std::span<const destination_token>);

}  // namespace wirebird::protocol
