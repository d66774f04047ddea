#include "dataplane/broker/connection/back_pressure/backlog_pace.hh"

#include "dataplane/base/flow_limits.hh"

#include <algorithm>
#include <chrono>

namespace wirebird::broker {

namespace {

/// At least 1, as 0 stands for what is not known. requires: time > 0.
std::uint64_t rate_of(std::uint64_t bytes, duration time) noexcept {
  const double seconds = std::chrono::duration<double>(time).count();
  return 1 + static_cast<std::uint64_t>(static_cast<double>(bytes) / seconds);
}

}  // namespace

void backlog_pace::on_backlog(std::uint64_t taken, std::uint64_t sent, instant now) noexcept {
  if (is_behind_) return;
  is_behind_ = true;
  offered_ = 0;
  sent_from_ = sent;
  taken_from_ = taken;
  begin_ = since_ = now;
}

void backlog_pace::on_lag(std::uint64_t sent, instant now) noexcept {
  if (offered_ != 0) return;
  offered_ = now - begin_ < pace_period_min ? unlimited : rate_of(sent - sent_from_, now - begin_);
}

void backlog_pace::on_progress(std::uint64_t taken, instant now) noexcept {
  if (is_behind_ && now - since_ >= pace_period) measure(taken, now);
}

void backlog_pace::on_caught_up(std::uint64_t taken, instant now) noexcept {
  // A short backlog says something only where nothing better is known.
  if (is_behind_ && rate_ == 0 && now - since_ >= pace_period_min) measure(taken, now);
  is_behind_ = false;
}

std::uint64_t backlog_pace::rate(std::uint64_t taken, instant now) const noexcept {
  const duration time = now - since_;
  if (rate_ == 0) return time < pace_period_min ? 0 : rate_of(taken - taken_from_, time);
  // One that has stopped acknowledges nothing, so on_progress() does not hear of it.
  return time < 2 * pace_period ? rate_ : std::min(rate_, rate_of(taken - taken_from_, time));
}

void backlog_pace::measure(std::uint64_t taken, instant now) noexcept {
  const std::uint64_t latest = rate_of(taken - taken_from_, now - since_);
  rate_ = rate_ == 0 ? latest : (rate_ + latest) / 2;
  taken_from_ = taken;
  since_ = now;
}

}  // namespace wirebird::broker
