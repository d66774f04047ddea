#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/tcp/limits.hh"
#include "dataplane/tcp/options.hh"

#include <algorithm>

namespace wirebird::tcp {

/// Round-trip time and retransmission timeout of one connection (RFC 6298).
class rtt_estimator {
 public:
  explicit rtt_estimator(const options& settings) noexcept : rto_min_(settings.rto_min) {}

  /// A measurement that no retransmission made ambiguous (Karn; RFC 6298 3). Ends the back-off.
  /// The true round trip may be longer by up to `resolution`, so only that sum bounds shortest().
  void sample(duration rtt, duration resolution = {}) noexcept {
    rtt = std::max(rtt, duration(1));
    shortest_ = has_sample() ? std::min(shortest_, rtt + resolution) : rtt + resolution;
    latest_ = rtt;
    if (!has_sample()) {
      smoothed_ = rtt;
      variation_ = rtt / 2;
    } else {
      const duration error = rtt > smoothed_ ? rtt - smoothed_ : smoothed_ - rtt;
      variation_ = (3 * variation_ + error) / 4;
      smoothed_ = (7 * smoothed_ + rtt) / 8;
    }
    // The least timeout is kept as slack above the round trip, not instead of it: a peer may delay
    // its ACK on a long steady path as well.
    rto_ = std::min(smoothed_ + std::max(4 * variation_, rto_min_), limits::rto_max);
    backoff_ = 0;
  }
  /// A round trip was at most so long. Such bounds are frequent and inexact, so only a much shorter
  /// one changes shortest().
  void bound(duration rtt) noexcept {
    if (2 * rtt < shortest_) shortest_ = std::max(rtt, duration(1));
  }
  /// A timeout: the next one takes twice as long (RFC 6298 5.5).
  void back_off() noexcept { backoff_ = std::min(backoff_ + 1, limits::backoff_max); }
  /// The handshake needed a retransmission (RFC 6298 5.7).
  void start_slow() noexcept { rto_ = std::max(rto_, limits::rto_after_repeated_syn); }

  [[nodiscard]] duration rto() const noexcept {
    return backoff_ == 0 ? std::min(rto_, limits::rto_max) : doubled(backoff_);
  }
  /// The timeout without back-off, doubled `times`: for probes, which back off on their own.
  [[nodiscard]] duration doubled(unsigned times) const noexcept {
    const duration::rep factor = duration::rep{1} << std::min(times, limits::backoff_max);
    return rto_ > limits::rto_max / factor ? limits::rto_max : rto_ * factor;
  }
  [[nodiscard]] bool has_sample() const noexcept { return smoothed_ != duration::zero(); }
  [[nodiscard]] duration smoothed() const noexcept { return smoothed_; }
  /// As smoothed(), but it follows at once when a clog of the path is over. SRTT takes dozens of
  /// samples for that.
  [[nodiscard]] duration recent() const noexcept { return std::min(smoothed_, 2 * latest_); }
  [[nodiscard]] duration shortest() const noexcept { return shortest_; }
  [[nodiscard]] duration variation() const noexcept { return variation_; }

 private:
  duration smoothed_{};   ///< SRTT; zero before the first sample
  duration variation_{};  ///< RTTVAR
  duration shortest_{};   ///< zero before the first sample
  duration latest_{};
  duration rto_ = limits::rto_initial;
  duration rto_min_;
  unsigned backoff_ = 0;
};

}  // namespace wirebird::tcp
