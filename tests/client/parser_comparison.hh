#pragma once

#include "client/failure.hh"
#include "client/plain_message.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

namespace wirebird::client {

enum class parser_verdict : std::uint8_t { declined, same, different };

/// Compares plain_message_parser with the general parser. The input is copied to memory of exactly
/// its size, so that AddressSanitizer reports a read beyond it.
inline parser_verdict compare_parsers(std::string_view bytes) {
  const auto memory = std::make_unique<char[]>(bytes.size());
  const std::string_view input(memory.get(), bytes.copy(memory.get(), bytes.size()));
  operation fast;
  const std::size_t size = plain_message_parser(input).parse(fast);
  if (size == 0) return parser_verdict::declined;
  operation general;
  try {
    if (parse_any_operation(input, general) != size) return parser_verdict::different;
  } catch (const failure&) {
    return parser_verdict::different;
  }
  if (size > input.size()) return parser_verdict::same;
  const auto is_same_view = [](std::string_view one, std::string_view other) {
    return one.size() == other.size() && (one.empty() || one.data() == other.data());
  };
  const bool is_same = fast.kind == general.kind && fast.subscription == general.subscription &&
                       is_same_view(fast.bytes, general.bytes) &&
                       is_same_view(fast.message.subject, general.message.subject) &&
                       is_same_view(fast.message.reply, general.message.reply) &&
                       is_same_view(fast.message.headers, general.message.headers) &&
                       is_same_view(fast.message.body, general.message.body);
  return is_same ? parser_verdict::same : parser_verdict::different;
}

}  // namespace wirebird::client
