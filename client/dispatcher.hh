#pragma once

#include "client/calls/caller.hh"
#include "client/calls/outcome.hh"
#include "client/jetstream/reader.hh"
#include "client/jetstream/store_calls.hh"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace wirebird::client {

/// The calls, consumers and watches of one session. It passes each message, error and deadline to
/// the one that it concerns, and turns their results into the events of wirebird_next(). A session
/// has none until the application needs it.
///
/// Invariant: each call of the application leaves the table exactly once, as WIREBIRD_OUTCOME.
class dispatcher {
 public:
  /// The arguments must outlive the dispatcher.
  dispatcher(call_transport&, const connect_settings&);

  [[nodiscard]] store_calls& start() noexcept { return store_; }
  /// These return the ID of the subscription.
  [[nodiscard]] std::uint64_t consume(std::string_view stream, std::string_view consumer,
                                      std::uint32_t batch);
  [[nodiscard]] std::uint64_t watch(std::string_view bucket, std::string_view keys);
  /// Forgets the consumer or watch of a subscription that has ended, if it has one.
  void on_unsubscribe(std::uint64_t id);

  /// Whether the message is on the subscription for the replies of calls.
  [[nodiscard]] bool is_reply(const operation& message) const noexcept {
    return calls_.is_reply(message);
  }
  /// returns: whether a message that cannot be taken now is worth setting aside.
  [[nodiscard]] bool on_arrival(const operation&);
  /// returns: WIREBIRD_OK for a message of the application, WIREBIRD_OUTCOME, or nothing.
  [[nodiscard]] std::optional<wirebird_status> take_message(const operation&);
  /// returns: whether the error is not for the application, or not yet.
  [[nodiscard]] bool take_error(std::string_view text);
  [[nodiscard]] bool may_have_event() const noexcept {
    return calls_.table().first_failed() != nullptr || readers_.may_have_event;
  }
  /// returns: WIREBIRD_OUTCOME, WIREBIRD_CAUGHT_UP, WIREBIRD_STOPPED, or nothing.
  [[nodiscard]] std::optional<wirebird_status> take_event();
  /// These describe the last event.
  [[nodiscard]] const outcome& last_outcome() const noexcept { return outcome_; }
  [[nodiscard]] std::uint64_t last_subscription() const noexcept { return subscription_; }

  /// When a reply or a heartbeat will be overdue. All input must be read before advance().
  [[nodiscard]] clock::time_point input_deadline() const noexcept;
  /// When advance() is due.
  [[nodiscard]] clock::time_point deadline() const noexcept {
    return std::min(input_deadline(), calls_.denials().deadline());
  }
  void advance(clock::time_point now);

  void on_pong() { calls_.denials().on_pong(); }
  void on_disconnect(std::string_view reason);
  void on_migration_start() noexcept;
  void on_migration_end(bool has_moved) { calls_.on_migration_end(has_moved); }
  void on_drain() noexcept { readers_.is_draining = true; }

  [[nodiscard]] const denial_matcher& denials() const noexcept { return calls_.denials(); }
  /// The application's calls whose outcome has not been taken.
  [[nodiscard]] std::size_t open_calls() const noexcept { return calls_.open_calls(); }
  void append_open_tags(std::vector<std::uint64_t>& to) const;
  /// Makes WIREBIRD_UNKNOWN the outcome of a call of an earlier session.
  void add_lost_call(std::uint64_t tag) { calls_.add_lost_call(tag); }

 private:
  [[nodiscard]] std::uint64_t add(std::unique_ptr<reader>);
  [[nodiscard]] reader* reader_of(std::uint64_t id) const noexcept;
  /// Frees a call whose outcome is complete. returns: WIREBIRD_OUTCOME if it is the application's.
  [[nodiscard]] std::optional<wirebird_status> conclude(call&);
  [[nodiscard]] std::optional<wirebird_status> take_reader_event();

  caller calls_;
  store_calls store_;
  reader_context readers_;
  std::map<std::uint64_t, std::unique_ptr<reader>> by_id_;
  outcome outcome_;
  std::uint64_t subscription_ = 0;
};

}  // namespace wirebird::client
