#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace wirebird::protocol {

/// A view of one published message, or of consecutive messages that differ only in the bytes of
/// their payloads.
///
/// Every operation that carries a message ends with the same text, which is called the body here:
///
///     [header_size ]total_size CR LF [headers]payload CR LF
///
/// A delivery writes its own front, such as `MSG subject sid [reply ]`, and copies the body. A new
/// subject or reply subject therefore needs no copy of the message.
struct batch_item {
  /// A message of at least this size is never repeated, and its body may be stored in pieces.
  static constexpr std::uint32_t large_size = 4096;

  std::string_view subject;
  std::string_view reply;      ///< empty if the message has no reply subject
  const char* body = nullptr;  ///< of the first message
  std::uint32_t body_bytes = 0;
  std::uint32_t header_size = 0;  ///< 0 if the message has no headers
  std::uint32_t total_size = 0;   ///< bytes of headers and payload
  std::uint32_t count = 1;        ///< messages
  std::uint32_t stride = 0;       ///< distance from one body to the next

  [[nodiscard]] bool has_headers() const noexcept { return header_size != 0; }
  [[nodiscard]] bool is_large() const noexcept { return total_size >= large_size; }
  /// returns: the position of the headers, or else of the payload, in the body.
  [[nodiscard]] std::uint32_t content_offset() const noexcept {
    return body_bytes - 2 - total_size;
  }
  /// requires: the body lies in one piece.
  [[nodiscard]] std::string_view headers() const noexcept {
    return {body + content_offset(), header_size};
  }
  /// returns: the distance from the start of the first body to the end of the last one.
  [[nodiscard]] std::size_t bodies_bytes() const noexcept {
    return body_bytes + (count - 1) * stride;
  }
  /// returns: the bytes of headers and payload of all messages.
  [[nodiscard]] std::size_t content_bytes() const noexcept { return count * total_size; }
};

}  // namespace wirebird::protocol
