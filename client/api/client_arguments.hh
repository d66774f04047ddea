// Checks the arguments of the C API, which the session trusts.
#pragma once

#include "client/api/handle.hh"

#include <cstddef>
#include <string_view>

namespace wirebird::client {

[[nodiscard]] inline wirebird_bytes bytes_of(std::string_view text) noexcept {
  return {text.data(), text.size()};
}

[[nodiscard]] inline std::string_view view_of(wirebird_bytes bytes) {
  require(bytes.data != nullptr || bytes.size == 0, "an argument has a size but no data");
  return {bytes.data, bytes.size};
}

[[noreturn, gnu::cold, gnu::noinline]] inline void reject_payload(std::size_t limit) {
  throw payload_failure(limit);
}

/// The server would answer each of these mistakes by closing the connection, or misread the line.
[[gnu::always_inline]] inline protocol::message_view checked_message(const wirebird_message* given,
                                                                     const session& to) {
  require(given != nullptr, "the message is null");
  const protocol::message_view message{view_of(given->subject), view_of(given->reply),
                                       view_of(given->headers), view_of(given->payload)};
  require(!message.subject.empty(), "the subject is empty");
  require(is_one_word(message.subject) && is_one_word(message.reply),
          "a subject must not contain spaces or control characters");
  require(message.headers.empty() ||
              (message.headers.starts_with("NATS/1.0") && message.headers.ends_with("\r\n\r\n")),
          "a header block must start with NATS/1.0 and end with an empty line");
  const std::size_t most = to.max_payload();
  if (message.body.size() > most || message.headers.size() > most - message.body.size())
    reject_payload(most);
  return message;
}

}  // namespace wirebird::client
