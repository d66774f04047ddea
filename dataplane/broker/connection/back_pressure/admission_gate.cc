#include "dataplane/broker/connection/back_pressure/admission_gate.hh"

#include "dataplane/base/check.hh"
#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/connection/back_pressure/peer_allowance.hh"
#include "dataplane/broker/connection/back_pressure/wait_ids.hh"
#include "dataplane/broker/connection/publisher.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {
namespace {

/// Input is of the same kind as earlier input if neither is so many times as large as the other.
constexpr std::uint64_t similar_size_factor = 4;
/// A trial is charged with this part of the allowance at most, and needs room for three such
/// charges. So two messages of any size pass, and then smaller and smaller ones.
constexpr std::uint64_t trial_charge_fraction = 4;
constexpr std::uint64_t trial_room_factor = 3;
constexpr unsigned favoured_newcomers = 2;

/// Whether a gate has resumed the client for its next message.
bool has_turn(publisher& client) {
  return client.paced().turn_position == client.published_bytes();
}

/// returns: what a heavy publisher with inputs of this size adds before it waits. A request from
/// another worker or server arrives after further input, which is about one read. For a window,
/// that matters only if the peer has named an allowance.
std::uint64_t added_until_wait(const laggard& behind, std::uint32_t bytes) noexcept {
  const bool is_late = behind.cause == wait_cause::subscriber
                           ? !behind.is_here
                           : allowance_in(behind.subscriber) != UINT64_MAX;
  return std::max<std::uint64_t>(bytes, is_late ? publisher_read_bytes : 0);
}

}  // namespace

admission_gate::admission_gate(admission_gates& home, const gate_key& key, instant now)
    : home_(home),
      key_(key),
      limit_bytes_(std::min(
          home.limit_bytes(),
          std::max(allowance_in(key.laggard) / 2 / home.flow_.workers, 2 * publisher_read_bytes))),
      used_at_(now),
      // A lane always moves, and subtract() reports that.
      until_(key.laggard == 0 ? never : now) {
  schedule(now);
}

bool admission_gate::concerns(account_id account, unsigned level,
                              std::string_view subject) const noexcept {
  return prefix_ && account == key_.account && (key_.level == 0 || level == key_.level) &&
         (subject.empty() || subject.starts_with(*prefix_));
}

bool admission_gate::has_waited_lately(const paced_publisher& one, const history& before,
                                       instant now) const noexcept {
  const publisher_wait& last =
      behind_.cause == wait_cause::subscriber ? one.for_subscriber : one.for_window;
  const auto is_recent = [&](const history::wait& each) {
    return each.laggard == key_.laggard && now - each.ended_at <= pace_period;
  };
  return is_recent({with_level(last.waits_for.subscriber, 0), last.ended_at}) ||
         (behind_.cause == wait_cause::subscriber && key_.laggard != 0 &&
          std::ranges::any_of(before.waits, is_recent));
}

bool admission_gate::take_trial(std::uint32_t bytes, instant now) noexcept {
  const bool is_like_crowd = similar_size_factor * bytes >= last_bytes_;
  // The rest of the crowd that has filled the gate must leave the trials to later publishers.
  if (is_like_crowd && now < crowd_arrives_until_) return false;
  const std::uint64_t charge = std::min(is_like_crowd ? added_until_wait(behind_, bytes) : bytes,
                                        limit_bytes_ / trial_charge_fraction);
  if (trial_bytes_ + trial_room_factor * charge > limit_bytes_) return false;
  trial_bytes_ += charge;
  return true;
}

admission_gate::result admission_gate::decide(publisher& from, const next_input& next,
                                              const history& before, instant now) {
  verify(now);
  // A probe must be too large for a light publisher, and a message may be asked about repeatedly.
  if (is_probing_ && from.id() == witness_ &&
      from.published_bytes() - probe_position_ < 2 * light_burst_bytes)
    return result::pass;
  paced_publisher& own = from.paced();
  const bool is_heavy =
      has_waited_lately(own, before, now) && similar_size_factor * next.bytes >= before.bytes;
  // Only a subscriber's verdict on a trial outlasts a filling, because it is the same each time.
  const bool has_verdicts = behind_.cause == wait_cause::subscriber;
  // While others have to wait after their messages, every message is a trial.
  if (!is_full() && (!is_heavy || has_turn(from) || !has_queue()))
    return has_verdicts && excess_bytes_ != 0 && next.is_complete ? result::trial : result::pass;
  if (is_full() && !is_heavy) {
    const instant trials_since = has_verdicts ? crowd_arrives_until_ - probe_time : filled_at_;
    if (own.tried_at >= trials_since && next.bytes <= similar_size_factor * own.tried_bytes)
      return result::pass;
    if (!has_turn(from) && take_trial(next.bytes, now)) return result::trial;
  }
  // Any other client keeps its short first wait, after which it learns of its other subscribers.
  const bool has_rule = behind_.cause != wait_cause::window;
  if (has_rule && own.rule.is_watching(now) && own.rule.wait_for(behind_, now) <= now)
    return result::pass;
  if (!is_full() || is_closed(now) || is_probing_) {
    enqueue(from, is_heavy, now);
    return result::wait;
  }
  if (next.is_complete) {
    // The question makes the client watch its subscribers, so the probe brings a whole wait.
    if (has_rule) static_cast<void>(own.rule.wait_for(behind_, now));
    is_probing_ = true;
    witness_ = from.id();
    probe_position_ = from.published_bytes();
    until_ = now + probe_time;
    schedule(now);
  }
  return result::pass;
}

void admission_gate::enqueue(publisher& from, bool is_heavy, instant now) {
  laggard awaited = behind_;
  awaited.subscriber = with_level(key_.laggard, key_.level);
  subscriber_wait& place = from.pause_for_turn(awaited, now);
  if (has_turn(from)) {
    first_.push_back(place);
  } else if (is_heavy) {
    heavy_.push_back(place);
  } else {
    queue all;
    all.push_back(place);
    all.splice_back(newcomers_);
    newcomers_.splice_back(all);
  }
  schedule(now);
}

void admission_gate::add(std::string_view subject, std::uint32_t bytes, instant now) {
  if (!prefix_ || (excess_bytes_ == 0 && !has_queue())) prefix_ = subject;
  prefix_->erase(std::ranges::mismatch(*prefix_, subject).in1, prefix_->end());
  if (!is_full()) filled_at_ = now;
  excess_bytes_ += added_until_wait(behind_, bytes);
  used_at_ = now;
  last_bytes_ = bytes;
  if (!is_full()) return;
  if (crowd_arrives_until_ == never) crowd_arrives_until_ = now + probe_time;
  schedule(now);
}

void admission_gate::subtract(std::uint32_t bytes, instant now) {
  WIREBIRD_ASSERT(key_.laggard == 0 && bytes <= excess_bytes_);
  const bool was_full = is_full();
  excess_bytes_ -= bytes;
  used_at_ = now;
  if (!was_full || is_full()) return;
  // Trials do not leave the excess before it has fallen, so they cannot add up.
  trial_bytes_ = 0;
  place_newcomers();
  schedule(now);
}

void admission_gate::on_wait(std::uint64_t client, const laggard& behind, instant until,
                             instant now) {
  used_at_ = now;
  if (client != witness_ && until <= until_) return;
  behind_ = behind;
  witness_ = client;
  on_wait_shortened(client, until, now);
}

void admission_gate::on_wait_shortened(std::uint64_t client, instant until, instant now) {
  if (client != witness_) return;
  is_probing_ = false;
  until_ = until;
  if (is_crowded_) schedule(now);
}

void admission_gate::open(instant now) {
  const bool was_full = is_full();
  excess_bytes_ = trial_bytes_ = 0;
  is_probing_ = false;
  until_ = used_at_ = now;
  if (!was_full) return;
  place_newcomers();
  schedule(now);
}

/// An occasional publisher then need not wait for a whole crowd. This happens at every second
/// opening, so that a stream of newcomers cannot starve the others.
void admission_gate::place_newcomers() noexcept {
  if (std::exchange(favours_newcomers_, !favours_newcomers_)) return;
  queue front;
  for (unsigned left = favoured_newcomers; left > 0 && !newcomers_.empty(); --left)
    front.push_back(newcomers_.pop_front());
  front.splice_back(first_);
  first_.splice_back(front);
  heavy_.splice_back(newcomers_);
}

void admission_gate::schedule(instant now) {
  if (const bool is_crowded = is_full() || has_queue(); is_crowded != is_crowded_) {
    is_crowded_ = is_crowded;
    if (is_crowded)
      home_.crowded_.push_back(this);
    else
      std::erase(home_.crowded_, this);
  }
  const bool is_shut = is_closed(now) || is_probing_;
  home_.flow_.timers.arm(*this, is_shut ? std::min(until_, now + pace_period) : now + pace_period);
  // One client reads before the next one is resumed.
  if (!is_shut && has_queue()) home_.flow_.tasks.defer(*this);
}

void admission_gate::verify([[maybe_unused]] instant now) const {
  WIREBIRD_ASSERT(is_armed() && (is_full() || !is_probing_));
  WIREBIRD_ASSERT(!has_queue() || is_queued() || (is_full() && deadline() <= until_));
}

void admission_gate::step(instant now) {
  if (!is_closed(now) && !is_probing_ && has_queue())
    (!first_.empty() ? first_ : !heavy_.empty() ? heavy_ : newcomers_).front().resume(now);
  schedule(now);
}

void admission_gate::on_timer(instant now) {
  if (is_probing_ && now >= until_) open(now);
  // Clients that arrive seconds apart fill a gate too, so an excess is remembered for longer.
  const bool is_needed = excess_bytes_ == 0
                             ? now - used_at_ < pace_period
                             : now < until_ || now - std::max(used_at_, until_) < patience_max;
  if (is_needed || has_queue()) return schedule(now);
  home_.remove(key_);
}

}  // namespace wirebird::broker
