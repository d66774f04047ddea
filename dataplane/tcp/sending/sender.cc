#include "dataplane/tcp/sending/sender.hh"

#include "dataplane/tcp/limits.hh"

#include <algorithm>
#include <chrono>

namespace wirebird::tcp {

namespace {

// RFC 5681 2, for an ACK of SND.UNA.
bool is_duplicate(const segment& arrived, const send_variables& snd) noexcept {
  const std::uint32_t offered = std::uint32_t{arrived.window} << snd.shift;
  return snd.nxt > snd.una && arrived.length() == 0 && offered == snd.wnd && snd.wnd > 0;
}

}  // namespace

sender::sender(environment& env, stream::send_queue& output, const four_tuple& tuple,
               const handshake& agreed) noexcept
    : env_(env),
      output_(output),
      tuple_(tuple),
      agreed_(agreed),
      snd_{.iss = agreed.iss, .una = agreed.iss, .nxt = agreed.iss, .mss = full_segment(agreed)},
      rtt_(env.settings),
      losses_(snd_, agreed, rtt_, env.counts) {}

void sender::start(std::optional<instant> syn_sent_at) noexcept {
  losses_.start();
  snd_.nxt = snd_.iss + 1;
  owes_syn_ = false;
  snd_.shift = agreed_.shift.value_or(0);
  if (syn_sent_at)
    timed_ = {snd_.iss, *syn_sent_at};
  else
    rtt_.start_slow();
}

void sender::on_peer_syn(const segment& syn) noexcept {
  snd_.mss = full_segment(agreed_);
  snd_.shift = agreed_.shift.value_or(0);
  losses_.start();
  snd_.wnd = snd_.wnd_max = syn.window;  // never scaled in a SYN
  snd_.wl1 = syn.seq;
  snd_.wl2 = syn.ack;
  // Simultaneous open: our SYN goes out again, now with an ACK.
  if (!syn.has(flag::ack)) owes_syn_ = true;
}

void sender::on_syn_sent(instant now) noexcept {
  note_sent(snd_.una, snd_.una + 1, now);
  owes_syn_ = false;
}

void sender::on_syn_acknowledged(const segment& arrived, instant now) {
  // The ACK of a SYN-ACK may have been lost. What comes in its place comes when the peer has text,
  // or in answer to another SYN-ACK, and echoes the first one: neither tells a round trip.
  const bool is_prompt = arrived.has(flag::syn) || (timed_ && arrived.payload_bytes == 0);
  if (is_prompt) measure(arrived, now);
  timed_.reset();
  snd_.una = snd_.iss + 1;
  // After a timeout, or in a simultaneous open, our SYN may wait for room to go again.
  owes_syn_ = false;
  is_open_ = true;
  recall_path_mtu(now);
  // The SYN's window was not scaled; that of other segments is, and counts whatever its number.
  if (!arrived.has(flag::syn)) take_window(arrived, now);
}

sequence sender::data_end() const noexcept {
  // Before ESTABLISHED the SYN is in front of the data and still unacknowledged.
  if (!is_open_) return snd_.una;
  if (fin_) return later(*fin_, snd_.una);
  // No further than sequence numbers reach; no window lets as much be sent.
  return snd_.una + static_cast<std::uint32_t>(std::min(output_.size(), limits::output_in_reach));
}

bool sender::owes_fin() const noexcept {
  return is_closing_ && !fin_ && snd_.nxt == data_end();
}

/// Payload of the next segment: what the peer's window and the congestion window leave, full
/// segments only unless the data ends or half of the largest window ever seen is filled (RFC 9293
/// 3.8.6.2.1). There is no Nagle: the handler has corked its output already.
std::uint32_t sender::sendable() const noexcept {
  const std::uint32_t unsent = bytes_between(snd_.nxt, data_end());
  if (unsent == 0) return 0;
  const std::uint32_t by_congestion = losses_.window_left();
  const std::uint32_t by_window = snd_.window_left();
  std::uint32_t full = snd_.mss;
  if (snd_.wnd_max / 2 < full) [[unlikely]]
    full = snd_.full_segment();
  const std::uint32_t size = std::min({unsent, full, by_window, by_congestion});
  if (size == full || size == unsent) return size;
  if (by_window <= by_congestion && size >= snd_.wnd_max / 2) return size;
  return 0;
}

/// Payload of a large segment: as many segments as would leave one by one, and as a frame can refer
/// to. requires: a full segment may leave.
std::uint32_t sender::sendable_at_once(instant now) const noexcept {
  const std::uint32_t unsent = bytes_between(snd_.nxt, data_end());
  const std::uint32_t wanted = std::min({unsent, snd_.window_left(), losses_.window_left(),
                                         std::max(env_.out.large_bytes_max, 2 * snd_.mss)});
  const std::uint32_t size =
      output_.reach(output_.begin_position() + bytes_between(snd_.una, snd_.nxt),
                    pacer_.allowed(losses_.pace(), wanted, now), frame::attached_pieces_max);
  return size == unsent ? size : std::max(size - size % snd_.mss, snd_.mss);
}

/// A segment of up to `most` bytes of text from `at` on; the FIN follows the last.
sender::piece sender::piece_at(stage what, sequence at, std::uint32_t most) const noexcept {
  const std::uint32_t left = bytes_between(at, data_end());
  const std::uint32_t size = std::min({left, most, what == stage::text ? most : snd_.mss});
  return {.what = what,
          .fin = is_closing_ && size == left,
          .is_last = size == left,
          .size = size,
          .at = at,
          .position = output_.begin_position() + bytes_between(snd_.una, at)};
}

std::optional<sender::piece> sender::next(stage& from, instant now) noexcept {
  if (from == stage::repair) {
    if (const auto found = next_repair()) return found;
    from = stage::probe;
    if (now >= path_mtu_until_) forget_path_mtu();
    if (snd_.nxt == snd_.una && data_end() > snd_.nxt && now - last_sent_at_ > rtt_.rto())
      losses_.on_idle();
  }
  if (from == stage::probe) {
    from = stage::text;
    if (const auto found = probe_owed_ ? next_window_probe() : next_tail_probe()) return found;
  }
  return next_text(now);
}

// Lost text at the end of what was sent fills its segment with what follows.
std::optional<sender::piece> sender::next_repair() const noexcept {
  if (!losses_.has_lost()) return std::nullopt;
  const sack_block lost = losses_.next_repair(sendable() > 0);
  if (lost.begin == lost.end) return std::nullopt;
  const std::uint32_t size = lost.end == snd_.nxt ? snd_.mss : bytes_between(lost.begin, lost.end);
  const std::uint32_t by_window = bytes_between(lost.begin, snd_.una + snd_.wnd);
  const piece found = piece_at(stage::repair, lost.begin, std::min(size, by_window));
  if (found.size == 0 && !found.fin) return std::nullopt;
  return found;
}

std::optional<sender::piece> sender::next_window_probe() noexcept {
  // One byte is enough; where a part of a segment fits, it goes.
  const sequence at = losses_.has_lost() ? losses_.first_lost() : snd_.nxt;
  const std::uint32_t left = bytes_between(at, snd_.una + snd_.wnd);
  piece found = piece_at(stage::probe, at, std::max(left, 1U));
  probe_owed_ = found.size > 0;
  if (!probe_owed_) return std::nullopt;
  found.fin = found.fin && found.size <= left;
  return found;
}

// RFC 8985 7.3: new text if there is some, else the last segment once more.
std::optional<sender::piece> sender::next_tail_probe() noexcept {
  if (!losses_.owes_tail_probe()) return std::nullopt;
  const sequence end = data_end();
  const std::uint32_t fresh = std::min(bytes_between(snd_.nxt, end), snd_.window_left());
  if (fresh > 0) return piece_at(stage::probe, snd_.nxt, fresh);
  const sequence last = later(snd_.una, earlier(end, snd_.nxt) - snd_.mss);
  const piece found = piece_at(stage::probe, last, bytes_between(last, snd_.nxt));
  if (found.size > 0 || found.fin) return found;
  losses_.cancel_tail_probe();
  return std::nullopt;
}

std::optional<sender::piece> sender::next_text(instant now) noexcept {
  const std::uint32_t size = sendable();
  // Output of at most one MSS is no burst, and the short path does not hold it back either.
  if (size > 0 && output_.size() > snd_.mss && !pacer_.may_send(losses_.pace(), now))
    return std::nullopt;
  // CWR leaves in a single segment, because some devices would copy it to all that they cut.
  if (size == snd_.mss && env_.out.sends_large() && !black_hole_.is_searching() &&
      !losses_.owes_cwr() && size + timestamps_bytes >= limits::large_segment_mss_min)
    return piece_at(stage::text, snd_.nxt, sendable_at_once(now));
  if (size > 0 || owes_fin()) return piece_at(stage::text, snd_.nxt, size);
  losses_.on_stopped();
  return std::nullopt;
}

bool sender::on_sent(const piece& sent, instant now) noexcept {
  const sequence text_end = sent.at + sent.size;
  const sequence end = text_end + (sent.fin ? 1U : 0U);
  if (sent.fin && !fin_) fin_ = text_end;
  const bool is_window_probe = sent.what == stage::probe && probe_owed_;
  const bool repeats_first = sent.at == snd_.una && sent.at < snd_.nxt;
  if (is_window_probe && end > snd_.una + snd_.wnd) {
    // Into a closed window it is not in flight: it will be sent again as part of the data.
    env_.counts.window_probes.add();
    losses_.on_refused(sent.at, end, now);
  } else {
    if (sent.what == stage::probe && !is_window_probe) losses_.on_tail_probe_sent(sent.at, end);
    losses_.on_sent(sent.at, end, now);
    pacer_.on_sent(losses_.pace(), sent.size, now);
    // A probe that leaves before the timeout is often caused by a delayed ACK, and shows no loss.
    if (sent.at < snd_.nxt &&
        (sent.what != stage::probe || now - last_sent_at_ >= env_.settings.rto_min))
      repaired_bytes_ += sent.size;
  }
  if (is_window_probe) probe_owed_ = false;
  if (const sequence edge = snd_.una + snd_.wnd; end > edge || snd_.beyond != 0) [[unlikely]] {
    const sequence within = later(snd_.nxt - snd_.beyond, earlier(end, edge));
    snd_.beyond = static_cast<std::uint16_t>(bytes_between(within, later(snd_.nxt, end)));
  }
  note_sent(sent.at, end, now);
  return repeats_first || sent.what == stage::probe;
}

void sender::note_sent(sequence at, sequence end, instant now) noexcept {
  last_sent_at_ = now;
  black_hole_.on_sent(end, packet_bytes() - snd_.mss + bytes_between(at, end));
  if (at < snd_.nxt) {
    env_.counts.retransmitted.add();
    ++retransmitted_;
    if (timed_ && at <= timed_.at) timed_.reset();  // Karn: its ACK would be ambiguous
  } else if (!timed_) {
    timed_ = {at, now};
  }
  snd_.nxt = later(snd_.nxt, end);
}

sender::ack_effect sender::on_ack(const segment& arrived, instant now) {
  ack_effect effect{.is_new = arrived.ack > snd_.una};
  if (!effect.is_new && arrived.ack != snd_.una) return effect;
  const std::uint32_t count = bytes_between(snd_.una, arrived.ack);
  const bool duplicates = !effect.is_new && is_duplicate(arrived, snd_);
  if (effect.is_new) {
    // lwIP takes the byte of each probe although its application reads nothing. As progress, that
    // would keep a stuck subscriber from its write deadline, and the probes from backing off.
    const bool takes_only_probe =
        snd_.wnd == 0 && arrived.window == 0 && count == 1 && output_.size() > 1;
    const auto probes = probes_;
    effect.has_progress = acknowledge(arrived, now) > 0 && !takes_only_probe;
    if (takes_only_probe) probes_ = probes;
    if (const std::uint32_t size = black_hole_.on_ack(snd_.una); size != 0) set_packet_bytes(size);
  }
  // A segment that moves SND.UNA, whatever its number: it may be a repetition, and with the old
  // window and the new SND.UNA we would send beyond the edge.
  if (effect.is_new || snd_.wl1 < arrived.seq ||
      (snd_.wl1 == arrived.seq && snd_.wl2 <= arrived.ack))
    take_window(arrived, now);
  losses_.on_ack(arrived, count, duplicates, now);
  return effect;
}

std::uint32_t sender::acknowledge(const segment& arrived, instant now) {
  const std::uint32_t count = bytes_between(snd_.una, arrived.ack);
  const std::uint32_t data = count - (fin_ && arrived.ack > *fin_ ? 1U : 0U);
  measure(arrived, now);
  output_.acknowledge(output_.begin_position() + data);
  snd_.una = arrived.ack;
  if (snd_.una == snd_.nxt) snd_.beyond = 0;
  probes_ = 0;
  timeouts_ = 0;
  return data;
}

// A round-trip sample (RFC 6298 3): from the timed segment, exact; or, where a repetition made
// that ambiguous, from the peer's echo of our timestamp (RFC 7323 4), good to a millisecond.
void sender::measure(const segment& arrived, instant now) {
  if (timed_) {
    if (arrived.ack <= timed_.at) return;
    rtt_.sample(now - timed_.sent_at);
    timed_.reset();
    return;
  }
  if (agreed_.stamps && arrived.stamps) measure_by_echo(arrived.stamps->echo, now);
}

[[gnu::noinline]] void sender::measure_by_echo(std::uint32_t echo, instant now) {
  const std::uint32_t ms = timestamp_at(agreed_.ts_offset, now) - echo;
  const auto longest =
      std::chrono::duration_cast<std::chrono::milliseconds>(env_.settings.user_timeout);
  if (echo == 0 || ms > longest.count()) return;
  rtt_.sample(std::chrono::milliseconds(ms), std::chrono::milliseconds(1));
}

void sender::take_window(const segment& arrived, instant now) noexcept {
  const bool was_closed = snd_.closed_at != never;
  snd_.wnd = std::uint32_t{arrived.window} << snd_.shift;
  snd_.wnd_max = std::max(snd_.wnd_max, snd_.wnd);
  snd_.wl1 = arrived.seq;
  snd_.wl2 = arrived.ack;
  if (!was_closed && snd_.wnd == 0) {
    env_.counts.zero_windows.add();
    snd_.closed_at = now;
  }
  if (!was_closed || snd_.wnd == 0) return;
  snd_.closed_for += now - snd_.closed_at;
  snd_.closed_at = never;
  probes_ = 0;
}

// Without timestamps only the back-off finds a round trip that has grown (Karn).
duration sender::timeout() const noexcept {
  if (!is_open_ || !agreed_.stamps || timeouts_ >= env_.settings.steady_timeouts) return rtt_.rto();
  return std::min(rtt_.rto(), std::max(limits::steady_pause_max, 2 * rtt_.recent()));
}

void sender::on_timeout(instant now) noexcept {
  // The first one always doubles, or a round trip that has grown would never be measured (Karn).
  const bool is_steady = is_open_ && timeouts_ > 0 && timeouts_ < env_.settings.steady_timeouts &&
                         rtt_.rto() >= limits::steady_pause_min;
  if (!is_steady) rtt_.back_off();
  if (snd_.wnd > 0 && losses_.probe_tail()) return;
  env_.counts.timeouts.add();
  ++timeouts_;
  timed_.reset();
  if (is_open_)
    losses_.on_timeout(timeouts_ > 1);
  else
    owes_syn_ = true;
  suspect_black_hole(now);
}

// RFC 9293 3.8.6.1. Also the override that ends silly window avoidance (3.8.6.2.1).
void sender::on_probe_due() noexcept {
  ++probes_;
  probe_owed_ = true;
}

duration sender::probe_pause() const noexcept {
  return std::min(rtt_.doubled(probes_), limits::rto_max);
}

stream::path_facts sender::facts() const noexcept {
  const std::uint32_t threshold = losses_.threshold();
  // A window that is still closed counts up to its last probe.
  const duration closed =
      snd_.closed_at < last_sent_at_ ? last_sent_at_ - snd_.closed_at : duration::zero();
  return {.round_trip = rtt_.smoothed(),
          .variation = rtt_.variation(),
          .timeout = timeout(),
          .congestion_window = losses_.window(),
          .peer_window = snd_.wnd,
          .in_flight = static_cast<std::uint32_t>(snd_.nxt - snd_.una),
          .retransmitted = retransmitted_,
          .segment_bytes = snd_.mss,
          .threshold = threshold < limits::congestion_window_max ? threshold : 0,
          .false_alarms = losses_.false_alarms(),
          .reordered = losses_.reordered(),
          .window_closed = snd_.closed_for + closed,
          .outgoing = {repaired_bytes_, snd_.nxt.value + repaired_bytes_}};
}

}  // namespace wirebird::tcp
