// The messages that a message_hold keeps for a link of the storage engine.
#include "dataplane/broker/hosts/inner_link.hh"

#include <chrono>
#include <optional>
#include <string>
#include <utility>

namespace wirebird::broker {

namespace {

/// A stopping engine sends its last responses and hands its leaderships over, and then closes its
/// links. Messages for it are lost during this time, so a stalled disk must not prolong it.
constexpr duration held_end_time_max = std::chrono::seconds(1);

}  // namespace

held_message inner_link::copy_of(const engine_message& message) const {
  std::string header_pieces;
  std::string payload_pieces;
  return {message.account.id,
          message.subject,
          message.reply,
          message.queues,
          headers(message, header_pieces),
          payload(message, payload_pieces)};
}

void inner_link::publish_released(instant now) {
  if (is_paused_for(pause_reason::turn)) resume(pause_reason::turn, now);
  while (hold_ != nullptr && hold_->next_released() != nullptr) {
    if (!may_read() || !publish_next_released(now)) {
      // The end of a pause causes no call.
      if (is_open()) flow_.timers.arm(*this, now + timer_wheel::tick);
      break;
    }
    yield_if_late(1, releasing_);
  }
  with_.peers.release();
  end_delay_.resume(now);
}

bool inner_link::publish_next_released(instant now) {
  const held_message& held = *hold_->next_released();
  publication source{.from = {.here = this, .link = source_of_held_, .does_not_wait = true},
                     .received = now};
  source.from.account = &flow_.tenants[held.account()];
  source.item.body = held.payload().data();
  source.item.total_size = static_cast<std::uint32_t>(held.payload().size());
  source.item.body_bytes = source.item.total_size + 2;  // of which only the payload is read
  std::optional<publication> message =
      released_.rebuild(source, held.subject(), held.reply(), held.headers());
  if (!message) return false;
  const std::string queues(held.queues());
  hold_->pop_released();
  message->hash_subject(with_.interest);
  link_session::publish(*message, queues, now);
  with_.output.end();
  return true;
}

bool inner_link::end_delay::waits(instant now) noexcept {
  if (link_.hold_ == nullptr || link_.hold_->is_empty()) return false;
  if (ends_at_ == never) link_.flow_.timers.arm(*this, ends_at_ = now + held_end_time_max);
  return now < ends_at_;
}

void inner_link::end_delay::on_end_of_stream(instant now) {
  is_at_end_ = true;
  if (!waits(now)) resume(now);
}

bool inner_link::end_delay::on_peer_gone(instant now) {
  is_peer_gone_ = waits(now);
  return is_peer_gone_ || link_.on_peer_gone(now);
}

void inner_link::end_delay::resume(instant now) {
  if ((!is_at_end_ && !is_peer_gone_) || !link_.is_open() || waits(now)) return;
  // The transport then reports again that the peer is gone.
  if (std::exchange(is_peer_gone_, false) && link_.may_read()) link_.connection_->resume_reading();
  if (std::exchange(is_at_end_, false)) link_.on_end_of_stream(now);
}

}  // namespace wirebird::broker
