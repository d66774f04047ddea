#pragma once

#include "client/session.hh"
#include "control/commands/command_line.hh"
#include "control/commands/connect/settings.hh"

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::commands {

/// A message as the server delivered it.
struct message {
  std::string subject{};
  std::string reply{};    ///< empty: none
  std::string headers{};  ///< the whole block; empty: none
  std::string body{};
  std::uint64_t subscription = 0;

  [[nodiscard]] protocol::message_view view() const noexcept {
    return {subject, reply, headers, body};
  }
  /// returns: whether the server says that the subject of a request has no subscription.
  [[nodiscard]] bool means_no_responders() const;
};

/// The port at which a command has tried to log in answers as an HTTP server.
struct http_port_failure : failure {
  using failure::failure;
};

/// The client library as a command uses it: calls wait, and errors are thrown as `failure`.
class connection {
 public:
  using clock = std::chrono::steady_clock;

  static constexpr double usual_reconnect_seconds = 60;

  /// Logs in at the first server that admits the client. The loss of that server is a failure.
  explicit connection(connect_settings);
  /// The same for subscriptions that move to any server that answers within `reconnect_seconds` of
  /// a loss. Standard error says so. Messages in between are lost, as with every NATS client.
  connection(connect_settings, double reconnect_seconds);

  /// `headers`: a whole block, or empty.
  void publish(std::string_view subject, std::string_view reply, std::string_view headers,
               std::string_view body);
  /// `queue`: empty: none. `limit`: the server ends the subscription after so many messages;
  /// 0: never.
  void subscribe(std::string_view subject, std::string_view queue, std::uint64_t limit = 0);
  /// Makes up for a message that is not to count against the limit of its subscription.
  void extend_limit(const message& ignored, std::string_view subject, std::string_view queue);
  /// Ends the subscriptions. next() returns the messages that are under way, whatever its `end`,
  /// and then nothing.
  void drain();
  /// Until the server has dealt with everything before.
  void flush();
  /// returns: the next message, or nothing at `end`.
  [[nodiscard]] std::optional<message> next(clock::time_point end);
  /// The same without a copy. returns: null, or a view that is valid until the next call.
  [[nodiscard]] const protocol::message_view* next_view(clock::time_point end);
  /// Makes next() return nothing while the descriptor is readable, until drain(). The function runs
  /// before each sleep.
  void interrupt_by(int descriptor, std::function<void()> before_sleep);
  [[nodiscard]] std::size_t max_payload() const noexcept { return session_.max_payload(); }

  /// requires: no call has failed.
  [[nodiscard]] const client::connection& current() const noexcept { return *session_.link(); }

 private:
  [[nodiscard]] wirebird_status send_all();
  /// Reconnects until `end` if the status allows that. Throws otherwise.
  /// returns: false after an interruption.
  bool recover(wirebird_status, clock::time_point end);
  /// Repeats `poll` until it has another result than WIREBIRD_TIMEOUT, or until `end` or an
  /// interruption.
  [[nodiscard]] wirebird_status wait(wirebird_status (client::session::*poll)(clock::time_point),
                                     clock::time_point end);

  clock::duration timeout_;
  client::session session_;
  std::optional<double> reconnect_seconds_;  ///< set for a subscriber
  int interruption_ = -1;
  std::function<void()> before_sleep_;
  bool is_interrupted_ = false;
  bool is_draining_ = false;
  bool has_used_up_limit_ = false;  ///< the last message was the last of its subscription
};

/// `seconds` from now; 0: never.
[[nodiscard]] connection::clock::time_point end_after(double seconds);

}  // namespace wirebird::commands
