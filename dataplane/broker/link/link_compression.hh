#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/stream/connection.hh"
#include "protocol/route/compression.hh"

#include <cstddef>
#include <string_view>

namespace wirebird::s2 {
class connection;
class stage;
}  // namespace wirebird::s2

namespace wirebird::broker {

/// The compression of one route or leaf connection: what this end offers, what both have agreed on,
/// and the level of the filter. A link without compression has no filter.
///
///     accepting end                      dialling end
///     INFO with its mode       ------>
///                              <------   INFO with its mode; compressed from here on
///     INFO again, compressed   ------>   the usual handshake follows
class link_compression {
 public:
  /// Before the first INFO. A connection with WebSocket's own compression offers none.
  void configure(const protocol::compression_settings&, stream::connection&) noexcept;
  /// For the field `compression` of INFO; empty: it is left out.
  [[nodiscard]] std::string_view offer() const noexcept;
  /// It offers compression, and the peer has not named its mode.
  [[nodiscard]] bool is_undecided() const noexcept { return is_undecided_; }
  /// returns: whether start() has to follow.
  [[nodiscard]] bool agree(protocol::compression_mode of_peer) noexcept;
  /// Inserts the filter. requires: all output is flushed. returns: the session's connection from
  /// now on.
  [[nodiscard]] stream::connection& start(s2::stage&, stream::connection&,
                                          stream::handler& session);
  /// The mode in which it sends now.
  [[nodiscard]] protocol::compression_mode mode() const noexcept { return mode_; }

  // These require a connection that has not ended, or is just ending.
  /// Until the login, the peer may send only small blocks.
  void set_awaits_login(bool) noexcept;
  void on_round_trip(duration) noexcept;
  /// Applies reloaded settings. returns: false if they need another handshake.
  [[nodiscard]] bool follow(const protocol::compression_settings&) noexcept;
  /// Why the peer's input could not be decoded; empty if it could.
  [[nodiscard]] std::string_view fault() const noexcept;
  /// returns: the filter, or else `session`. requires: no WebSocket.
  [[nodiscard]] stream::handler& lowest_handler(stream::handler& session) const noexcept;

 private:
  void choose_level() noexcept;

  protocol::compression_settings settings_{protocol::compression_mode::not_supported};
  s2::connection* filter_ = nullptr;
  duration round_trip_{};
  protocol::compression_mode peer_mode_{};
  protocol::compression_mode mode_{};
  bool is_undecided_ = false;
  bool is_deflated_ = false;
};

}  // namespace wirebird::broker
