// The sender's part of the short path; sender.hh has its invariants.
#include "dataplane/base/check.hh"
#include "dataplane/tcp/limits.hh"
#include "dataplane/tcp/sending/sender.hh"

#include <cstdint>

namespace wirebird::tcp {

void sender::try_short_path() noexcept {
  if (snd_.una != snd_.nxt || !output_.empty() || snd_.wnd == 0 || agreed_.ecn || is_closing_ ||
      probe_owed_ || probes_ != 0 || timeouts_ != 0 || timed_ || path_mtu_until_ != never ||
      black_hole_.is_searching() || pacer_.next_at() != never || !losses_.is_at_rest())
    return;
  is_on_short_path_ = true;
  has_grown_window_ = losses_.has_grown_window();
}

[[gnu::noinline, gnu::flatten]] void sender::catch_up() noexcept {
  is_on_short_path_ = false;
  losses_.take_over(short_flight_);
  short_flight_.clear();
}

void sender::on_single_sent(instant now) noexcept {
  WIREBIRD_ASSERT(is_on_short_path_ && may_send_single() && !has_sent_all());
  if (snd_.una != snd_.nxt) {
    short_flight_.on_sent(snd_.nxt, now, rtt_.smoothed() / limits::flight_grain_fraction);
  } else {
    short_flight_.on_first_sent(now);
    if (has_grown_window_ && now - last_sent_at_ > rtt_.rto()) {
      losses_.on_idle();
      has_grown_window_ = false;
    }
  }
  const sequence end = snd_.una + static_cast<std::uint32_t>(output_.size());
  if (pacer::applies_to(rtt_.recent())) pace_single(bytes_between(snd_.nxt, end), now);
  if (!timed_) timed_ = {snd_.nxt, now};
  last_sent_at_ = now;
  snd_.nxt = end;
}

[[gnu::noinline]] void sender::pace_single(std::uint32_t size, instant now) noexcept {
  pacer_.on_sent(losses_.pace(), size, now);
}

instant sender::tail_probe_at() const noexcept {
  WIREBIRD_ASSERT(is_on_short_path_);
  if (short_flight_.is_lone() || !agreed_.sack_permitted || !rtt_.has_sample()) return never;
  return tail_probe::due_at(short_flight_.active_at(), rtt_.smoothed());
}

bool sender::is_plain_ack(const segment& arrived) const noexcept {
  const bool may_be_duplicate =
      arrived.ack == snd_.una && arrived.ack != snd_.nxt && arrived.payload_bytes == 0;
  return !may_be_duplicate && arrived.sack_count == 0 && arrived.window != 0 &&
         snd_.wl1 <= arrived.seq && has_sent_all();
}

bool sender::on_plain_ack(const segment& arrived, instant now) noexcept {
  WIREBIRD_ASSERT(is_on_short_path_ && snd_.una <= arrived.ack && arrived.ack <= snd_.nxt);
  take_window(arrived, now);
  if (arrived.ack == snd_.una) return false;
  measure(arrived, now);
  if (arrived.ack == snd_.nxt) {
    short_flight_.clear();
    output_.clear();
  } else {
    short_flight_.acknowledge_part(arrived.ack, now);
    output_.acknowledge(output_.begin_position() + bytes_between(snd_.una, arrived.ack));
  }
  snd_.una = arrived.ack;
  return true;
}

}  // namespace wirebird::tcp
