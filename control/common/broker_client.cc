#include "control/common/broker_client.hh"

#include "protocol/limits.hh"
#include "protocol/plane/messages.hh"
#include "protocol/writer.hh"

#include <utility>

#include <boost/asio/buffer.hpp>
#include <boost/asio/write.hpp>

namespace wirebird::control {

namespace {

constexpr std::size_t broker_input_bytes = 64 * 1024;
constexpr std::size_t broker_busy_bytes = 256 * 1024;

}  // namespace

broker_client::broker_client(socket connected, receiver receive)
    : socket_(std::move(connected)), receive_(std::move(receive)), input_(broker_input_bytes) {
  reader_.limit_messages_to(request_bytes_max);
}

void broker_client::log_in(std::string_view json, user_events events) {
  report_to(std::move(events));
  reader_.limit_messages_to(SIZE_MAX);
  protocol::append_connect(waiting_, json);
}

void broker_client::start(const std::vector<std::string>& subjects) {
  std::string lines;
  for (const std::string& each : subjects) append_subscribe(lines, each, "", ++last_sid_);
  write(std::move(lines));
  read();
}

void broker_client::follow(std::string_view subject) {
  std::string lines;
  if (std::exchange(is_following_, true)) lines = "UNSUB " + std::to_string(last_sid_) + "\r\n";
  append_subscribe(lines, subject, "", ++last_sid_);
  write(std::move(lines));
}

void broker_client::read() {
  socket_.async_read_some(
      boost::asio::buffer(input_),
      [this, self = shared_from_this()](boost::system::error_code error, std::size_t bytes) {
        if (error) return end();
        take({input_.data(), bytes});
        // Each request gets a reply, so requests wait in the broker while replies wait here.
        is_reading_paused_ = !user_ && waiting_.size() > 4 * broker_busy_bytes;
        if (socket_.is_open() && !is_reading_paused_) read();
      });
}

void broker_client::take(std::string_view input) {
  while (socket_.is_open()) {
    switch (reader_.next(input)) {
      case protocol::event::need_more: return;
      case protocol::event::message: receive_(reader_.message()); break;
      case protocol::event::pong: confirm(); break;
      case protocol::event::error: return end();
      case protocol::event::ping: write(std::string(protocol::pong_line)); break;
      case protocol::event::info:
        if (user_) user_->on_info(reader_.parser().json().json);
        break;
      case protocol::event::err:
        if (user_) user_->on_error(reader_.parser().err().text);
        break;
      default: break;
    }
  }
}

bool broker_client::publish(std::string_view subject, std::string_view headers,
                            std::string_view body, std::string_view reply) {
  const std::size_t total = headers.size() + body.size();
  // A buffer above the limit holds the one long message of send(), which must not block others.
  const auto is_long = [this](const std::string& buffer) {
    return !user_ && buffer.size() > waiting_bytes_max;
  };
  const std::size_t bytes_max = is_long(waiting_)
                                    ? 2 * waiting_bytes_max + protocol::route_limits.max_payload
                                    : waiting_bytes_max;
  const std::size_t writing = is_long(being_written_) ? 0 : being_written_.size();
  const bool has_room = waiting_.size() + writing + total <= bytes_max;
  const bool fits = user_ || total <= protocol::plane::broker_message_bytes_max;
  if (!socket_.is_open() || !has_room || !fits) return false;
  append_publish(waiting_, {.subject = subject, .reply = reply, .headers = headers, .body = body});
  if (being_written_.empty()) write_waiting();
  return true;
}

void broker_client::send(std::string_view subject, std::string_view headers,
                         std::string_view body) {
  if (!socket_.is_open()) return;
  append_publish(waiting_, {.subject = subject, .reply = {}, .headers = headers, .body = body});
  if (being_written_.empty()) write_waiting();
}

bool broker_client::is_busy() const noexcept {
  return socket_.is_open() && waiting_.size() + being_written_.size() > broker_busy_bytes;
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
  std::exchange(waiting_, {}).swap(being_written_);  // an assignment could keep a large buffer
  if (being_written_.empty()) return;
  boost::asio::async_write(
      socket_, boost::asio::buffer(being_written_),
      [this, self = shared_from_this()](boost::system::error_code error, std::size_t) {
        // After an error, read() finds the end, and before it the broker's reason.
        if (std::exchange(is_reading_paused_, false)) read();
        if (error) return;
        write_waiting();
        if (on_written) on_written();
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
