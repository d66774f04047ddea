#pragma once

#include "client/failure.hh"
#include "client/operation_stream.hh"
#include "client/waiting.hh"
#include "protocol/server_info.hh"

#include <cstdint>

namespace wirebird::client {

inline constexpr std::size_t protocol_payload_max = 999'999'999;

/// One connection to one server: its handshake, INFO, PING and PONG. After an exception, it can
/// only be destroyed.
class connection {
 public:
  enum class event : std::uint8_t {
    idle,      ///< nothing is left to do without waiting
    progress,  ///< something was handled internally
    message,
    error,  ///< an -ERR that need not end the connection
  };

  /// Starts to connect. The settings must outlive the connection.
  connection(server_url, const connect_settings&);

  /// Handles one operation, or else sends output, without waiting. Throws a failure if the
  /// connection ends, and another std::runtime_error for an unusable file.
  [[nodiscard]] event poll();
  /// The message or the error that poll() has reported.
  [[nodiscard]] const operation& last() const noexcept { return last_; }
  /// Sends output, and adds what makes the next poll() due.
  void prepare_wait(wait_set& events) {
    events.add(io_.prepare_wait());
    events.add(deadline_);
  }

  /// Takes note of the server's progress. returns: whether no timeout is due.
  [[nodiscard]] bool is_in_time(clock::time_point now) noexcept {
    if (io_.take_progress() && is_established()) {
      is_probing_ = false;
      deadline_ = now + settings_.ping_interval;
    }
    return now < deadline_;
  }

  /// Whether the transport below TLS has connected.
  [[nodiscard]] bool has_opened() const noexcept { return stage_ != stage::opening || is_secure_; }
  [[nodiscard]] bool has_info() const noexcept { return has_info_; }
  [[nodiscard]] bool is_established() const noexcept { return stage_ == stage::established; }
  /// Only an established connection may be written to.
  [[nodiscard]] operation_stream& io() noexcept { return io_; }
  /// Sends a PING. returns: its number, from 1.
  std::uint64_t ping();
  /// The same, but the PING leaves with the next output.
  std::uint64_t queue_ping();
  [[nodiscard]] bool is_answered(std::uint64_t number) const noexcept { return pongs_ >= number; }

  [[nodiscard]] const server_url& server() const noexcept { return server_; }
  /// Its text(), which this has ready.
  [[nodiscard]] const std::string& address() const noexcept { return address_; }
  /// What the server said last about itself and its cluster.
  [[nodiscard]] const protocol::server_info& info() const noexcept { return info_; }
  [[nodiscard]] bool is_secure() const noexcept { return is_secure_; }
  /// Whether any INFO has announced lame duck mode; nats-server says so only once.
  [[nodiscard]] bool is_lame_duck() const noexcept { return is_lame_duck_; }
  [[nodiscard]] std::size_t max_payload() const noexcept { return max_payload_; }
  /// Throws a failure if the server takes no messages with headers.
  void require_headers() const {
    if (!has_headers_) reject_headers();
  }

 private:
  enum class stage : std::uint8_t { opening, awaiting_info, logging_in, established };

  void enter(stage);
  void continue_handshake();
  [[nodiscard]] bool needs_tls_now() const;
  [[nodiscard]] event on_control_line();
  [[nodiscard]] event on_idle();
  void on_info();
  void on_timeout();
  [[noreturn]] static void reject_headers();

  const connect_settings& settings_;
  server_url server_;
  std::string address_ = server_.text();
  operation_stream io_;
  operation last_;
  stage stage_ = stage::opening;
  bool has_info_ = false;
  bool is_secure_ = false;
  bool has_headers_ = false;
  bool is_lame_duck_ = false;
  bool is_probing_ = false;  ///< a PING has followed a silence
  clock::time_point deadline_;
  std::uint64_t pings_ = 0, pongs_ = 0;
  std::size_t max_payload_ = protocol_payload_max;
  protocol::server_info info_;
};

/// The failure for the text of an -ERR.
[[nodiscard]] failure refusal(std::string_view text);
/// The failure for a message above this `max_payload`.
[[nodiscard]] failure payload_failure(std::size_t limit);

}  // namespace wirebird::client
