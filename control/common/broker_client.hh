#pragma once

#include "control/common/client_protocol.hh"

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/system/error_code.hpp>

namespace wirebird::control {

/// Control as a client of the broker: in the system account, or as a user after log_in(). Its
/// pending operations keep it alive. On the loop.
class broker_client : public std::enable_shared_from_this<broker_client> {
 public:
  using socket = boost::asio::generic::stream_protocol::socket;
  /// Views are valid during the call.
  using message = message_view;
  using receiver = std::function<void(const message&)>;
  struct user_events {
    std::function<void(std::string_view json)> on_info;
    std::function<void(std::string_view text)> on_error;
    std::function<void()> on_end;  ///< once; no call follows
  };

  broker_client(socket, receiver);

  /// Before start(): sends CONNECT. Then only the broker's `max_payload` limits messages, which the
  /// caller has to observe.
  void log_in(std::string_view json, user_events);
  /// In its place, on a connection that needs no login.
  void report_to(user_events events) { user_ = std::move(events); }
  /// Raises the limit `request_bytes_max`.
  void accept_messages_up_to(std::size_t bytes) noexcept { reader_.limit_messages_to(bytes); }
  /// Subscribes, and receives from now on.
  void start(const std::vector<std::string>& subjects);
  /// returns: whether the message is on its way. If not, it is too long, the broker does not take
  /// what was published before, or the connection has ended.
  bool publish(std::string_view subject, std::string_view headers, std::string_view body,
               std::string_view reply = {});
  /// The same without limits, for a caller that paces itself. requires: the broker accepts the
  /// size.
  void send(std::string_view subject, std::string_view headers, std::string_view body);
  /// Sends whole lines of the protocol.
  void write(std::string text);
  /// Whether enough waits to keep the socket busy. `on_written` is called when that may have ended.
  [[nodiscard]] bool is_busy() const noexcept;
  [[nodiscard]] bool has_room() const noexcept { return waiting_.size() < waiting_bytes_max; }
  /// Subscribes to one more subject, in place of that of the previous call.
  void follow(std::string_view subject);

  /// Calls `user` once the broker has taken everything that was published, or if the connection has
  /// ended. One at a time.
  void when_taken(std::function<void()> user);
  /// Closes the connection.
  void end();

  std::function<void()> on_written;  ///< may be empty

  /// Of messages that the broker has not taken.
  static constexpr std::size_t waiting_bytes_max = 16 * 1024 * 1024;
  /// Of a message from a client. A longer one is ignored.
  static constexpr std::size_t request_bytes_max = 64 * 1024;

 private:
  void read();
  void take(std::string_view input);
  void write_waiting();
  void confirm();

  socket socket_;
  receiver receive_;
  std::optional<user_events> user_;  ///< absent in the system account
  server_reader reader_;
  std::vector<char> input_;
  std::string waiting_;
  std::string being_written_;
  std::size_t last_sid_ = 0;
  bool is_reading_paused_ = false;
  bool is_following_ = false;         ///< `last_sid_` belongs to follow()
  std::function<void()> when_taken_;  ///< waits for PONG
};

}  // namespace wirebird::control
