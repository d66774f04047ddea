#pragma once

#include "client/calls/call_table.hh"
#include "client/calls/call_transport.hh"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::client {

/// Finds the calls whose requests the server has denied.
///
/// A denial names only a subject, and a reload can deny one request on a subject while an earlier
/// one is being served. So a denial makes the client send a PING, the fence. Its PONG proves that
/// all errors about earlier requests have arrived. The calls on a subject are denied if there are
/// as many errors as unconfirmed requests. Where the counts leave a doubt, the application gets the
/// error itself and the call times out, because a denial promises that nothing was delivered.
///
/// A reply confirms all requests before its own, so the usual traffic needs no fence.
///
/// Invariants: confirmed_ <= sent_, and errors are held only while a fence is open.
class denial_matcher {
 public:
  denial_matcher(call_table& calls, call_transport& transport)
      : calls_(calls), transport_(transport) {}

  /// The table's last request has gone to the connection, or is held by a migration.
  void on_request(clock::time_point now) noexcept;
  void on_reply(const call&) noexcept;
  /// A waiting call is about to end without a reply. Its request may still cause an error.
  void on_call_lost(const call&);
  /// returns: whether it holds the error until the fence, because it may concern a call.
  [[nodiscard]] bool take(std::string_view error);
  /// Call it after each PONG.
  void on_pong();
  /// The connection has had its last input. `keeps_held`: held requests now go to a new one.
  void on_connection_end(bool keeps_held);
  /// A cancelled migration has sent its held requests after all.
  void on_held_sent() noexcept { sent_ = calls_.last_number(); }

  /// Confirms the requests that are still unanswered after a while, so that a later denial cannot
  /// be taken for theirs.
  void advance(clock::time_point now);
  [[nodiscard]] clock::time_point deadline() const noexcept { return deadline_; }
  [[nodiscard]] bool has_unconfirmed() const noexcept { return confirmed_ < sent_; }
  [[nodiscard]] bool holds_errors() const noexcept { return error_count_ > 0; }

 private:
  struct lost_request {
    std::uint64_t number = 0;
    std::size_t subject_hash = 0;
  };

  void open_fence();
  void forget_confirmed() noexcept;
  /// Judges the held errors, which are all that the requests up to `last` have caused.
  void settle(std::uint64_t last, bool may_be_of_others);
  void deny_calls(std::uint64_t last, bool may_be_of_others);

  call_table& calls_;
  call_transport& transport_;
  // Numbers of requests.
  std::uint64_t sent_ = 0;       ///< the last that a PING would follow
  std::uint64_t confirmed_ = 0;  ///< up to this one, no error is outstanding
  std::uint64_t watched_ = 0;    ///< gets a fence if it is unconfirmed at the deadline
  clock::time_point deadline_ = clock::time_point::max();

  std::uint64_t fence_ping_ = 0;  ///< 0: no fence is open
  std::uint64_t fenced_ = 0;      ///< the last request before it
  bool fence_follows_others_ = false;
  std::vector<lost_request> lost_;  ///< the unconfirmed ones, and some confirmed ones
  std::map<std::string, std::size_t, std::less<>> errors_;  ///< each text with its count
  std::size_t error_count_ = 0;
};

}  // namespace wirebird::client
