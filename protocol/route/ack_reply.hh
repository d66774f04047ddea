#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

/// How a JetStream server delivers a stream's message to a subscriber of another server: the route
/// carries the subscriber's subject, and the reply `$JS.ACK.…@subject` also the message's own one.
namespace wirebird::protocol {

/// returns: the position of the `@` in front of the subject, or npos. The names of the stream and
/// the consumer may hold `@` too, but they lie before the eighth dot; so may the subject itself.
[[nodiscard]] constexpr std::size_t find_subject_mark(std::string_view reply) noexcept {
  constexpr std::ptrdiff_t dots_min = 8;
  std::ptrdiff_t dots = 0;
  for (std::size_t from = 0;;) {
    const std::size_t at = reply.find('@', from);
    if (at == std::string_view::npos || at + 1 == reply.size()) return std::string_view::npos;
    dots += std::ranges::count(reply.substr(from, at - from), '.');
    if (dots >= dots_min) return at;
    from = at + 1;
  }
}

/// Whether `reply` gives the subscriber another subject than the one that the message was sent to.
[[nodiscard]] constexpr bool names_subject(std::string_view reply) noexcept {
  return reply.starts_with("$JS.ACK.") && find_subject_mark(reply) != std::string_view::npos;
}

struct delivered_names {
  std::string_view subject;
  std::string_view reply;
};

/// What the subscriber sees. requires: names_subject(reply).
[[nodiscard]] constexpr delivered_names split_ack_reply(std::string_view reply) noexcept {
  const std::size_t at = find_subject_mark(reply);
  return {reply.substr(at + 1), reply.substr(0, at)};
}

}  // namespace wirebird::protocol
