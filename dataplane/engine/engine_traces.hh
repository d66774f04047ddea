#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/api/engine_port.hh"
#include "dataplane/broker/insight/message_trace.hh"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace wirebird::engine {

class engine_session;

/// Makes the storage engine's steps a part of the node's trace event. Lives in the session of one
/// link to the engine, on its worker.
///
/// The engine gets a traced message with a private destination, and the node's event waits until
/// the engine's event has arrived there. If that takes too long, or if too many traces wait, the
/// node's event has an entry `js` with an error instead.
class engine_traces final : public broker::trace_collector, private timer {
 public:
  engine_traces(const engine_session& session, broker::engine_port& port,
                timer_wheel& timers) noexcept
      : session_(session), port_(port), timers_(timers) {}
  ~engine_traces() override;
  engine_traces(const engine_traces&) = delete;
  engine_traces& operator=(const engine_traces&) = delete;

  /// Applies what a CONNECT or an INFO says of the engine. `version` may be empty.
  void follow_engine(bool supports_tracing, std::string_view version) noexcept;
  /// The engine may have lost the interest in the private destinations.
  void forget_interest() noexcept { subscribed_accounts_.clear(); }
  /// Takes a message whose subject is a private destination. requires: no fan-out is running.
  void on_event(const broker::engine_message&, instant now);
  /// Ends the waits that would last until `deadline` at most. The next settle_traces() publishes
  /// their events. requires: as on_event().
  void expire(instant deadline, instant now);

  // trace_collector.
  [[nodiscard]] std::optional<std::string> begin(broker::message_trace&,
                                                 const broker::account_summary&,
                                                 std::string_view headers, instant now) override;
  void cancel(broker::message_trace&, std::string_view error) override;

 private:
  struct waiting_trace {
    broker::trace_record* record = nullptr;  ///< with one count of its holders
    accounts::account_id account = 0;        ///< in which the engine has got the message
    std::size_t bytes = 0;
    instant deadline{};
  };
  using waiting_map = std::map<std::uint64_t, waiting_trace>;

  void on_timer(instant now) override;
  /// returns: the destination of the next trace, in which the engine then sees interest.
  [[nodiscard]] std::string next_destination(const broker::account_summary&);
  /// returns: the record, with its count.
  broker::trace_record& remove(waiting_map::iterator) noexcept;
  /// returns: a new share of the trace, which settle_traces() finishes.
  [[nodiscard]] broker::message_trace& resume(waiting_map::iterator, instant now);

  const engine_session& session_;
  broker::engine_port& port_;
  timer_wheel& timers_;
  waiting_map waiting_;  ///< by the number in the destination, so the oldest comes first
  std::size_t waiting_bytes_ = 0;
  std::uint64_t last_number_ = 0;
  bool is_last_waiting_ = false;  ///< the last call of begin() has added a trace
  bool is_supported_ = false;
  bool keeps_trace_parent_ = false;
  std::set<accounts::account_id> subscribed_accounts_;
};

}  // namespace wirebird::engine
