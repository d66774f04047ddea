#include "dataplane/tcp/sending/loss_recovery.hh"

#include "dataplane/tcp/limits.hh"

#include <algorithm>
#include <span>

namespace wirebird::tcp {

namespace {

/// RFC 2883 4: the first block is about what arrived twice when it lies in front of the ACK number
/// or within the second block.
std::optional<sack_block> duplicate_in(const segment& arrived) noexcept {
  if (arrived.sack_count == 0) return std::nullopt;
  const sack_block& first = arrived.sack[0];
  const sack_block& second = arrived.sack[1];
  const bool is_within =
      arrived.sack_count > 1 && first.begin >= second.begin && first.end <= second.end;
  if (first.end <= first.begin || !(first.end <= arrived.ack || is_within)) return std::nullopt;
  return first;
}

}  // namespace

void loss_recovery::start() noexcept {
  congestion_ = cubic(snd_.mss);
  flight_.start(snd_.iss + 1);
}

std::uint32_t loss_recovery::pipe() const noexcept {
  const std::uint32_t in_network = flight_.in_network();
  return in_network - std::min(in_network, duplicates_ * snd_.mss);
}

void loss_recovery::on_ack(const segment& arrived, std::uint32_t count, bool is_duplicate,
                           instant now) {
  const bool was_held_back = phase_ == phase::recovering && window_left() < snd_.mss;
  arrivals news;
  if (count > 0) {
    flight_.acknowledge(snd_.una, news);
    active_at_ = now;
  }
  const bool is_quiet = phase_ == phase::open && arrived.sack_count == 0 && !is_duplicate &&
                        !flight_.is_troubled() && !news.again && !news.overtaken && !recover_ &&
                        !probe_.is_open() && duplicates_ == 0;
  const std::uint32_t lost = flight_.lost();
  if (!is_quiet) examine(arrived, count, is_duplicate, news, now);
  if (phase_ == phase::recovering) {
    // More than has arrived leaves only while repairs succeed (RFC 6937 3: the slow start bound).
    // Else the queue that dropped the first copies is still full (the conservative bound).
    const bool may_grow = !was_held_back || (count > 0 && flight_.lost() <= lost);
    recovery_window_ = reduction_.on_ack(news.bytes, pipe(), may_grow ? snd_.mss : 0);
    // RFC 6582 3.2 step 3: a partial ACK is answered by the next repetition in any case.
    if (by_duplicates_ && count > 0)
      recovery_window_ = std::max(recovery_window_, pipe() + snd_.mss);
    return;
  }
  if (count == 0 || (marked_until_ && phase_ == phase::open)) return;
  // A queue grows, too, while the pacer or the peer's window is what stops the sender.
  const bool fills_path = limited_ || pipe() >= congestion_.window() / 2;
  if (fills_path && news.once) congestion_.on_round_trip(snd_.una, snd_.nxt, now - news.once->at);
  congestion_.on_ack(count, limited_, rtt_.smoothed(), now);
}

bool loss_recovery::is_at_rest() const noexcept {
  return !limited_ && phase_ == phase::open && !has_in_flight() && !flight_.is_troubled() &&
         !recover_ && !probe_.is_open() && !probe_.is_owed() && duplicates_ == 0 &&
         overtaken_at_ == never && congestion_.is_at_rest();
}

void loss_recovery::take_over(const short_flight& sent) {
  WIREBIRD_ASSERT(is_at_rest());
  flight_.start(snd_.una);
  if (sent.empty()) return;
  sent.for_each(snd_.una, snd_.nxt, [this](sequence begin, sequence end, instant sent_at) {
    flight_.on_sent(begin, end, sent_at, duration::zero());
  });
  active_at_ = sent.active_at();
}

// RFC 3168 6.1.2.
void loss_recovery::on_ecn_feedback(const segment& arrived) noexcept {
  if (marked_until_ && arrived.ack > *marked_until_) marked_until_.reset();
  if (!arrived.has(flag::ece) || marked_until_ || arrived.ack < snd_.una) return;
  if (phase_ == phase::open) {
    counts_.ecn_reductions.add();
    congestion_.on_loss();
  }
  congestion_.keep_reduction();
  marked_until_ = snd_.nxt;
  owes_cwr_ = true;
}

void loss_recovery::reduce_for_loss_at(sequence lost) noexcept {
  if (marked_until_ && lost < *marked_until_) return;
  congestion_.on_loss();
  owes_cwr_ = agreed_.ecn;
}

void loss_recovery::examine(const segment& arrived, std::uint32_t count, bool is_duplicate,
                            arrivals& news, instant now) {
  const std::uint32_t acknowledged = news.bytes;
  if (agreed_.sack_permitted) read_blocks(arrived, news, now);
  if (count == 0 && (is_duplicate || news.bytes > 0)) counts_.duplicate_acks.add();
  if (flight_.is_reneged()) {
    // The peer has dropped what its SACK blocks told of (RFC 2018 8): all goes again.
    on_timeout(true);
    return;
  }
  measure(arrived, news, now);
  consider_false_alarm(arrived, count, news, now);
  if (phase_ != phase::open && snd_.una >= *recover_) end_phase();
  if (recover_ && snd_.una > *recover_) recover_.reset();
  if (count > 0 && duplicates_ > 0) {
    // What the duplicates had told of is no news.
    const std::uint32_t others = acknowledged - std::min(acknowledged, snd_.mss);
    const std::uint32_t told = std::min(duplicates_, others / snd_.mss);
    duplicates_ = phase_ == phase::recovering ? duplicates_ - told : 0;
    news.bytes -= told * snd_.mss;
  }
  const std::uint32_t known = flight_.lost();
  if (count > 0 && by_duplicates_ && phase_ == phase::recovering) flight_.lose_first(snd_.mss);
  if (is_duplicate && arrived.sack_count == 0) {
    count_duplicate();
    news.bytes += snd_.mss;
  }
  find_losses(known, now);
}

void loss_recovery::read_blocks(const segment& arrived, arrivals& news, instant now) {
  const std::optional<sack_block> twice = duplicate_in(arrived);
  const std::span<const sack_block> blocks(arrived.sack.data(), arrived.sack_count);
  flight_.arrive(blocks.subspan(twice ? 1 : 0), news);
  const bool tells_nothing = arrived.sack_count == 0 && arrived.length() == 0 && news.bytes == 0;
  if (probe_.on_ack(snd_.una, twice || tells_nothing)) {
    // A loss that one segment has repaired is one all the same (RFC 8985 7.4.2).
    reduce_for_loss_at(snd_.una - 1);
  }
  if (twice && alarm_.on_duplicate(*twice)) on_false_alarm(now);
}

// RFC 5681 3.2, for a peer without SACK. Duplicates of what was repeated are no sign of a new loss
// (RFC 6582 3.2 step 2).
void loss_recovery::count_duplicate() noexcept {
  duplicates_ = std::min(duplicates_ + 1, limits::duplicates_counted_max);
  if (duplicates_ != limits::duplicate_acks_for_loss || phase_ != phase::open || recover_) return;
  flight_.lose_first(snd_.mss);
  by_duplicates_ = true;
}

// RFC 8985 6.2 steps 1 to 3. The ACK of a repetition may be that of the first copy: it is when it
// echoes an older timestamp, or comes sooner than any round trip took.
void loss_recovery::measure(const segment& arrived, const arrivals& news, instant now) noexcept {
  if (news.overtaken) {
    counts_.reorderings.add();
    rack_.on_reordering();
  }
  if (news.once) rack_.on_arrival(*news.once, now);
  if (!news.again || now - news.again->at < rtt_.shortest()) return;
  const std::uint32_t stamp = timestamp_at(agreed_.ts_offset, news.again->at);
  if (arrived.stamps && sequence{arrived.stamps->echo} < sequence{stamp}) return;
  rack_.on_arrival(*news.again, now);
}

void loss_recovery::consider_false_alarm(const segment& arrived, std::uint32_t count,
                                         const arrivals& news, instant now) {
  if (phase_ == phase::open) return;
  if (count > 0 && alarm_.on_acknowledged(snd_.una, arrived.stamps)) return on_false_alarm(now);
  if (doubt_ == doubt::none) return;
  // RFC 5682 3.1: what was sent before the timeout, and not again, has arrived.
  if (news.once && news.once->end <= *recover_) return on_false_alarm(now);
  const bool goes_on = doubt_ == doubt::first_ack && count > 0;
  doubt_ = goes_on ? doubt::second_ack : doubt::none;
}

void loss_recovery::on_false_alarm(instant now) noexcept {
  counts_.spurious_retransmits.add();
  ++false_alarms_;
  alarm_.end();
  congestion_.undo();
  flight_.restore();
  if (phase_ != phase::restarting) rack_.on_false_alarm(rtt_.smoothed(), now);
  recover_.reset();
  end_phase();
}

void loss_recovery::end_phase() noexcept {
  if (phase_ == phase::recovering) rack_.on_recovered();
  phase_ = phase::open;
  doubt_ = doubt::none;
  by_duplicates_ = false;
}

// RFC 8985 6.2 step 5.
void loss_recovery::find_losses(std::uint32_t known, instant now) {
  overtaken_at_ = never;
  if (agreed_.sack_permitted && flight_.is_troubled()) {
    const bool is_urgent = phase_ != phase::open ||
                           flight_.arrived() > (limits::duplicate_acks_for_loss - 1) * snd_.mss;
    const duration patience = rack_.window(rtt_.shortest(), rtt_.smoothed(), is_urgent);
    const duration wait =
        flight_.lose_overtaken(rack_.latest(), now - rack_.round_trip() - patience);
    if (wait > duration::zero()) overtaken_at_ = now + wait;
  }
  if (flight_.lost() > known && phase_ == phase::open) begin_recovery();
}

void loss_recovery::begin_recovery() noexcept {
  counts_.fast_retransmits.add();
  const std::uint32_t before = congestion_.window();
  reduce_for_loss_at(flight_.first_lost().begin);
  reduction_.begin(before, congestion_.threshold());
  recovery_window_ = pipe() + snd_.mss;
  recover_ = snd_.nxt;
  phase_ = phase::recovering;
  alarm_.begin(flight_.first_lost().begin);
  probe_.forget();
}

void loss_recovery::on_timeout(bool again) noexcept {
  // What a peer has said to have it may drop again (RFC 2018 8).
  flight_.lose_all(again);
  duplicates_ = 0;
  overtaken_at_ = never;
  probe_.forget();
  if (snd_.wnd == 0) return;
  const bool was_restarting = phase_ == phase::restarting;
  congestion_.on_timeout(was_restarting);
  owes_cwr_ = agreed_.ecn;
  recover_ = snd_.nxt;
  phase_ = phase::restarting;
  by_duplicates_ = false;
  if (!was_restarting) alarm_.begin(snd_.una);
  const bool may_doubt = !again && !was_restarting && agreed_.sack_permitted && !agreed_.stamps;
  doubt_ = may_doubt ? doubt::first_ack : doubt::none;
}

void loss_recovery::on_sent(sequence begin, sequence end, instant now) {
  const std::uint32_t repeated = bytes_between(begin, earlier(end, snd_.nxt));
  flight_.on_sent(begin, end, now, rtt_.smoothed() / limits::flight_grain_fraction);
  active_at_ = now;
  if (phase_ == phase::recovering) reduction_.on_sent(bytes_between(begin, end));
  if (repeated > 0) alarm_.on_repeated(repeated, timestamp_at(agreed_.ts_offset, now));
}

void loss_recovery::on_refused(sequence begin, sequence end, instant now) {
  if (end <= snd_.nxt) return;
  flight_.on_sent(later(begin, snd_.nxt), end, now, duration::zero());
  flight_.lose_all(false);
}

// RFC 8985 7.2.
bool loss_recovery::may_probe_tail() const noexcept {
  return phase_ == phase::open && agreed_.sack_permitted && has_in_flight() &&
         !flight_.is_troubled() && !probe_.is_open() && !probe_.is_owed() && rtt_.has_sample();
}

bool loss_recovery::probe_tail() noexcept {
  if (!may_probe_tail()) return false;
  counts_.tail_probes.add();
  probe_.owe();
  return true;
}

instant loss_recovery::check_at() const noexcept {
  if (overtaken_at_ != never) return overtaken_at_;
  // A segment alone may wait for a delayed ACK: its probe comes with the retransmission timer.
  if (flight_.is_lone(snd_.mss) || !may_probe_tail()) return never;
  return tail_probe::due_at(active_at_, rtt_.smoothed());
}

void loss_recovery::on_check_due(instant now) {
  if (overtaken_at_ == never) {
    probe_tail();
    return;
  }
  find_losses(flight_.lost(), now);
  if (phase_ == phase::recovering) recovery_window_ = reduction_.on_ack(0, pipe(), snd_.mss);
}

sack_block loss_recovery::next_repair(bool has_new_text) const noexcept {
  if (flight_.lost() == 0 || (doubt_ == doubt::second_ack && has_new_text)) return {};
  const sack_block lost = flight_.first_lost(snd_.mss);
  const std::uint32_t size = std::min(bytes_between(lost.begin, lost.end), snd_.mss);
  const std::uint32_t in_flight = pipe();
  return in_flight == 0 || in_flight + size <= window() ? lost : sack_block{};
}

}  // namespace wirebird::tcp
