#include "dataplane/broker/connection/keepalive.hh"

#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/limits.hh"

#include <algorithm>

namespace wirebird::broker {

namespace {

/// These links get PINGs whatever they send, so one that works in a single direction is found too.
bool is_always_pinged(link_class link) noexcept {
  return link == link_class::route || link == link_class::gateway || link == link_class::hub;
}

/// A slow reader cannot answer a PING that lies behind its backlog. A frozen one takes no output
/// once it has a backlog, because its buffers are full by then.
bool takes_backlog(const publisher& peer, instant since) noexcept {
  const auto backlog = std::min<std::uint64_t>(backlog_bytes_min, peer.flow().marks.backlog);
  return peer.output().size() > peer.unflushed_bytes() + backlog && peer.waits_since() > since;
}

/// A client cannot answer a PING in the middle of a message.
bool continues_upload(const publisher& peer, instant since) noexcept {
  return peer.list_hook<partial_input_tag>::is_linked() && peer.partial_since > since &&
         !is_always_pinged(peer.terms().link);
}

}  // namespace

void keepalive::start(instant now) {
  owner_.flow().timers.arm(*this, now + owner_.timeouts().ping_interval);
}

void keepalive::measure_soon(duration most, random& choices, instant now) {
  const duration wait = std::min(owner_.timeouts().ping_interval, most);
  const auto spread = static_cast<std::uint64_t>(wait.count()) * first_ping_jitter_percent / 100;
  const auto later = static_cast<duration::rep>(choices.below(spread + 1));
  owner_.flow().timers.arm(*this, now + wait + duration(later));
}

void keepalive::estimate_round_trip(duration handshake) noexcept {
  // Both ends of the handshake may lie in one iteration, which has one time.
  if (round_trip_ == duration::zero()) round_trip_ = std::max<duration>(handshake, 1us);
}

void keepalive::on_timer(instant now) {
  flow_control& shared = owner_.flow();
  const peer_timeouts timeouts = owner_.timeouts();
  const bool is_silent =
      now - std::max(owner_.last_input(), last_ping_in_) >= timeouts.ping_interval;
  const bool wants_round_trip = !has_pinged_ || now - last_ping_out_ > round_trip_age_max;
  const bool is_due = is_silent || wants_round_trip || is_always_pinged(owner_.terms().link);
  shared.timers.arm(*this, now + timeouts.ping_interval);
  // While the connection waits, answers to earlier PINGs stay unread.
  const bool waits =
      owner_.is_paused_for(pause_reason::subscriber) || owner_.is_paused_for(pause_reason::rate) ||
      owner_.is_paused_for(pause_reason::memory) || owner_.is_paused_for(pause_reason::first_list);
  const instant since = now - timeouts.ping_interval;
  // Single pauses of a long upload must not add up to `ping_max`.
  if (unanswered_ > 0 && continues_upload(owner_, since)) return forget_pings();
  if (waits || !is_due) return;
  if (unanswered_ > 0 && takes_backlog(owner_, since)) return;
  if (unanswered_ + 1 > timeouts.ping_max) {
    owner_.close_as_stale(now);
    return;
  }
  // Without memory for a PING there is enough other output, or the next PING will do.
  if (!owner_.send_ping(now)) return;
  has_pinged_ = true;
  last_ping_out_ = now;
  ++unanswered_;
  ++in_flight_;
}

void keepalive::request_receipt(instant now) {
  if (owner_.send_ping(now)) until_receipt_ = ++in_flight_;
}

}  // namespace wirebird::broker
