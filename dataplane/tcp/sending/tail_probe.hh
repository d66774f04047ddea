#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/tcp/limits.hh"
#include "dataplane/tcp/segments/seq.hh"

#include <cstdint>
#include <optional>

namespace wirebird::tcp {

/// The tail loss probe (RFC 8985 7): when nothing is heard for two round trips, one more segment
/// asks for an ACK, which shows what is missing long before the retransmission timer would. One per
/// connection.
class tail_probe {
 public:
  /// `active_at`: when data was last sent or acknowledged.
  [[nodiscard]] static instant due_at(instant active_at, duration round_trip) noexcept {
    return active_at + 2 * round_trip + limits::tail_probe_slack;
  }

  /// One is to be sent.
  void owe() noexcept { is_owed_ = true; }
  [[nodiscard]] bool is_owed() const noexcept { return is_owed_; }
  void cancel() noexcept { is_owed_ = false; }
  /// It was, and ends at `end`; `repeats`: with bytes that had been sent before.
  void on_sent(sequence end, bool repeats) noexcept {
    is_owed_ = false;
    end_ = end;
    repeats_ = repeats;
  }
  /// Nothing is known yet of the last one.
  [[nodiscard]] bool is_open() const noexcept { return end_.has_value(); }
  /// 7.4.2, for an ACK of `una`. `is_duplicate`: the peer says that it had the probe's text
  /// already, by D-SACK or by an ACK that tells of nothing else. returns: whether the probe has
  /// repaired a loss, which is a sign of congestion.
  [[nodiscard]] bool on_ack(sequence una, bool is_duplicate) noexcept {
    if (!end_ || una < *end_) return false;
    const bool repaired = repeats_ && !is_duplicate && una > *end_;
    if (!repeats_ || is_duplicate || repaired) end_.reset();
    return repaired;
  }
  /// Fast recovery or a timeout takes over.
  void forget() noexcept {
    is_owed_ = false;
    end_.reset();
  }

 private:
  std::optional<sequence> end_;
  bool repeats_ = false;
  bool is_owed_ = false;
};

}  // namespace wirebird::tcp
