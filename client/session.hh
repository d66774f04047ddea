#pragma once

#include "client/connection.hh"
#include "client/include/wirebird.h"
#include "client/server_pool.hh"
#include "client/waiting.hh"

#include <cstdint>
#include <map>
#include <memory>
#include <string>

namespace wirebird::client {

/// Subscriptions and requests that outlive a connection. Its functions behave as those of the same
/// name in wirebird.h, but they trust their arguments, and take the time at which a wait ends.
class session {
 public:
  /// An `end` that makes a function poll without reading the clock.
  static constexpr clock::time_point at_once{};

  /// Tries each server once. Throws one failure with all causes and the kind of the last, or
  /// another std::runtime_error for an unusable file.
  explicit session(connect_settings);
  session(const session&) = delete;
  session& operator=(const session&) = delete;

  [[nodiscard]] wirebird_status publish(const protocol::message_view&, bool more_follows);
  [[nodiscard]] wirebird_status subscribe(std::string_view subject, std::string_view queue,
                                          std::uint64_t& id);
  /// returns: false if there is no such subscription.
  [[nodiscard]] bool unsubscribe(std::uint64_t id);
  [[nodiscard]] wirebird_status next(clock::time_point end);
  [[nodiscard]] wirebird_status request(protocol::message_view, clock::time_point end);
  [[nodiscard]] wirebird_status flush(clock::time_point end);
  [[nodiscard]] wirebird_status drain();
  [[nodiscard]] int prepare_wait();
  /// Waits until a reconnect is complete.
  [[nodiscard]] wirebird_status await_server(clock::time_point end);
  /// Waits until the channel has taken some of the buffered output.
  [[nodiscard]] wirebird_status send_some(clock::time_point end);
  /// Ends the connection as if it had failed. returns: what to report, or WIREBIRD_OK.
  wirebird_status drop(const failure&);

  /// The result of a successful next() or request().
  [[nodiscard]] const operation& received() const noexcept { return *received_; }
  /// The reason for WIREBIRD_SERVER_ERROR, WIREBIRD_DISCONNECTED or WIREBIRD_CLOSED.
  [[nodiscard]] const failure& last_failure() const noexcept { return failure_; }
  /// The server's limit, or that of the protocol while there is no server.
  [[nodiscard]] std::size_t max_payload() const noexcept {
    constexpr std::int64_t most = 999'999'999;
    const std::int64_t announced = is_linked() ? link_->info().max_payload : most;
    return static_cast<std::size_t>(announced > 0 && announced < most ? announced : most);
  }
  /// Null while the client has no server.
  [[nodiscard]] const connection* link() const noexcept {
    return is_linked() ? link_.get() : nullptr;
  }
  [[nodiscard]] std::size_t buffered_bytes() const noexcept {
    return is_linked() ? link_->io().buffered_bytes() : 0;
  }

 private:
  enum class state : std::uint8_t { connected, resubscribing, reconnecting, closed };
  enum class drain_step : std::uint8_t { none, unsubscribing, flushing };

  [[nodiscard]] bool is_linked() const noexcept { return state_ <= state::resubscribing; }
  /// Runs the connection until `is_done()`, or until a message arrives that `wants()`. Other
  /// messages are set aside.
  [[nodiscard]] wirebird_status run(clock::time_point end, auto is_done, auto wants);
  [[nodiscard]] wirebird_status run(clock::time_point end, auto is_done);
  [[nodiscard]] connection::event continue_reconnecting();
  [[nodiscard]] wirebird_status continue_draining();
  [[nodiscard]] bool has_drain_step() const noexcept;
  [[nodiscard]] bool take_set_aside();
  [[nodiscard]] bool is_subscribed(const operation&) const;
  void add_subscription(std::uint64_t id, std::string_view subject, std::string_view queue);
  void send_line(std::string_view);
  [[nodiscard]] wirebird_status close(const failure&);
  [[nodiscard]] std::optional<pollfd> awaited_event();
  [[nodiscard]] clock::time_point deadline() const noexcept;

  const connect_settings settings_;
  server_pool servers_;
  std::unique_ptr<connection> link_;
  state state_ = state::connected;
  drain_step drain_ = drain_step::none;
  std::uint64_t awaited_ping_ = 0;  ///< ends the resubscription, or a step of the drain
  std::uint64_t flush_ping_ = 0;    ///< of an unfinished flush, unless output has followed; else 0
  failure failure_{cause::ended, ""};

  std::map<std::uint64_t, std::string> subscriptions_;  ///< their SUB lines
  std::uint64_t last_id_ = 0;
  std::string reply_subject_;  ///< of the latest request
  std::uint64_t requests_ = 0;

  byte_queue set_aside_;  ///< whole messages, as the server sent them
  operation taken_;       ///< the last of them that was delivered
  const operation* received_ = &taken_;

  bool has_reconnected_ = false;  ///< and next() has not said so yet
  std::size_t attempts_ = 0;
  clock::time_point next_attempt_{}, reconnect_end_{};
  wait_descriptor descriptor_;
};

/// Whether the server answers with this that the subject of a request has no subscription.
[[nodiscard]] bool means_no_responders(const protocol::message_view&) noexcept;

}  // namespace wirebird::client
