#include "protocol/client_protocol.hh"

#include "protocol/writer.hh"

namespace wirebird::protocol {

namespace {

/// The most that a server can send, whatever its configuration is.
constexpr limits server_limits{.max_control_line = 64 * 1024, .max_payload = 999'999'999};

template <typename Op>
void append_operation(std::string& output, const Op& op) {
  const std::size_t begin = output.size();
  output.resize(begin + size_of(op));
  write(output.data() + begin, op);
}

}  // namespace

void append_connect(std::string& output, std::string_view json) {
  output.append("CONNECT ").append(json).append("\r\n");
}

void append_publish(std::string& output, const message_view& message) {
  const auto header_size = static_cast<std::uint32_t>(message.headers.size());
  const auto body_size = static_cast<std::uint32_t>(message.body.size());
  append_operation(output, publish_op{.subject = message.subject,
                                      .reply = message.reply,
                                      .header_size = header_size,
                                      .total_size = header_size + body_size,
                                      .has_headers = header_size > 0});
  output.append(message.headers).append(message.body).append("\r\n");
}

void append_subscribe(std::string& output, std::string_view subject, std::string_view queue,
                      std::size_t sid) {
  const std::string digits = std::to_string(sid);
  append_operation(output, subscribe_op{.subject = subject, .queue = queue, .sid = digits});
}

server_reader::server_reader() : parser_(role::reads_server, server_limits) {}

protocol::event server_reader::next(std::string_view& input) {
  for (;;) {
    switch (const event found = parser_.next(input)) {
      case event::need_line_buffer:
        line_.resize(server_limits.max_control_line);
        parser_.lend_line_buffer(line_);
        break;
      case event::message: {
        const message_op& op = parser_.message();
        subject_ = op.subject;
        reply_ = op.reply;
        header_bytes_ = op.header_size;
        is_skipping_ = op.total_size > message_bytes_max_;
        payload_.clear();
        break;
      }
      case event::payload:
        if (is_skipping_) break;
        payload_.append(parser_.payload());
        if (parser_.payload_complete()) return event::message;
        break;
      default: return found;
    }
  }
}

message_view server_reader::message() const noexcept {
  const std::string_view payload = payload_;
  return {.subject = subject_,
          .reply = reply_,
          .headers = payload.substr(0, header_bytes_),
          .body = payload.substr(header_bytes_)};
}

}  // namespace wirebird::protocol
