#pragma once

// The client's side of the NATS protocol, without I/O. Each client in wirebird, wirebird-control
// and wirebird-client adds its own socket to it.

#include "protocol/parser.hh"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::protocol {

struct message_view {
  std::string_view subject;
  std::string_view reply;    ///< empty if there is none
  std::string_view headers;  ///< the whole header block; empty if there is none
  std::string_view body;
};

/// Appends CONNECT with this JSON object.
void append_connect(std::string& output, std::string_view json);
/// Appends PUB or HPUB, with its payload.
void append_publish(std::string& output, const message_view& message);
/// Appends SUB. `queue` is empty for a plain subscription.
void append_subscribe(std::string& output, std::string_view subject, std::string_view queue,
                      std::size_t sid);

/// Parses what a server sends, and assembles whole messages.
class server_reader {
 public:
  server_reader();

  /// Consumes `input` up to the next event. `event::message` means that a message is complete;
  /// `event::payload` and `event::need_line_buffer` are never returned.
  [[nodiscard]] event next(std::string_view& input);
  /// The message that next() has just completed. The views are valid until the next call.
  [[nodiscard]] message_view message() const noexcept;
  /// Has the arguments of INFO and -ERR.
  [[nodiscard]] const protocol::parser& parser() const noexcept { return parser_; }

  /// Longer messages are skipped without being stored.
  void limit_messages_to(std::size_t bytes) noexcept { message_bytes_max_ = bytes; }

 private:
  protocol::parser parser_;
  std::size_t message_bytes_max_ = SIZE_MAX;
  std::vector<char> line_;  ///< holds a control line that arrives in pieces
  std::string subject_;
  std::string reply_;
  std::string payload_;
  std::size_t header_bytes_ = 0;
  bool is_skipping_ = false;
};

}  // namespace wirebird::protocol
