#pragma once

#include "client/connection.hh"

#include <cstdint>
#include <string>

namespace wirebird::client {

/// Waits until what a client has sent to one server has reached another, and until the first knows
/// the client's subscriptions at the second. A PONG shows neither, so the client sends itself an
/// empty message, the marker, across the route. A pause then allows for the other routes of the
/// cluster. Where no marker can pass, a longer pause stands in for it.
class route_barrier {
 public:
  /// `inbox`: a unique subject.
  explicit route_barrier(std::string inbox) : prefix_(std::move(inbox) + '.') {}

  /// Subscribes to the markers if both servers belong to one cluster, and sends a PING.
  /// returns: its number.
  std::uint64_t open(const connection& from, connection& to);
  void close(connection& to);
  /// The servers do not permit markers.
  void disable() noexcept { uses_markers_ = false; }

  /// Sends a PING. returns: its number.
  std::uint64_t begin(connection& from, clock::duration pause);
  /// Repeats the marker when that is due. returns: whether the wait is over.
  [[nodiscard]] bool poll(connection& from, clock::time_point now);
  /// When poll() is due without input.
  [[nodiscard]] clock::time_point deadline() const noexcept { return deadline_; }
  /// returns: whether the message or error belongs to the barrier, and not to the application.
  [[nodiscard]] bool take(const operation&);
  /// The same for the last operation of the connection that has the subscription.
  [[nodiscard]] bool take_from(const connection& to);

 private:
  std::string prefix_, marker_;
  bool is_subscribed_ = false, uses_markers_ = true, has_arrived_ = false, is_pausing_ = false;
  std::uint64_t ping_ = 0;
  std::uint64_t subscribe_ping_ = 0;  ///< only the SUB lies between this PING and the one before
  clock::duration pause_{};
  clock::time_point start_{}, deadline_{};
};

}  // namespace wirebird::client
