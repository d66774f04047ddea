#include "control/common/broker_client.hh"

#include "protocol/plane/messages.hh"
#include "protocol/writer.hh"

#include <utility>

#include <boost/asio/buffer.hpp>
#include <boost/asio/write.hpp>

namespace wirebird::control {

namespace {

/// What clients may send each other, whatever the configuration says.
constexpr protocol::limits broker_limits{.max_control_line = 64 * 1024, .max_payload = 999'999'999};
constexpr std::size_t broker_input_bytes = 64 * 1024;

template <typename Op>
void append_line(std::string& text, const Op& op) {
  const std::size_t begin = text.size();
  text.resize(begin + protocol::size_of(op));
  protocol::write(text.data() + begin, op);
}

}  // namespace

broker_client::broker_client(socket connected, receiver receive)
    : socket_(std::move(connected)),
      receive_(std::move(receive)),
      parser_(protocol::role::reads_server, broker_limits),
      input_(broker_input_bytes) {}

void broker_client::log_in(std::string_view json, user_events events) {
  user_ = std::move(events);
  waiting_.append("CONNECT ").append(json).append("\r\n");
}

void broker_client::start(const std::vector<std::string>& subjects) {
  std::string lines;
  for (std::size_t i = 0; i < subjects.size(); ++i) {
    const std::string sid = std::to_string(i + 1);
    append_line(lines, protocol::subscribe_op{.subject = subjects[i], .sid = sid});
  }
  write(std::move(lines));
  read();
}

void broker_client::read() {
  socket_.async_read_some(
      boost::asio::buffer(input_),
      [this, self = shared_from_this()](boost::system::error_code error, std::size_t bytes) {
        if (error) return end();
        take({input_.data(), bytes});
        if (socket_.is_open()) read();
      });
}

void broker_client::take(std::string_view input) {
  while (socket_.is_open()) {
    switch (parser_.next(input)) {
      case protocol::event::need_more: return;
      case protocol::event::need_line_buffer:
        line_.resize(broker_limits.max_control_line);
        parser_.lend_line_buffer(line_);
        break;
      case protocol::event::message: {
        const protocol::message_op& op = parser_.message();
        subject_ = op.subject;
        reply_ = op.reply;
        header_bytes_ = op.header_size;
        total_bytes_ = op.total_size;
        payload_.clear();
        break;
      }
      case protocol::event::payload: take_payload(); break;
      case protocol::event::pong: confirm(); break;
      case protocol::event::error: return end();
      case protocol::event::ping: write(std::string(protocol::pong_line)); break;
      case protocol::event::info:
        if (user_) user_->on_info(parser_.json().json);
        break;
      case protocol::event::err:
        if (user_) user_->on_error(parser_.err().text);
        break;
      default: break;
    }
  }
}

void broker_client::take_payload() {
  if (!user_ && total_bytes_ > request_bytes_max) return;
  payload_.append(parser_.payload());
  if (!parser_.payload_complete()) return;
  const std::string_view all = payload_;
  receive_({.subject = subject_,
            .reply = reply_,
            .headers = all.substr(0, header_bytes_),
            .body = all.substr(header_bytes_)});
}

bool broker_client::publish(std::string_view subject, std::string_view headers,
                            std::string_view body, std::string_view reply) {
  const std::size_t total = headers.size() + body.size();
  const bool has_room = waiting_.size() + being_written_.size() + total <= waiting_bytes_max;
  const bool fits = user_ || total <= protocol::plane::broker_message_bytes_max;
  if (!socket_.is_open() || !has_room || !fits) return false;
  append_line(waiting_,
              protocol::publish_op{.subject = subject,
                                   .reply = reply,
                                   .header_size = static_cast<std::uint32_t>(headers.size()),
                                   .total_size = static_cast<std::uint32_t>(total),
                                   .has_headers = !headers.empty()});
  waiting_.append(headers).append(body);
  write("\r\n");
  return true;
}

void broker_client::when_taken(std::function<void()> user) {
  when_taken_ = std::move(user);
  if (socket_.is_open())
    write(std::string(protocol::ping_line));
  else
    confirm();
}

void broker_client::confirm() {
  if (const auto user = std::exchange(when_taken_, nullptr)) user();
}

void broker_client::write(std::string text) {
  waiting_ += text;
  if (being_written_.empty()) write_waiting();
}

void broker_client::write_waiting() {
  being_written_ = std::exchange(waiting_, {});
  if (being_written_.empty()) return;
  boost::asio::async_write(
      socket_, boost::asio::buffer(being_written_),
      [this, self = shared_from_this()](boost::system::error_code error, std::size_t) {
        // After an error, read() finds the end, and before it the broker's reason.
        if (!error) write_waiting();
      });
}

void broker_client::end() {
  if (!socket_.is_open()) return;
  boost::system::error_code ignored;
  socket_.close(ignored);
  waiting_.clear();
  if (user_) user_->on_end();
  confirm();
}

}  // namespace wirebird::control
