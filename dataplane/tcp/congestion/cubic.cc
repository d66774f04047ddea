#include "dataplane/tcp/congestion/cubic.hh"

#include "dataplane/tcp/limits.hh"

#include <algorithm>
#include <chrono>
#include <cmath>

namespace wirebird::tcp {

namespace {

// RFC 9438 4.1.1, 4.6 and 4.3.
constexpr double steepness = 0.4;
constexpr double kept_after_loss = 0.7;
constexpr double friendly_growth = 3 * (1 - kept_after_loss) / (1 + kept_after_loss);

double seconds(duration length) noexcept {
  return std::chrono::duration<double>(length).count();
}

}  // namespace

cubic::cubic(std::uint32_t mss) noexcept
    : mss_(mss),
      initial_(std::min(limits::initial_window_segments * mss,
                        std::max(2 * mss, limits::initial_window_bytes))),
      window_(initial_),
      threshold_(limits::congestion_window_max) {}

void cubic::set_mss(std::uint32_t mss) noexcept {
  mss_ = mss;
  window_ = std::max(window_, mss);  // or no full segment would ever fit
  epoch_ = never;
}

void cubic::grow(std::uint32_t bytes) noexcept {
  window_ = std::min(window_ + bytes, limits::congestion_window_max);
}

void cubic::on_round_trip(sequence una, sequence nxt, duration round_trip) noexcept {
  if (threshold_ < limits::congestion_window_max) return;
  phase_ = start_.on_ack(una, nxt, round_trip);
  if (phase_ == hystart::phase::done) threshold_ = window_;
}

void cubic::on_ack(std::uint32_t acked, bool limited, duration smoothed, instant now) noexcept {
  if (!limited) {
    epoch_ = never;  // RFC 9438 4.2: time in which the window is not used does not count
    return;
  }
  if (is_in_slow_start()) {
    // One ACK can stand for a whole burst, as our own receiver's does: growth follows bytes, so the
    // window still at most doubles per round trip.
    const bool is_careful = phase_ == hystart::phase::conservative;
    grow(std::min(is_careful ? acked / 4 : acked, std::max(2 * mss_, threshold_ - window_)));
    return;
  }
  avoid_congestion(acked, smoothed, now);
}

// RFC 9438 4.2 to 4.5. A stretch begins where the window stands on the curve, above W_max as well,
// so it does not matter when the last one ended.
void cubic::avoid_congestion(std::uint32_t acked, duration smoothed, instant now) noexcept {
  const double segments = double{1} * window_ / mss_;
  if (epoch_ == never) {
    epoch_ = now;
    if (peak_ == 0) peak_ = segments;
    turn_ = std::cbrt((peak_ - segments) / steepness);
    friendly_ = segments;
  }
  const double at = seconds(now - epoch_ + smoothed) - turn_;
  const double target = std::clamp(steepness * at * at * at + peak_, segments, 1.5 * segments);
  const double arrived = double{1} * acked / mss_;
  friendly_ += (friendly_ < peak_ ? friendly_growth : 1) * arrived / segments;
  double next = segments + (target - segments) * arrived / segments;
  next = std::max(next, std::min(friendly_, segments + arrived));
  fraction_ += (next - segments) * mss_;
  const auto whole = static_cast<std::uint32_t>(fraction_);
  fraction_ -= whole;
  grow(whole);
}

void cubic::remember() noexcept {
  before_ = {window_, threshold_, peak_};
  const double segments = double{1} * window_ / mss_;
  peak_ =
      segments < peak_ ? segments * (1 + kept_after_loss) / 2 : segments;  // fast convergence, 4.7
  threshold_ = std::max(static_cast<std::uint32_t>(window_ * kept_after_loss), 2 * mss_);
  epoch_ = never;
}

void cubic::on_loss() noexcept {
  remember();
  window_ = threshold_;
}

void cubic::on_timeout(bool again) noexcept {
  if (!again) remember();
  window_ = mss_;
}

void cubic::undo() noexcept {
  window_ = std::max(window_, before_.window);
  threshold_ = std::max(threshold_, before_.threshold);
  peak_ = before_.peak;
  epoch_ = never;
}

void cubic::on_idle() noexcept {
  window_ = std::min(window_, initial_);
  epoch_ = never;
}

}  // namespace wirebird::tcp
