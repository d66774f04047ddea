#pragma once

#include "protocol/route/ops.hh"

#include <cstddef>
#include <string>
#include <string_view>

/// Operations of a route to bytes: the exact inverse of route_parser, with single blanks, because a
/// nats-server finds the interest to remove by the literal text that announced it. `size_of` first,
/// then `write` into at least that much room; returns one past the last byte written.
namespace wirebird::protocol {

[[nodiscard]] std::size_t size_of(const route_subscribe_op&) noexcept;
[[nodiscard]] std::size_t size_of(const route_unsubscribe_op&) noexcept;
[[nodiscard]] std::size_t size_of(const route_message_op&) noexcept;  ///< control line only
char* write(char* out, const route_subscribe_op&) noexcept;
char* write(char* out, const route_unsubscribe_op&) noexcept;
char* write(char* out, const route_message_op&) noexcept;

/// What stands before the sizes in the control line, its blank included. The body of a batch_item
/// follows it.
[[nodiscard]] std::size_t size_of_front(const route_message_op&) noexcept;
char* write_front(char* out, const route_message_op&) noexcept;

/// `-ERR 'text'` with its line end; a CR or LF in `text` becomes a blank. The peer closes the route
/// when it reads it. Allocates.
[[nodiscard]] std::string err_line(std::string_view text);

}  // namespace wirebird::protocol
