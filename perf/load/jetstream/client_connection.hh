// The connections of a JetStream run, which receive whole messages with their headers. They and
// their poller belong to one thread, and use its wire.
#pragma once

#include "perf/load/run/run_control.hh"
#include "perf/load/wire/connection.hh"

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::load {

/// lifetime: of the handler's call.
struct received_message {
  std::string_view subject;
  std::string_view reply;
  std::string_view status;       ///< from the headers, such as 503; usually empty
  std::string_view description;  ///< of the status
  std::string_view payload;
  std::string_view headers{};  ///< the whole block
};

class client_connection;

/// Invariant: no other connections are registered with the thread's wire, and the poller outlives
/// its own.
class connection_poller {
 public:
  /// `control`: null if an interruption must not end a wait.
  explicit connection_poller(const run_control* control) : control_(control) {}

  /// Continues output, waits at most `timeout`, and reads once from each connection that has input.
  /// It calls `after_read` after each. throws: run_fault, permission_error, and what handlers
  /// throw.
  void poll(nanoseconds timeout, const std::function<void()>& after_read = {});
  /// throws: run_fault after an interruption.
  void check_interruption() const;
  /// While this is set, an interruption ends no wait.
  bool defers_interruption = false;

 private:
  friend class client_connection;

  const run_control* control_;
  std::vector<client_connection*> members_;  ///< by their index in the wire; null once closed
  std::vector<std::size_t> blocked_;         ///< those whose output the socket has not taken
  std::vector<char> scratch_ = std::vector<char>(256 * 1024);
};

/// Like a client of nats.go, it has one subscription for all responses, and a new token for each.
class client_connection {
 public:
  /// Connects, logs in and subscribes. throws: start_error, or run_fault after an interruption.
  client_connection(connection_poller&, const options&, const server_address&);
  client_connection(const client_connection&) = delete;
  client_connection& operator=(const client_connection&) = delete;
  ~client_connection() { poller_.members_[index_] = nullptr; }

  /// Queues the first line of a PUB, or of an HPUB and its block of `headers`. The caller appends
  /// `size` bytes and CR LF to the result.
  [[nodiscard]] std::string& begin_request(std::string_view subject, std::string_view token,
                                           std::size_t size, std::string_view headers = {});
  void request(std::string_view subject, std::string_view token, std::string_view body,
               std::string_view headers = {}) {
    begin_request(subject, token, body.size(), headers).append(body).append("\r\n");
  }
  /// Queues the acknowledgement of a consumer's message.
  void acknowledge(std::string_view reply) {
    output_.append("PUB ").append(reply).append(" 4\r\n+ACK\r\n");
  }
  /// Writes what is queued. The poller continues with what the socket does not take.
  void flush();
  [[nodiscard]] std::size_t queued_bytes() const { return output_.size() - sent_; }

  /// returns: the token of a response, or nothing for another subject.
  [[nodiscard]] std::optional<std::string_view> token_of(std::string_view subject) const;
  [[nodiscard]] const protocol::server_info& info() const { return info_; }
  [[nodiscard]] connection_poller& poller() const { return poller_; }

  /// Gets each message. Without a handler, messages are dropped.
  std::function<void(const received_message&)> on_message;

 private:
  friend class connection_poller;

  void read();
  /// These return the size of what they have handled, or 0 if `input` is incomplete.
  [[nodiscard]] std::size_t take_operation(std::string_view input);
  [[nodiscard]] std::size_t take_message(std::string_view line, std::string_view input);

  connection_poller& poller_;
  connection link_;
  std::size_t index_ = 0;
  protocol::server_info info_;
  std::string inbox_;  ///< with its last dot
  std::string input_;  ///< an incomplete operation
  std::string output_;
  std::size_t sent_ = 0;  ///< of output_
  bool is_blocked_ = false;
  std::string refusal_;  ///< the server's line about a missing permission
};

}  // namespace wirebird::load
