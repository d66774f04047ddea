#include "dataplane/broker/connection/back_pressure/wait_rule.hh"

#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/connection/back_pressure/backlog_pace.hh"
#include "dataplane/broker/connection/back_pressure/wait_ids.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

instant wait_rule::wait_for(const laggard& behind, instant now) noexcept {
  lagged_at_ = now;
  return gives_up(behind, now) ? now : now + length_of_wait(behind, now);
}

duration wait_rule::length_of_wait(const laggard& behind, instant now) const noexcept {
  return has_others(with_level(behind.subscriber, 0), now)
             ? std::min(behind.wait_max, shared_wait_max)
             : behind.wait_max;
}

bool wait_rule::gives_up(const laggard& behind, instant now) noexcept {
  if (!others_lose(behind, now)) return false;
  // A publisher that uses the buffer of a link still waits for its subscribers.
  if (behind.cause != wait_cause::slow_window) refused_at_ = now;
  return true;
}

void wait_rule::on_resumed(instant since, instant now) noexcept {
  // Nothing was sent meanwhile, so what was known is no older.
  for (instant* const each : {&prompt_at_, &latest_at_, &earlier_at_})
    if (*each <= since) *each += now - since;
  lagged_at_ = now;
}

void wait_rule::on_delivered(std::uint64_t subscriber, std::uint64_t rate, instant now) noexcept {
  if (subscriber != latest_) {
    earlier_ = std::exchange(latest_, subscriber);
    earlier_at_ = latest_at_;
  }
  latest_at_ = now;
  const bool is_known = subscriber == prompt_one_;
  if (rate == 0) {
    if (is_known) prompt_one_ = 0;
    return;
  }
  if (!is_known && rate < prompt_rate_ && knows_prompt_one(now)) return;
  prompt_one_ = subscriber;
  prompt_rate_ = rate;
  prompt_at_ = now;
}

bool wait_rule::knows_prompt_one(instant now) const noexcept {
  return prompt_one_ != 0 && now - prompt_at_ <= pace_period;
}

bool wait_rule::has_others(std::uint64_t than, instant now) const noexcept {
  const auto is_other = [&](std::uint64_t subscriber, instant at) {
    return subscriber != 0 && subscriber != than && now - at <= pace_period;
  };
  return knows_prompt_one(now) || is_other(latest_, latest_at_) || is_other(earlier_, earlier_at_);
}

bool wait_rule::is_watching(instant now) const noexcept {
  return now - lagged_at_ <= pace_period;
}

bool wait_rule::is_refusing(instant now) const noexcept {
  return now - refused_at_ <= pace_report_interval;
}

bool wait_rule::others_lose(const laggard& behind, instant now) const noexcept {
  if (!knows_prompt_one(now) || prompt_one_ == with_level(behind.subscriber, 0)) return false;
  if (behind.cause != wait_cause::subscriber && is_behind_window(prompt_one_, behind.subscriber))
    return false;
  // A subscriber behind a leaf connection or gateway that lags gets no more than that link takes.
  if (is_routed(prompt_one_) && !is_routed(behind.subscriber) &&
      peer_in(prompt_one_) == peer_of_edge(with_level(behind.subscriber, 0)))
    return false;
  const std::uint64_t theirs = std::min(prompt_rate_, behind.offered);
  if (behind.rate == 0) return theirs == backlog_pace::unlimited;
  return behind.rate < theirs - theirs / loss_fraction;
}

}  // namespace wirebird::broker
