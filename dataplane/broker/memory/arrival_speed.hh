#pragma once

#include "dataplane/base/time.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace wirebird::broker {

/// Tells whether an unfinished message is *fast*: it has got 32 KiB ahead of a line of 1 MB/s.
/// Unread bytes count too, so a message can show its speed before it has taken any memory.
///
/// A message that has fallen behind starts afresh, so a pause of its line does not count against
/// it. That ends when 32 KiB are unread, because a window that has closed and reopens brings a
/// burst on any line. For the same reason, a message stays fast until the bytes are read that have
/// shown its speed.
class arrival_speed {
 public:
  /// So many bytes of the message have been read, and have arrived behind those.
  [[nodiscard]] bool is_fast(std::uint32_t read, std::uint32_t unread, instant now) noexcept {
    seen_bytes_ = std::max(seen_bytes_, read);
    if (seen_bytes_ - read < lead_bytes)
      begun_at_ = std::max(begun_at_, now - seen_bytes_ * time_per_byte);
    seen_bytes_ = std::max(seen_bytes_, read + unread);
    const bool is_ahead =
        begun_at_ + seen_bytes_ * time_per_byte > now + lead_bytes * time_per_byte;
    if (is_ahead) fast_bytes_ = seen_bytes_;
    return is_ahead || read < fast_bytes_;
  }
  void on_begin(instant now) noexcept {
    begun_at_ = now;
    seen_bytes_ = fast_bytes_ = 0;
  }

 private:
  static constexpr duration time_per_byte = std::chrono::microseconds(1);
  /// More than the first round trips, or one record of TLS, bring on a slow line.
  static constexpr std::uint32_t lead_bytes = 32 * 1024;

  instant begun_at_{};  ///< when the line of 1 MB/s has begun the message
  std::uint32_t seen_bytes_ = 0;
  std::uint32_t fast_bytes_ = 0;
};

}  // namespace wirebird::broker
