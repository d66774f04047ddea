#pragma once

#include "dataplane/broker/api/engine_port.hh"
#include "dataplane/engine/deleted_subjects.hh"
#include "dataplane/engine/push_inboxes.hh"
#include "dataplane/engine/tracked_call.hh"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::engine {

/// What an API call waits for before it is written to the engine.
struct call_wait {
  /// A PONG has to confirm this number of the link's changes of interest and consumers.
  std::uint64_t changes = 0;
  /// A PONG has to confirm the backlog up to this position, which follows the acknowledgements of
  /// the call's consumer.
  std::uint64_t acknowledgements = 0;
  /// A PONG has to confirm the backlog up to this position, which follows the publishes that must
  /// precede the call. This wait ends after call_order::publish_wait_max.
  std::uint64_t publishes = 0;
  /// A PONG has to confirm this number of the link's messages, except for those in the backlog.
  /// This wait also ends after call_order::publish_wait_max.
  std::uint64_t messages = 0;
  /// A PONG has to confirm the backlog up to this position, which follows all messages that were
  /// there when an update arrived. call_order::on_stream_info() may end this wait.
  std::uint64_t backlog = 0;
  /// The engine has to answer the call with this reply subject. Usually empty.
  std::string response{};
  /// The call waits for `backlog`, or follows one that does. Each PONG restarts its time limit.
  bool is_patient = false;

  [[nodiscard]] bool includes_backlog() const noexcept {
    return acknowledgements > 0 || publishes > 0;
  }
};

/// Holds the API calls of one account until the engine has read what they depend on from that
/// account's link. wait_of() says what a call waits for, and take_due() releases it. README.md has
/// the rules and their reasons. The owner sends PINGs for as long as a call is held.
///
/// Invariants:
/// - The held calls are in the order of their arrival, and their `changes` and `messages` do not
///   decrease. So the calls that wait for nothing else keep their order.
/// - A PONG confirms only what preceded its PING: confirmed_ <= pinged_, and both only grow while
///   the link stays the same.
class call_order {
 public:
  /// After this time, a call or a response passes whatever it waits for.
  static constexpr duration hold_time_max = std::chrono::seconds(5);
  /// The wait for publishes ends before client libraries give up, which jnats does after 2 s.
  static constexpr duration publish_wait_max = std::chrono::milliseconds(1500);

  /// The link has carried a line that later calls have to follow.
  void on_change() noexcept { ++changes_; }
  /// The link is about to get a PING.
  void on_ping(broker::engine_link& link) noexcept {
    const std::uint64_t end = link.backlog_end();
    pinged_ = {changes_, link.message_count(), link.backlog_position()};
    if (end > pinged_.position) passed_backlog_end_ = end;
  }
  /// The engine has answered the latest PING.
  void on_pong(const tracked_calls&, instant now);
  /// The positions of one link mean nothing to the next.
  void forget_positions() noexcept;
  /// The result has to exist from the call that deletes streams until its response passes.
  [[nodiscard]] deleted_subjects::open_call begin_deletion() noexcept {
    return deleted_.begin_deletion();
  }
  /// The engine has withdrawn its interest in this subject from the link.
  void on_withdrawn(std::string_view subject, broker::engine_link&);

  /// `link`: null while the account has none. returns: nothing if the call may pass at once.
  [[nodiscard]] std::optional<call_wait> wait_of(const broker::api_request&,
                                                 broker::engine_link* link, const push_inboxes&,
                                                 const tracked_calls&);
  /// `text`: of the request, as the link takes it. requires: `wait` is from the last wait_of().
  /// returns: the number of the call.
  std::uint64_t hold(const broker::api_request&, std::string text, call_wait wait,
                     const tracked_calls&, instant now);
  /// The engine has described the stream that the call with this number updates. If the update
  /// keeps all subjects, it does not wait for the backlog.
  void on_stream_info(std::uint64_t number, std::string_view response);
  /// These two remove calls, and return their texts in the order of their arrival.
  [[nodiscard]] std::vector<std::string> take_due(const tracked_calls&, instant now);
  [[nodiscard]] std::vector<std::string> take_all();

  /// returns: the next time after `now` at which a wait for publishes ends; usually `never`.
  [[nodiscard]] instant next_publish_deadline(instant now) const noexcept;
  /// Whether a patient call with this reply subject is held.
  [[nodiscard]] bool holds(std::string_view reply) const noexcept;
  [[nodiscard]] bool empty() const noexcept { return held_.empty(); }
  [[nodiscard]] std::size_t held_bytes() const noexcept { return held_bytes_; }

 private:
  /// What precedes one PING on the link.
  struct progress {
    std::uint64_t changes = 0;
    std::uint64_t messages = 0;
    std::uint64_t position = 0;  ///< in the backlog
  };
  struct held_call {
    std::string text;
    call_wait wait;
    instant arrival;
    std::uint64_t number = 0;
    std::uint64_t sender = 0;
    std::string stream{};  ///< that a patient call changes; empty for other calls
    std::string reply{};   ///< likewise
  };
  /// A consumer call that has had to wait for the backlog. The engine runs calls in parallel, so
  /// later calls for that consumer wait for its response.
  struct delayed_call {
    std::string reply;  ///< empty if the response is not tracked; later calls then share `wait`
    call_wait wait;
    std::uint64_t sender = 0;
    bool holds_all_senders = false;
  };

  /// returns: the position of the acknowledgements that a consumer call has to follow; usually 0.
  [[nodiscard]] std::uint64_t acknowledgements_before(const broker::api_request&,
                                                      broker::engine_link&,
                                                      const push_inboxes&) const;
  /// Adds the publishes that a call has to follow; usually none.
  void add_publishes(call_wait&, const broker::api_request&, broker::engine_link&) const;
  /// Makes a call that changes a stream follow a patient call for that stream, or of its sender.
  void follow_patient_call(call_wait&, const broker::api_request&) const;
  [[nodiscard]] bool awaits_publishes(const call_wait&) const noexcept;
  /// returns: the delayed call that a consumer call has to follow; usually null.
  [[nodiscard]] const delayed_call* predecessor_of(const broker::api_request&,
                                                   const tracked_calls&) const;
  [[nodiscard]] bool is_finished(const delayed_call&, const tracked_calls&) const;
  [[nodiscard]] std::vector<std::string> take_if(const std::function<bool(const held_call&)>&);

  std::vector<held_call> held_;
  std::size_t held_bytes_ = 0;
  std::map<std::string, delayed_call, std::less<>> delayed_;  ///< the latest of each consumer
  deleted_subjects deleted_;
  std::uint64_t changes_ = 0;
  std::uint64_t calls_ = 0;  ///< that have been held
  /// The end of the latest backlog that a PING has passed. That PING has counted its messages.
  std::uint64_t passed_backlog_end_ = 0;
  progress pinged_;
  progress confirmed_;
  instant confirmed_at_{};
};

}  // namespace wirebird::engine
