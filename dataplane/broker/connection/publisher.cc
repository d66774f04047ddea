#include "dataplane/broker/connection/publisher.hh"

#include "dataplane/base/check.hh"
#include "dataplane/broker/connection/back_pressure/wait_ids.hh"
#include "dataplane/broker/connection/input/response_sampler.hh"
#include "dataplane/broker/connection/output/output_trace.hh"
#include "dataplane/broker/connection/slow_consumers/client_backlog.hh"
#include "dataplane/broker/limits.hh"
#include "protocol/writer.hh"

namespace wirebird::broker {

namespace {

/// A subscriber of this server asks for a wait again with the next message, but a peer repeats its
/// report only now and then. A publisher that often waits for a busy link would miss every report.
bool replaces_wait(const laggard& reported, const laggard& awaited) noexcept {
  return (reported.subscriber & ~awaited.subscriber & routed_subscriber_bit) != 0;
}

}  // namespace

void publisher::pause(pause_reason reason) noexcept {
  if (paused_ == 0) connection_->pause_reading();
  paused_ |= static_cast<std::uint16_t>(reason);
}

void publisher::hold(pause_reason reason) noexcept {
  paused_ |= static_cast<std::uint16_t>(reason);
}

void publisher::resume(pause_reason reason, instant now) {
  if (!is_open()) return;
  paused_ &= static_cast<std::uint16_t>(~static_cast<std::uint16_t>(reason));
  if (paused_ != 0) return;
  connection_->resume_reading();
  if (peer_ended_ && !left_unread_) close_at_end_of_stream(now);
}

void publisher::yield_if_late(std::size_t work, stream::task& resumer) noexcept {
  work += untimed_work_;
  untimed_work_ = static_cast<std::uint8_t>(work < changes_per_step ? work : 0);
  if (work < changes_per_step || !is_open() || terms_.is_control || flow_.tasks.has_time()) return;
  pause(pause_reason::turn);
  flow_.tasks.defer(resumer);
}

void publisher::on_read(std::size_t left_bytes, instant now) {
  left_unread_ = left_bytes > 0;
  if (!is_open()) return flow_.counts.input_discarded_bytes.add(left_bytes);
  if (peer_ended_ && may_read()) close_at_end_of_stream(now);
}

void publisher::on_end_of_stream(instant now) {
  peer_ended_ = true;
  // What waits for a verdict alone, and has nothing to say after it, needs none.
  const bool is_free = paused_ == 0 || paused_ == static_cast<std::uint16_t>(pause_reason::verdict);
  if (is_free && !left_unread_) close_at_end_of_stream(now);
}

void publisher::stop() {
  flow_.counts.input_discarded_bytes.add(connection_->pending().bytes);
  drain_.reset();
  keepalive_.disarm();
  flow().inputs.forget(*this);
  barrier_.unlink();
  if (requests_ != nullptr) requests_->stop();
  if (paced_ != nullptr) forget_waits();
  stop_output();
}

void publisher::reply(std::string_view bytes, instant now) {
  if (!is_open()) return;
  if (flow_.rules.trace) [[unlikely]]
    trace_reply(*this, bytes);
  if (flow_.memory_use.output_is_full()) [[unlikely]]
    flow_.replies_lack_room = true;
  if (has_policy() && pending_replies_ == nullptr && dropping().hold_reply(bytes, now)) [[unlikely]]
    return;
  if (pending_replies_ == nullptr && output().append_copy(as_bytes(bytes))) {
    on_output(now);
    return;
  }
  if (pending_replies_ == nullptr) pending_replies_ = std::make_unique<std::string>();
  pending_replies_->append(bytes);
  pause_for_memory(now);
}

void publisher::pause_for_memory(instant now) noexcept {
  if (list_hook<memory_wait_tag>::is_linked()) return;
  pause(pause_reason::memory);
  flow_.counts.reads_paused_no_memory.add();
  flow().inputs.wait(*this, now);
}

void publisher::on_memory(instant now) {
  if (!is_open()) return;
  if (pending_replies_ != nullptr) {
    if (!output().append_copy(as_bytes(*pending_replies_))) {
      flow().inputs.wait(*this, now);
      return;
    }
    pending_replies_.reset();
    on_output(now);
  }
  // The transport does not count the input that it is offering, so input_waits reads that amount
  // from admitted_bytes(). With several workers, the next read admits exactly that input.
  set_admitted_bytes(flow_.workers == 1 ? connection_->pending().bytes : 0);
  partial_since = now;
  resume(pause_reason::memory, now);
}

void publisher::pause_for_rate() noexcept {
  flow_.counts.rate_limit_pauses.add();
  keepalive_.forget_pings();
  pause(pause_reason::rate);
}

void publisher::on_rate_available(instant now) {
  partial_since = now;
  resume(pause_reason::rate, now);
}

void publisher::on_unfinished_in_shortage(instant now) {
  if (is_paused_for(pause_reason::rate) || is_paused_for(pause_reason::subscriber)) return;
  flow_.counts.partial_messages_evicted.add();
  close_with("-ERR 'Stale Connection'\r\n", "Stale Connection", close_reason::stale_connection,
             now);
}

void publisher::wait_for_responders() {
  if (barrier_.waits_for() != barrier_wait::none) return;  // for another copy of this request
  if (!is_open() || barrier_.passes(barrier_wait::responders, *flow().progress)) return;
  flow_.counts.pongs_delayed.add();
  pause(pause_reason::barrier);
}

void publisher::on_barrier(barrier_wait passed, instant now) {
  if (passed == barrier_wait::lanes) {
    resume(pause_reason::lanes, now);
    return;
  }
  // The last messages of a link's predecessor may have reached the lanes meanwhile.
  if (terms().link != link_class::none && passed == barrier_wait::pong) set_admitted_bytes(0);
  on_barrier_passed(passed, now);
  resume(pause_reason::barrier, now);
}

bool publisher::wait_for(const laggard& behind, std::uint64_t at_peer, instant now) {
  if (!is_open()) {  // it sends nothing more, but others like it may
    flow_.gates.on_wait(id(), behind, now + behind.wait_max, now);
    return true;
  }
  if (at_peer != 0 && pacing() != nullptr) {
    pacing()->stop_publisher(at_peer, behind, now);
    return true;
  }
  const bool is_shared = kind() == subscriber_kind::route || terms_.is_control;
  if (is_shared) return false;  // others wait for its messages, too
  if (drain_ != nullptr && !drain_->may_wait(now)) return true;  // it sends little more
  publisher_wait& wait =
      behind.cause == wait_cause::subscriber ? paced().for_subscriber : paced().for_window;
  if (has_outgrown(behind)) return true;
  if (wait.is_stopped() && !replaces_wait(behind, wait.waits_for)) return true;
  instant until = now + behind.wait_max;
  if (behind.cause != wait_cause::window) {
    until = paced_->rule.wait_for(behind, now);
    if (behind.cause != wait_cause::slow_window)
      (until > now ? flow_.counts.publishers_throttled : flow_.counts.publishers_not_throttled)
          .add();
  }
  if (until <= now) {
    flow_.gates.on_wait_shortened(id(), behind, now, now);
    return wait.is_stopped();
  }
  if (wait.is_stopped()) {
    wait.forget();
    paced_->rule.on_resumed(wait.since, now);
  }
  wait.waits_for = behind;
  wait.since = now;
  pause(pause_reason::subscriber);
  flow_.stopped.add(wait, until, flow_.timers);
  paced_->tried_bytes = 0;
  flow_.gates.on_wait(id(), behind, until, now);
  if (requests_ != nullptr) requests_->on_wait(now);
  return true;
}

paced_publisher& publisher::paced() {
  if (paced_ == nullptr) paced_ = std::make_unique<paced_publisher>(*this);
  return *paced_;
}

bool publisher::may_wait_for_turn(instant now) const noexcept {
  // The subscriber decides about a service whose other callers wait, so its message has to arrive.
  // The holder of the reserve would keep all other large messages waiting.
  return !terms_.is_control && (drain_ == nullptr || drain_->may_wait(now)) &&
         (requests_ == nullptr || requests_->flags() == 0) && !flow().inputs.holds_reserve(*this);
}

subscriber_wait& publisher::pause_for_turn(const laggard& behind, instant now) {
  publisher_wait& wait = paced().for_turn;
  WIREBIRD_ASSERT(!wait.is_stopped());
  wait.waits_for = behind;
  wait.since = now;
  pause(pause_reason::subscriber);
  flow_.counts.publishers_queued.add();
  if (requests_ != nullptr) requests_->on_wait(now);
  return wait;
}

void publisher::forget_waits() noexcept {
  for (publisher_wait* const each :
       {&paced_->for_subscriber, &paced_->for_window, &paced_->for_turn})
    each->forget();
}

std::uint8_t publisher::pace_flags() const noexcept {
  const unsigned level = wait_level() << protocol::flow_level_shift;
  const unsigned callers = requests_ == nullptr ? 0 : requests_->flags();
  return static_cast<std::uint8_t>(protocol::flow_wants_pace | level | callers);
}

// The usual request needs no stack frame.
[[gnu::flatten]] void publisher::on_request(std::string_view reply) {
  const publisher_ref& from = flow_.batch.from;
  if (reply.front() == '$' || requests_ == nullptr || (from.link != nullptr && from.at_peer == 0))
      [[unlikely]]
    return on_unusual_request(reply);
  requests_->on_request({connection_of(from), from.at_peer}, reply, flow_.batch.now);
}

[[gnu::noinline]] void publisher::on_unusual_request(std::string_view reply) {
  // The storage engine is no caller: it delivers again what is not acknowledged.
  if (reply.starts_with("$JS")) return;
  const open_batch& batch = flow_.batch;
  const bool is_unnamed = batch.from.link != nullptr && batch.from.at_peer == 0;
  const auto member = is_unnamed ? open_requests::member_by_inbox(reply) : batch.from.at_peer;
  served_requests().on_request({connection_of(batch.from), member}, reply, batch.now);
}

open_requests& publisher::served_requests() {
  if (requests_ == nullptr) {
    requests_ = std::make_unique<open_requests>(*this);
    if (awaited() != nullptr) requests_->on_wait(flow_.batch.now);
  }
  return *requests_;
}

[[gnu::noinline]] void subscriber::sample_request(subscription& by, std::string_view reply,
                                                  std::uint32_t more) {
  flow_.responses->sample(by, reply, more);
}

[[gnu::noinline]] void publisher::note_answer_of_service(std::string_view subject,
                                                         std::uint32_t count) noexcept {
  requests_->on_published(subject, count);
}

const laggard* publisher::awaited() const noexcept {
  if (paced_ == nullptr) return nullptr;
  for (const publisher_wait* const each :
       {&paced_->for_subscriber, &paced_->for_window, &paced_->for_turn})
    if (each->is_stopped()) return &each->waits_for;
  return nullptr;
}

bool publisher::has_outgrown(const laggard& behind) const noexcept {
  const unsigned requested = level_of(behind.subscriber);
  return requested != 0 && requested < wait_level();
}

void publisher::on_backlog(instant now) {
  if (paced_ == nullptr) return;
  for (publisher_wait* const each : {&paced_->for_subscriber, &paced_->for_turn})
    if (each->is_stopped() && (!each->is_armed() || each->deadline() > now) &&
        has_outgrown(each->waits_for))
      flow_.timers.arm(*each, now);
}

void publisher::on_wait_ended(instant now) {
  if (awaited() != nullptr) return;
  partial_since = now;
  resume(pause_reason::subscriber, now);
}

void publisher::stop_waiting(instant now) {
  if (!is_paused_for(pause_reason::subscriber)) return;
  forget_waits();
  on_wait_ended(now);
}

void publisher::on_delivered_to(std::uint64_t to, std::uint64_t rate, std::uint64_t at_peer,
                                instant now) {
  if (at_peer != 0 && pacing() != nullptr) pacing()->show_pace(at_peer, to, rate, now);
  if (paced_ == nullptr) return;
  paced_->rule.on_delivered(to, rate, now);
  // A wait began with the first subscriber of a message, and the others show only now.
  paced_->for_subscriber.reconsider(flow_.timers, now);
  paced_->for_window.reconsider(flow_.timers, now);
  paced_->for_turn.reconsider(flow_.timers, now);
}

bool publisher::send_ping(instant now) {
  if (!output().append_copy(as_bytes(protocol::ping_line))) return false;
  if (flow_.rules.trace) [[unlikely]]
    trace_reply(*this, protocol::ping_line);
  on_output(now);
  return true;
}

void publisher::close_as_stale(instant now) {
  if (!is_open() || is_about_to_close()) return;
  flow_.counts.stale_connections.add();
  if (terms_.link == link_class::route) flow_.counts.route_stale_connections.add();
  if (terms_.link == link_class::gateway) flow_.counts.gateway_stale_connections.add();
  if (is_leaf_connection(terms_.link)) flow_.counts.leaf_stale_connections.add();
  flow_.events.on_client_error(identity(), "Stale Connection");
  if (!terms_.is_mqtt) reply("-ERR 'Stale Connection'\r\n", now);
  close_after_input(close_reason::stale_connection, last_input_time_max, now);
}

void publisher::close_with(std::string_view line, std::string_view log_text, close_reason reason,
                           instant now) {
  if (!is_open()) return;
  if (!log_text.empty()) flow_.events.on_client_error(identity(), log_text);
  if (has_policy()) dropping().release_values(now);  // a library reads nothing behind an error
  if (!line.empty() && !terms_.is_mqtt) reply(line, now);
  close(reason, now);
}

}  // namespace wirebird::broker
