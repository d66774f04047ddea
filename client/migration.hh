#pragma once

#include "client/dialer.hh"
#include "client/reply_inbox.hh"
#include "client/route_barrier.hh"
#include "client/subscriptions.hh"

#include <memory>
#include <optional>

namespace wirebird::client {

/// Moves a session away from a server in lame duck mode. The session keeps reading the old
/// connection, and passes its output through here. The input of the new connection is stored until
/// the end, so only finish() and cancel() invalidate a message that the application holds.
class migration {
 public:
  /// All arguments must outlive the migration.
  migration(connection& old, server_pool&, const connect_settings&, const subscription_table&,
            const reply_inbox&, const std::string& call_inbox_line);

  /// Takes all steps that are due. `is_idle`: the application has handled all messages so far.
  void advance(bool is_idle);
  /// The same for a caller that must not wait. It looks up no name, and holds back no output.
  void advance_without_waiting();
  /// Whether a busy caller should advance now.
  [[nodiscard]] bool is_due() const noexcept { return clock::now() >= next_check_; }
  /// A move takes about ten steps, for which rare and short calls may not suffice. returns: once,
  /// after a long pause of the application, how long a call should stay for the move; else zero.
  [[nodiscard]] clock::duration take_catch_up_time() noexcept;
  void prepare_wait(wait_set&, bool is_idle);
  /// returns: whether a message or error of the old connection is not for the application.
  [[nodiscard]] bool take(const operation& received);

  void subscribe(std::string_view line, subscription_kind);
  void unsubscribe(std::string_view line);
  /// Whether messages go to hold() instead of the old connection.
  [[nodiscard]] bool is_holding() const noexcept { return stage_ >= stage::holding; }
  /// Throws a failure if the new server would refuse the message.
  void hold(const protocol::message_view&);
  [[nodiscard]] std::size_t held_bytes() const noexcept { return held_.size(); }
  /// Whether a PONG of the old server confirms all that the application has done.
  [[nodiscard]] bool allows_flush() const noexcept;

  [[nodiscard]] bool has_server() const noexcept { return new_ && !has_failed_; }
  [[nodiscard]] bool has_failed() const noexcept { return has_failed_; }
  [[nodiscard]] bool is_complete() const noexcept { return stage_ == stage::complete; }
  /// Whether a subscription may have missed messages.
  [[nodiscard]] bool has_gap() const noexcept { return has_gap_; }
  /// Gives the new connection all subscriptions, the held output and the stored input, also if the
  /// old connection has ended early. requires: has_server().
  [[nodiscard]] std::unique_ptr<connection> finish();
  /// Gives these to the old connection instead.
  void cancel();

 private:
  enum class stage : std::uint8_t {
    dialing,
    subscribing,  ///< the new server confirms the subscriptions that may overlap
    spreading,    ///< the cluster learns of them, so that no queue group is ever empty
    withdrawing,  ///< the last queue messages for the old server arrive
    leaving,      ///< the old subscriptions end, and their messages pass the new server
    answering,    ///< `allow_responses` permits a reply only on the connection of its request
    holding,      ///< output waits until the earlier messages have crossed the routes
    closing,      ///< the last input of the old connection arrives
    complete,
  };

  void run(bool may_wait, bool is_idle);
  /// returns: whether the present stage is over.
  [[nodiscard]] bool poll_stage(bool may_wait, bool is_idle);
  void enter(stage);
  void begin_withdrawing();
  /// Repeats the barrier until one has passed without a queue message from the old server.
  [[nodiscard]] bool poll_withdrawing();
  void read_new_connection();
  void send_subscriptions(bool overlapping);
  [[nodiscard]] bool overlaps(subscription_kind) const noexcept;
  [[nodiscard]] bool is_store_full() const noexcept;
  [[nodiscard]] bool is_confirmed() const noexcept;
  [[nodiscard]] bool has_answered(bool is_idle) const noexcept;

  connection& old_;
  const connect_settings& settings_;
  const subscription_table& subscriptions_;
  const reply_inbox& inbox_;
  const std::string& call_inbox_line_;
  std::optional<dialer> dialer_;
  std::unique_ptr<connection> new_;
  route_barrier barrier_;
  stage stage_ = stage::dialing;
  bool has_failed_ = false, has_gap_ = false, has_caught_up_ = false;
  bool needs_barrier_ = false;  ///< another one has to follow the present barrier
  std::uint64_t old_ping_ = 0, new_ping_ = 0;
  clock::time_point withdrawal_end_{}, answer_end_{}, next_check_ = clock::now(),
                                                      next_quick_check_{};
  byte_queue held_, stored_;
};

}  // namespace wirebird::client
