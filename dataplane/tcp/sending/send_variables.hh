#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/tcp/limits.hh"
#include "dataplane/tcp/segments/seq.hh"

#include <algorithm>
#include <cstdint>

namespace wirebird::tcp {

/// Where the sending half of a connection stands (RFC 9293 3.3.1).
///
///        una                     nxt             una + wnd
///   -----|------------------------|-----------------|----->  sequence numbers
///     acknowledged   in flight     to be sent while the window lasts
///                (loss_recovery knows what of it is lost)
struct send_variables {
  sequence iss{};
  sequence una{};             ///< SND.UNA
  sequence nxt{};             ///< SND.NXT: one past the last number ever sent
  std::uint32_t wnd = 0;      ///< SND.WND, bytes
  std::uint32_t wnd_max = 0;  ///< the largest window the peer ever offered
  sequence wl1{};             ///< SND.WL1
  sequence wl2{};             ///< SND.WL2
  std::uint32_t mss = 0;      ///< payload of a full segment, our options taken off
  std::uint8_t shift = 0;
  /// The numbers in front of SND.NXT that were sent only beyond the window: a window probe or a
  /// FIN.
  std::uint16_t beyond = 0;
  instant closed_at = never;  ///< since when the window is closed
  duration closed_for{};      ///< and how long it was before

  /// What the peer's window leaves.
  [[nodiscard]] std::uint32_t window_left() const noexcept { return bytes_between(nxt, una + wnd); }
  /// The payload of new segments. A small window takes two of them, because a peer delays the ACK
  /// of a single one.
  [[nodiscard]] std::uint32_t full_segment() const noexcept {
    return wnd_max > limits::mss_default_v4 ? std::min(mss, wnd_max / 2) : mss;
  }
  /// The sequence number for an ACK or a RST, which the peer discards unless that number lies in
  /// its window (RFC 9293 3.10.7.4).
  [[nodiscard]] sequence acceptable() const noexcept {
    const sequence edge = una + wnd;
    if (nxt <= edge) return nxt;
    // The rounding of a scaled window moves its edge back, but the peer still takes the data that
    // was sent up to the earlier edge (RFC 7323 2.4).
    const sequence sent = nxt - beyond;
    return bytes_between(edge, sent) < 1U << shift ? later(edge, sent) : edge;
  }
};

}  // namespace wirebird::tcp
