// Finds the parts of a whole message with protocol's parser. The modes that compare exact bytes
// need it only for a message that is unexpected or incomplete.
#pragma once

#include "protocol/arguments.hh"
#include "protocol/ops.hh"

#include <cstddef>
#include <expected>
#include <string_view>

namespace wirebird::load {

/// The views point into the input.
struct message_frame {
  std::size_t size = 0;  ///< of the whole message; 0 while it is incomplete
  std::string_view subject{};
  std::string_view reply{};
  std::string_view headers{};
  std::string_view payload{};
};

/// returns: what is wrong, unless `bytes` may begin with a well-formed MSG or HMSG.
[[nodiscard]] inline std::expected<message_frame, const char*> frame_at(std::string_view bytes) {
  // The largest max_payload of a server, and space for the headers of a direct get.
  constexpr std::size_t message_bytes_max = 65 * 1024 * 1024;
  const std::size_t line_end = bytes.find("\r\n");
  if (line_end == bytes.npos) return message_frame{};
  const bool has_headers = bytes[0] == 'H';
  const std::string_view verb = has_headers ? "HMSG " : "MSG ";
  protocol::message_op op;
  if (!bytes.starts_with(verb) ||
      !protocol::read_arguments(bytes.substr(verb.size(), line_end - verb.size()), has_headers,
                                op) ||
      op.total_size > message_bytes_max)
    return std::unexpected("a malformed message");
  const std::string_view rest = bytes.substr(line_end + 2);
  if (rest.size() < op.total_size + 2) return message_frame{};
  if (rest.substr(op.total_size, 2) != "\r\n") return std::unexpected("no CR LF behind a payload");
  return message_frame{line_end + 2 + op.total_size + 2, op.subject, op.reply,
                       rest.substr(0, op.header_size),
                       rest.substr(op.header_size, op.total_size - op.header_size)};
}

}  // namespace wirebird::load
