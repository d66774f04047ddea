#pragma once

#include "control/common/client_protocol.hh"
#include "protocol/server_info.hh"

#include <chrono>
#include <cstddef>
#include <deque>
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

  /// returns: whether the server says that the subject of a request has no subscription.
  [[nodiscard]] bool means_no_responders() const;
};

/// Where a server is, and how a client logs in there.
struct server_url {
  std::string user_info{};  ///< `USER:PASSWORD` or `TOKEN`, with %XX; empty: none
  std::string host{};       ///< an IPv6 address without brackets
  std::string port{};

  /// `text`: `[nats://][USER:PASSWORD@|TOKEN@]HOST[:PORT]`. Throws for another scheme.
  [[nodiscard]] static server_url parse(std::string_view text);
};

/// A client's connection. One thread; calls wait. Failures are thrown as `failure`.
class connection {
 public:
  using clock = std::chrono::steady_clock;

  /// `patience`: how long the server may take to accept the connection, and for each answer.
  connection(const server_url&, std::chrono::seconds patience);
  explicit connection(const std::string& url)
      : connection(server_url::parse(url), std::chrono::seconds(10)) {}
  ~connection();
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;

  /// `headers`: a whole block, or empty.
  void publish(std::string_view subject, std::string_view reply, std::string_view headers,
               std::string_view body);
  /// `queue`: empty: none.
  void subscribe(std::string_view subject, std::string_view queue);
  /// Until the server has dealt with everything before.
  void flush();
  /// returns: the next message, or nothing at `end`.
  [[nodiscard]] std::optional<message> next(clock::time_point end);

  /// What the server said last about itself and its cluster.
  [[nodiscard]] const protocol::server_info& info() const noexcept { return info_; }

 private:
  void open(const std::string& host, const std::string& port);
  void log_in(std::string_view user_info);
  void send_all();
  /// Reads what has come, until `end`. returns: false if nothing came.
  bool receive(clock::time_point end);
  void take(std::string_view input);

  std::chrono::seconds patience_;
  protocol::server_info info_;
  int socket_ = -1;
  std::string out_;
  control::server_reader reader_;
  std::deque<message> received_;
  std::size_t pongs_missing_ = 0;
  bool is_greeted_ = false;
  unsigned subscriptions_ = 0;
};

/// 22 random letters and digits.
[[nodiscard]] std::string new_id();
/// A unique subject for answers.
[[nodiscard]] std::string new_inbox();

}  // namespace wirebird::commands
