#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/publish/link_output.hh"
#include "dataplane/broker/publish/publication.hh"
#include "dataplane/broker/trace/message_trace.hh"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace wirebird::broker {

class link_session;
struct broker_state;

/// Makes the storage engine's steps a part of the node's trace event. Lives in the session of one
/// link to the engine, on its worker.
///
/// The engine gets a traced message with a private destination, and the node's event waits until
/// the engine's event has arrived there. If that takes too long, or if too many traces wait, the
/// node's event has an entry `js` with an error instead.
class engine_traces final : public trace_collector, private timer {
 public:
  /// The private destinations. No stream with acknowledgements can have such a subject.
  static constexpr std::string_view prefix = "$SYS._T.";

  engine_traces(link_session& link, broker_state& state) noexcept : link_(link), state_(state) {}
  ~engine_traces() override;
  engine_traces(const engine_traces&) = delete;
  engine_traces& operator=(const engine_traces&) = delete;

  void set_engine_version(std::string_view version) noexcept;
  /// The engine may have lost the interest in the private destinations.
  void forget_interest() noexcept { subscribed_accounts_.clear(); }
  /// Takes a message whose subject begins with `prefix`. requires: no fan-out is running.
  void on_event(const publication&, instant now);
  /// Ends the waits that would last until `deadline` at most. The next tracer::settle() publishes
  /// their events. requires: as on_event().
  void expire(instant deadline, instant now);

  // trace_collector.
  [[nodiscard]] std::optional<std::string> begin(message_trace&, const account_state&,
                                                 std::string_view headers, instant now) override;
  void cancel(message_trace&, std::string_view error) override;

 private:
  struct waiting_trace {
    trace_record* record = nullptr;  ///< with one count of its holders
    account_id account = 0;          ///< in which the engine has got the message
    std::size_t bytes = 0;
    instant deadline{};
  };
  using waiting_map = std::map<std::uint64_t, waiting_trace>;

  void on_timer(instant now) override;
  /// returns: the destination of the next trace, in which the engine then sees interest.
  [[nodiscard]] std::string next_destination(const account_state&);
  /// returns: the record, with its count.
  trace_record& remove(waiting_map::iterator) noexcept;
  /// returns: a new share of the trace, which tracer::settle() finishes.
  [[nodiscard]] message_trace& resume(waiting_map::iterator, instant now);

  link_session& link_;
  broker_state& state_;
  waiting_map waiting_;  ///< by the number in the destination, so the oldest comes first
  std::size_t waiting_bytes_ = 0;
  std::uint64_t last_number_ = 0;
  bool is_last_waiting_ = false;  ///< the last call of begin() has added a trace
  bool keeps_trace_parent_ = false;
  std::set<account_id> subscribed_accounts_;
};

}  // namespace wirebird::broker
