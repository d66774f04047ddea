#include "dataplane/engine/engine_traces.hh"

#include "dataplane/engine/engine_session.hh"
#include "dataplane/engine/engine_trace_event.hh"
#include "protocol/engine_events.hh"
#include "protocol/route/leaf.hh"
#include "protocol/trace_headers.hh"

#include <array>
#include <charconv>
#include <chrono>
#include <utility>

namespace wirebird::engine {

using broker::message_trace;
using broker::trace_record;

namespace {

/// `nats trace` and `wirebird trace` wait for 5 s.
constexpr duration engine_trace_wait_max = std::chrono::seconds(4);
constexpr std::size_t waiting_trace_bytes_max = 16 * 1024 * 1024;
constexpr std::size_t waiting_trace_overhead_bytes = 1024;

}  // namespace

engine_traces::~engine_traces() {
  for (const auto& [number, each] : waiting_)
    static_cast<void>(message_trace(*each.record, {}).finish());
}

/// Engines before 2.12.12 rename the header `traceparent` of a message that they trace and store.
void engine_traces::follow_engine(bool supports_tracing, std::string_view version) noexcept {
  is_supported_ = is_supported_ || supports_tracing;
  if (version.empty()) return;
  const auto numbers = protocol::read_version(version);
  keeps_trace_parent_ = numbers && *numbers >= std::array<unsigned, 3>{2, 12, 12};
}

std::optional<std::string> engine_traces::begin(message_trace& trace,
                                                const broker::account_summary& account,
                                                std::string_view headers, instant now) {
  is_last_waiting_ = false;
  const auto skip = [&trace](std::string_view reason, std::string_view block) {
    const std::string outcome = trace.is_trace_only() ? "Not delivered" : "Not traced";
    trace.add_storage({}, {}, false, outcome + " because " + std::string(reason));
    return trace.is_trace_only() ? std::nullopt : std::optional<std::string>(block);
  };
  const bool names_destination = protocol::read_trace_request(headers, false).has_value();
  if (!is_supported_ || (!names_destination && !keeps_trace_parent_))
    return skip("the storage engine does not support message tracing", headers);
  const auto with_destination = [headers](std::string_view destination) {
    return protocol::with_header(headers, protocol::trace_destination_header, destination);
  };
  trace_record& record = trace.record();
  const std::size_t bytes = waiting_trace_overhead_bytes + record.request.size() +
                            record.destination.size() + record.entry_bytes.load();
  if (waiting_bytes_ + bytes > waiting_trace_bytes_max)
    return skip("too many traces wait for the storage engine",
                names_destination ? with_destination(protocol::trace_disabled) : headers);
  std::string edited = with_destination(next_destination(account));
  // `Nats-Trace-Only` has no effect beside `traceparent` alone, and must not gain one.
  if (const auto request = protocol::read_trace_request(edited, false);
      !request || request->is_trace_only != trace.is_trace_only())
    return skip("the message has Nats-Trace-Only without a destination", headers);
  ++record.holders;
  waiting_.emplace(last_number_,
                   waiting_trace{&record, account.id, bytes, now + engine_trace_wait_max});
  waiting_bytes_ += bytes;
  is_last_waiting_ = true;
  if (!is_armed()) timers_.arm(*this, now + engine_trace_wait_max);
  return edited;
}

void engine_traces::cancel(message_trace& trace, std::string_view error) {
  // `trace` still has a count of its own.
  if (std::exchange(is_last_waiting_, false)) --remove(waiting_.find(last_number_)).holders;
  trace.add_storage({}, {}, false, error);
}

/// A stream may finish with a message after its link has been replaced, hence the link's ID.
std::string engine_traces::next_destination(const broker::account_summary& account) {
  const std::string front = std::string(broker::engine_message::trace_prefix) +
                            std::to_string(session_.link().id()) + ".";
  if (subscribed_accounts_.insert(account.id).second)
    session_.link().write((session_.is_route() ? "RS+ " + std::string(account.name) : "LS+") + " " +
                          front + "*\r\n");
  return front + std::to_string(++last_number_);
}

void engine_traces::on_event(const broker::engine_message& message, instant now) {
  const std::string_view subject = message.subject;
  std::uint64_t number = 0;
  std::from_chars(subject.data() + subject.rfind('.') + 1, subject.data() + subject.size(), number);
  const auto found = waiting_.find(number);
  if (found == waiting_.end() || found->second.account != message.account.id) return;
  std::string pieces;
  const auto steps = read_engine_trace_event(session_.link().payload(message, pieces));
  message_trace& trace = resume(found, now);
  if (steps) {
    for (const traced_storage& each : *steps)
      trace.add_storage(each.stream, each.subject, each.has_no_interest, each.error);
  } else {
    trace.add_storage({}, {}, false, protocol::engine_trace_missing);
  }
  port_.settle_traces(now);
}

void engine_traces::expire(instant deadline, instant now) {
  while (!waiting_.empty() && waiting_.begin()->second.deadline <= deadline)
    resume(waiting_.begin(), now).add_storage({}, {}, false, protocol::engine_trace_missing);
  if (!waiting_.empty()) timers_.arm(*this, waiting_.begin()->second.deadline);
}

void engine_traces::on_timer(instant now) {
  expire(now, now);
  port_.settle_traces(now);
}

trace_record& engine_traces::remove(waiting_map::iterator which) noexcept {
  trace_record& record = *which->second.record;
  waiting_bytes_ -= which->second.bytes;
  waiting_.erase(which);
  if (waiting_.empty()) disarm();
  return record;
}

message_trace& engine_traces::resume(waiting_map::iterator which, instant now) {
  return port_.resume_trace(remove(which), now);
}

}  // namespace wirebird::engine
