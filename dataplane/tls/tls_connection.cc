#include "dataplane/tls/tls_connection.hh"

#include "dataplane/tls/admission.hh"

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

namespace wirebird::tls {

namespace {

constexpr std::uint64_t all_output = std::numeric_limits<std::uint64_t>::max();
/// A timer that is so late shows that the worker did not run, and so did not read.
constexpr duration stall_min = std::chrono::milliseconds(100);
constexpr std::string_view throttled_line =
    "-ERR 'Connection throttling is active. Please try again later.'\r\n";

}  // namespace

tls_connection::tls_connection(tls_stage& in, stream::connection& below) noexcept
    : translating_filter(below, in.around_.memory, in.around_.timers, in.around_.tasks),
      stage_(in) {}

void tls_connection::accept(std::shared_ptr<const context> terms, instant now) {
  const duration delay = terms->rules().greeting_delay;
  patience_ = terms->rules().timeout;
  handshake_ =
      std::make_unique<handshake>(*this, engine_, std::move(terms), std::vector<std::string>());
  if (delay == duration::zero()) return greet(now);
  greets_later_ = delay != duration::max();
  stage_.around_.timers.arm(*this, now + (greets_later_ ? delay : patience_));
}

void tls_connection::connect(std::shared_ptr<const context> terms,
                             std::vector<std::string> server_names, std::uint64_t dial,
                             stream::dial_user& user) {
  patience_ = terms->rules().timeout;
  handshake_ =
      std::make_unique<handshake>(*this, engine_, std::move(terms), std::move(server_names));
  was_dialled_ = true;
  dial_ = dial;
  dial_user_ = &user;
  state_ = state::stepping;
  stage_.enqueue(*this);
}

void tls_connection::greet(instant now) {
  stage_.around_.timers.arm(*this, now + patience_);
  clear_until_ = all_output;
  enter(now);
  if (!is_open()) return leave_handshake(state::over);
  clear_until_ = output().end_position();
  if (handshake_->terms().rules().allows_plain || passes_rate_limit(now)) flush(now);
}

void tls_connection::enter(instant now) {
  stream::handler* const session =
      was_dialled_ ? std::exchange(dial_user_, nullptr)->on_dialled(dial_, *this, now)
                   : stage_.inside_.on_accepted(*this, now);
  if (session == nullptr) return abort(now);
  attach(*session);
}

bool tls_connection::passes_rate_limit(instant now) {
  if (handshake_->terms().admits_handshake(now)) return true;
  if (has_user() && clear_until_ == output().end_position() &&
      output().append_copy(as_bytes(throttled_line)))
    clear_until_ = output().end_position();
  fail(counts().throttled, stream::end_reason::throttled, "Rejected due to TLS rate limiting", now);
  return false;
}

void tls_connection::on_first_byte(std::uint8_t first, instant now) {
  const bool allows_plain = handshake_->terms().rules().allows_plain;
  if (first != handshake_record_type && allows_plain) return stay_plain(now);
  if (first != handshake_record_type)  // Go's words
    return fail_handshake(counts().handshake_failures,
                          "tls: first record does not look like a TLS handshake", now);
  const bool was_counted = has_user() && !allows_plain;  // by greet()
  if (!was_counted && !passes_rate_limit(now)) return;
  if (std::exchange(greets_later_, false)) stage_.around_.timers.arm(*this, now + patience_);
  state_ = state::gathering;
}

void tls_connection::stay_plain(instant now) {
  counts().plain.add();
  leave_handshake(state::plain);
  handshake_.reset();
  clear_until_ = all_output;
  facts_.ready_at = now;
  if (!has_user()) enter(now);
  wake();
}

void tls_connection::gather(slice_queue& input, instant now) {
  if (const std::string_view fault = handshake_->gather(input); !fault.empty())
    return fail_handshake(counts().handshake_failures, fault, now);
  if (!has_begun_ && handshake_->unused().size() > hello_bytes_in_shortage_max &&
      stage_.around_.is_heap_full())
    return fail_handshake(counts().handshake_failures, "no memory for so long a hello", now);
  if (!handshake_->has_whole_record()) return;
  // The records may have waited for a stalled worker, so some time is always left for the next.
  patience_ = std::max(deadline() - now, handshake_->terms().rules().timeout / 4);
  disarm();
  state_ = state::stepping;
  // Data and the end of the stream may follow the last step, and must wait for it. A peer that
  // leaves before the first step saves the helpers its handshake.
  if (has_begun_) hold_input();
  stage_.enqueue(*this);
}

handshake& tls_connection::begin_step() noexcept {
  if (!std::exchange(has_begun_, true)) ++stage_.begun_;
  is_with_helper_ = true;
  return *handshake_;
}

void tls_connection::end_step(instant now) {
  is_with_helper_ = false;
  if (is_gone_) return stage_.connections_.retire(*this);
  if (state_ != state::stepping || !is_open()) return;
  if (handshake_->awaits_responder()) return wait_for_responder(now);
  handshake::result& last = handshake_->last();
  if (last.needs_staple) return stage_.enqueue(*this);
  if (last.verdict && !last.verdict->is_admitted) {
    wake();
    return fail_handshake(counts().certificates_refused, last.verdict->reason, now);
  }
  if (!below().output().append_copy(std::exchange(last.answer, {})))
    return fail_handshake(counts().handshake_failures, "no memory", now);
  below().flush(now);
  wake();
  if (last.ended == outcome::done) return finish_handshake(now);
  if (last.ended != outcome::needs_input)
    return fail_handshake(counts().handshake_failures, last.error, now);
  state_ = state::gathering;
  stage_.around_.timers.arm(*this, now + patience_);
}

/// The connection polls, so it holds no place in the helpers' queue and may end at any time.
void tls_connection::wait_for_responder(instant now) {
  constexpr std::uint8_t pause_ms_max = 50;
  if (handshake_->last().ended == outcome::done) leave_handshake(state::stepping);
  if (responder_pause_ms_ < pause_ms_max) ++responder_pause_ms_;
  stage_.around_.timers.arm(*this, now + std::chrono::milliseconds(responder_pause_ms_));
}

void tls_connection::finish_handshake(instant now) {
  facts_ = std::move(handshake_->last().facts);
  facts_.ready_at = now;
  facts_.came_first = !has_user();
  leave_handshake(state::secured);
  review(now);
  if (state_ != state::secured) return;
  counts().handshakes.add();
  if (engine_.is_resumed()) counts().resumed.add();
  if (!has_user()) enter(now);
}

void tls_connection::review(instant now) {
  const context* terms = stage_.context_.get();
  if (has_own_terms_) terms = handshake_ == nullptr ? nullptr : &handshake_->terms();
  if (state_ != state::secured || !is_open() || terms == nullptr) return;
  const std::string_view why = objection_to(facts_.peer.get(), terms->rules(), was_dialled_);
  if (why.empty()) return;
  const std::string subject = facts_.peer ? about_subject(facts_.peer->subject) : "";
  fail_handshake(counts().certificates_refused, std::string(why) + subject, now);
}

void tls_connection::on_timer(instant now) {
  if (!is_open()) return;
  if (state_ == state::stepping) return end_step(now);
  if (std::exchange(greets_later_, false)) return greet(now);
  if (now - deadline() > stall_min && !std::exchange(was_held_up_, true))
    return stage_.around_.timers.arm(*this, now + handshake_->terms().rules().timeout);
  if (state_ == state::silent && handshake_->terms().rules().allows_plain) return stay_plain(now);
  fail_handshake(counts().handshake_timeouts, "timeout", now);
}

void tls_connection::fail_handshake(counter& count, std::string_view why, instant now) {
  fail(count, stream::end_reason::tls_failed, "TLS handshake error: " + std::string(why), now);
}

void tls_connection::fail(counter& count, stream::end_reason reason, const std::string& why,
                          instant now) {
  count.add();
  stage_.around_.failures.on_tls_failure(remote(), why);
  if (dial_user_ != nullptr) std::exchange(dial_user_, nullptr)->on_dial_failed(dial_, why, now);
  leave_handshake(state::over);
  end_input(reason);
}

void tls_connection::leave_handshake(state next) noexcept {
  state_ = next;
  disarm();
  list_hook<waiting_tag>::unlink();
  if (std::exchange(has_begun_, false)) --stage_.begun_;
}

void tls_connection::give_up(instant now) {
  if (!is_in_handshake()) return;
  leave_handshake(state::over);
  if (!has_user()) close(now);
}

/// Only counted: balancers probe all the time, and many clients send no close_notify.
void tls_connection::count_peer_gone() noexcept {
  if (std::exchange(has_peer_ended_, true)) return;
  if (is_in_handshake())
    (state_ == state::silent ? counts().probes : counts().abandoned).add();
  else if (state_ == state::secured)
    (engine_.is_within_record() ? counts().truncated : counts().closed_without_alert).add();
}

void tls_connection::on_end_of_stream(instant) {
  is_end_deferred_ = has_input_left_;
  if (is_end_deferred_) return;
  if (is_open()) count_peer_gone();
  const bool has_failed =
      is_in_handshake() && (state_ != state::silent || !handshake_->terms().rules().allows_plain);
  if (is_in_handshake()) leave_handshake(state::over);
  end_input(has_failed ? stream::end_reason::tls_failed : stream::end_reason::peer_closed);
}

void tls_connection::on_gone(stream::end_reason reason, instant now) {
  if (reason == stream::end_reason::peer_reset) count_peer_gone();
  leave_handshake(state::over);
  if (dial_user_ != nullptr)
    dial_user_->on_dial_failed(dial_, "TLS handshake error: " + std::string(to_string(reason)),
                               now);
  is_gone_ = true;
  --stage_.open_;
  if (!is_with_helper_) stage_.connections_.retire(*this);
}

}  // namespace wirebird::tls
