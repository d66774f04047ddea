#pragma once

#include "client/calls/caller.hh"
#include "client/calls/outcome.hh"
#include "client/operation.hh"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace wirebird::client {

/// What all readers of a session share.
struct reader_context {
  call_transport& transport;
  caller& calls;
  const connect_settings& settings;
  clock::time_point deadline = clock::time_point::max();  ///< no reader is due earlier
  bool may_have_event = false;
  bool is_draining = false;  ///< no reader asks for further messages
};

/// The base of a consumer's subscription and of a watch. It keeps up to a batch of a pull
/// consumer's messages under way, and pulls again when the application has taken half of them, so a
/// slow application is sent no more than one batch.
///
/// A pull can vanish with a server or a leader. A status that ends it early, or silence in place of
/// its heartbeats, makes the reader call recover(), which asks JetStream what has happened.
///
/// Invariants: a reader has at most one call open, and only in the state `asking`. `wanted_` is at
/// most the batch.
class reader {
 public:
  reader(const reader&) = delete;
  reader& operator=(const reader&) = delete;
  virtual ~reader() = default;

  /// The ID of its subscription.
  [[nodiscard]] std::uint64_t id() const noexcept { return id_; }
  /// A message of its subscription has been set aside for take().
  void on_arrival() noexcept { ++set_aside_; }
  /// returns: whether a message of its subscription is for the application.
  [[nodiscard]] bool take(const protocol::message_view&);
  /// Its call has ended.
  void on_outcome(const outcome&);
  /// returns: whether the error is about its subscription or its pull, and has stopped it.
  [[nodiscard]] bool take_error(std::string_view text);
  virtual void on_disconnect();
  /// Two connections now have its subscription, so messages may arrive twice.
  virtual void on_migration() noexcept {}
  /// Does what is due, and notes its next deadline in the context.
  void advance(clock::time_point now);
  /// The application has no further use for it.
  virtual void leave() {}

  /// Why it has stopped, if it has.
  [[nodiscard]] const std::optional<outcome>& failure() const noexcept { return failure_; }
  /// returns: true once, when WIREBIRD_CAUGHT_UP is due.
  [[nodiscard]] bool take_caught_up() noexcept { return std::exchange(has_caught_up_, false); }

 protected:
  /// Subscribes. The first advance() calls begin().
  reader(reader_context&, std::uint32_t batch);

  /// Calls pull_from() or ask().
  virtual void begin() = 0;
  /// Its pulls have ended without a known reason. Calls ask() or pause().
  virtual void recover() = 0;
  /// Calls pull_from(), ask(), pause() or stop().
  virtual void on_response(const outcome&) = 0;
  /// returns: whether a stored message is for the application.
  [[nodiscard]] virtual bool accepts(const protocol::message_view&, bool was_set_aside) = 0;
  /// The consumer has had no message for a while.
  virtual void on_idle() {}

  /// `subject`: the part behind the prefix of the API.
  void ask(std::string_view subject, std::string_view body = {});
  void pull_from(std::string_view stream, std::string_view consumer);
  /// Forgets its pulls, and calls begin() later, or as soon as there is a server.
  void pause(bool is_brief = false);
  void stop(const outcome& why);
  /// Stops, if a repetition of the failed call cannot succeed. Pauses otherwise.
  void pause_or_stop(const outcome& failed);
  void report_caught_up() noexcept { context_.may_have_event = has_caught_up_ = true; }
  [[nodiscard]] bool is_patient() const noexcept { return is_patient_; }
  [[nodiscard]] reader_context& context() const noexcept { return context_; }

 private:
  enum class state : std::uint8_t { paused, asking, pulling, stopped };

  void set_deadline(clock::time_point when) noexcept {
    deadline_ = when;
    context_.deadline = std::min(context_.deadline, when);
  }
  void forget_pulls() noexcept;
  void pull_if_due();
  void on_status(int status, const protocol::message_view&);
  /// returns: whether the status names a limit of the consumer, which later pulls now respect.
  [[nodiscard]] bool adopts_limit(std::string_view description) noexcept;

  reader_context& context_;
  const std::string inbox_;  ///< ends with a dot; a pull's reply subject adds its number
  const std::uint64_t id_;
  std::uint32_t batch_;
  clock::duration lifetime_;  ///< of a pull
  state state_ = state::paused;
  clock::time_point deadline_{};
  std::string pull_subject_, reply_, body_;
  std::uint64_t last_pull_ = 0;
  std::uint64_t forgotten_pull_ = 0;  ///< the statuses of the pulls up to this one do not count
  std::uint64_t wanted_ = 0;          ///< messages that it has asked for, and has not taken yet
  std::uint64_t set_aside_ = 0;
  bool has_heard_ = false;  ///< since the last deadline
  /// It has worked, or a server has gone away. A lack of JetStream is then an outage, and no
  /// mistake.
  bool is_patient_ = false;
  bool has_caught_up_ = false;
  std::optional<outcome> failure_;
};

}  // namespace wirebird::client
