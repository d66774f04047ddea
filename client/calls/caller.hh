#pragma once

#include "client/calls/call_table.hh"
#include "client/calls/call_transport.hh"
#include "client/calls/denial_matcher.hh"
#include "client/operation.hh"
#include "client/settings.hh"

#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird::client {

/// The arguments that all calls have.
struct call_options {
  std::uint64_t tag = 0;
  clock::duration timeout = forever;
  bool more_follows = false;
};

/// Sends the requests of calls, and finds the call for each reply and each error. All replies come
/// to one subscription, which the first request opens. The last token of a reply's subject names
/// the request.
class caller {
 public:
  /// The arguments must outlive the caller.
  caller(call_transport&, const connect_settings&);

  /// The next call, whose members for later requests the caller may fill in before start().
  [[nodiscard]] call& spare() { return table_.spare(); }
  /// Opens the spare call, if the result is WIREBIRD_OK. Throws a failure for a message that the
  /// server would refuse.
  [[nodiscard]] wirebird_status start(call_step, const protocol::message_view&,
                                      const call_options&);
  /// Sends a further request of an answered call, under its old deadline.
  [[nodiscard]] wirebird_status resume(call&, call_step, const protocol::message_view&);

  /// Frees a call that is answered, or is the first that has failed.
  void release(call&) noexcept;
  /// Adds a call that has already ended with WIREBIRD_UNKNOWN.
  void add_lost_call(std::uint64_t tag);
  /// Those of the application.
  [[nodiscard]] std::size_t open_calls() const noexcept { return table_.size() - reader_calls_; }

  [[nodiscard]] bool is_reply(const operation& message) const noexcept {
    return message.subscription == inbox_id_;
  }
  /// Marks the call of this reply as answered. returns: the call, or null if the reply is late.
  call* on_reply(const operation&) noexcept;
  /// returns: whether the error is not for the application, or not yet.
  [[nodiscard]] bool take_error(std::string_view text);
  /// Ends all waiting calls with WIREBIRD_UNKNOWN.
  void on_disconnect(std::string_view reason);
  /// A migration has ended, on the new connection or on the old one.
  void on_migration_end(bool has_moved);
  /// Ends the calls whose time is over.
  void advance(clock::time_point now);

  [[nodiscard]] const call_table& table() const noexcept { return table_; }
  [[nodiscard]] denial_matcher& denials() noexcept { return denials_; }
  [[nodiscard]] const denial_matcher& denials() const noexcept { return denials_; }

 private:
  [[nodiscard]] wirebird_status send(call&, call_step, protocol::message_view, bool more_follows,
                                     clock::time_point now);
  void open_inbox();
  [[nodiscard]] bool is_about_inbox(std::string_view error) const;

  call_transport& transport_;
  const connect_settings& settings_;
  call_table table_;
  denial_matcher denials_{table_, transport_};
  std::string reply_subject_;  ///< the prefix, and space for a token
  std::size_t prefix_size_;
  std::size_t reader_calls_ = 0;
  std::uint64_t inbox_id_ = UINT64_MAX;
  bool has_inbox_ = false;
  /// Only the SUB of the inbox lies between this PING and the next one; 0: there is no such PING.
  std::uint64_t inbox_ping_ = 0;
};

}  // namespace wirebird::client
