#pragma once

#include "client/session.hh"
#include "control/commands/command_line.hh"
#include "control/commands/connect/settings.hh"

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::commands {

/// A message as the server delivered it.
struct message {
  std::string subject{};
  std::string reply{};    ///< empty: none
  std::string headers{};  ///< the whole block; empty: none
  std::string body{};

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
  /// The same with subscriptions that move to any server that answers within `reconnect_seconds` of
  /// a loss. Standard error says so. Messages in between are lost, as with every NATS client.
  connection(connect_settings, const std::vector<std::string>& subjects, std::string_view queue,
             double reconnect_seconds);

  /// `headers`: a whole block, or empty.
  void publish(std::string_view subject, std::string_view reply, std::string_view headers,
               std::string_view body);
  /// `queue`: empty: none.
  void subscribe(std::string_view subject, std::string_view queue);
  /// Until the server has dealt with everything before.
  void flush();
  /// returns: the next message, or nothing at `end`.
  [[nodiscard]] std::optional<message> next(clock::time_point end);

  /// requires: no call has failed.
  [[nodiscard]] const client::connection& current() const noexcept { return *session_.link(); }

 private:
  [[nodiscard]] wirebird_status send_all();
  /// Reconnects until `end` if the status allows that. Throws otherwise.
  void recover(wirebird_status, clock::time_point end);

  clock::duration timeout_;
  client::session session_;
  std::optional<double> reconnect_seconds_;  ///< set for a subscriber
};

/// `seconds` from now; 0: never.
[[nodiscard]] connection::clock::time_point end_after(double seconds);

}  // namespace wirebird::commands
