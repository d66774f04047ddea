#include "client/operation.hh"

#include "client/failure.hh"
#include "client/plain_message.hh"

#include <algorithm>
#include <charconv>

namespace wirebird::client {

namespace {

/// The most that a server can send, whatever its configuration is.
constexpr protocol::limits server_limits{.max_control_line = 64 * 1024, .max_payload = 999'999'999};

[[noreturn]] void reject(std::string_view input) {
  const std::size_t shown = std::min<std::size_t>(input.find_first_of("\r\n"), 200);
  throw failure(cause::protocol, "the server does not speak NATS",
                std::string(input.substr(0, shown)));
}

std::size_t parse_payload(std::string_view input, std::size_t line_size,
                          const protocol::message_op& line, operation& into) {
  const std::size_t size = line_size + line.total_size + 2;
  if (size > input.size()) return size;
  if (input[size - 2] != '\r' || input[size - 1] != '\n') reject(input);
  if (std::from_chars(line.sid.begin(), line.sid.end(), into.subscription).ec != std::errc())
    reject(input);
  const char* const payload = input.data() + line_size;
  into.kind = protocol::event::message;
  into.bytes = {input.data(), size};
  into.message = {.subject = line.subject,
                  .reply = line.reply,
                  .headers = {payload, line.header_size},
                  .body = {payload + line.header_size, line.total_size - line.header_size}};
  return size;
}

}  // namespace

[[gnu::noinline]] std::size_t parse_any_operation(std::string_view input, operation& into) {
  protocol::parser parser(protocol::role::reads_server, server_limits);
  std::string_view rest = input;
  into.kind = parser.next(rest);
  into.bytes = input.substr(0, input.size() - rest.size());
  switch (into.kind) {
    case protocol::event::message:
      return parse_payload(input, into.bytes.size(), parser.message(), into);
    case protocol::event::need_more:
    case protocol::event::need_line_buffer:
      if (input.size() > 2 * server_limits.max_control_line) reject(input);
      return input.size() + 1;
    case protocol::event::error: reject(input);
    case protocol::event::info: into.text = parser.json().json; break;
    case protocol::event::err: into.text = parser.err().text; break;
    default: break;
  }
  return into.bytes.size();
}

std::size_t parse_operation(std::string_view input, operation& into) {
  const std::size_t size = plain_message_parser(input).parse(into);
  return size != 0 ? size : parse_any_operation(input, into);
}

}  // namespace wirebird::client
