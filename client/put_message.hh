// Spells the PUB or HPUB of a message. The code is inline, so that it becomes part of the API's
// function and drops the parts that a message lacks.
#pragma once

#include "protocol/client_protocol.hh"
#include "protocol/put_text.hh"

#include <charconv>
#include <cstddef>

namespace wirebird::client {

inline constexpr std::size_t size_digits_max = 10;

/// GCC copies a table of 200 bytes to the stack for each std::to_chars(), so only large messages
/// use that.
[[gnu::noinline]] inline char* put_large_size(char* out, std::size_t size) noexcept {
  return std::to_chars(out, out + size_digits_max, size).ptr;
}

/// Writes a blank and the size. returns: the position behind them.
[[gnu::always_inline]] inline char* put_size(char* out, std::size_t size) noexcept {
  *out++ = ' ';
  if (size >= 10'000) return put_large_size(out, size);
  const auto value = static_cast<unsigned>(size);
  const auto digit = [](unsigned of) { return static_cast<char>('0' + of % 10); };
  if (value >= 100) {
    if (value >= 1000) *out++ = digit(value / 1000);
    *out++ = digit(value / 100);
  }
  if (value >= 10) *out++ = digit(value / 10);
  *out++ = digit(value);
  return out;
}

[[nodiscard]] inline std::size_t encoded_bytes_max(const protocol::message_view& message) noexcept {
  constexpr std::size_t framing_bytes_max = sizeof "HPUB    \r\n\r\n" + 2 * size_digits_max;
  return framing_bytes_max + message.subject.size() + message.reply.size() +
         message.headers.size() + message.body.size();
}

/// returns: the position behind the message. requires: room for encoded_bytes_max().
[[gnu::always_inline]] inline char* put_message(char* out,
                                                const protocol::message_view& message) noexcept {
  using protocol::put;
  const bool has_headers = !message.headers.empty();
  if (has_headers) out = put(out, 'H');
  out = protocol::put_argument(put(put(out, "PUB "), message.subject), message.reply);
  if (has_headers) out = put_size(out, message.headers.size());
  out = put(put_size(out, message.headers.size() + message.body.size()), "\r\n");
  if (has_headers) out = put(out, message.headers);
  return put(put(out, message.body), "\r\n");
}

}  // namespace wirebird::client
