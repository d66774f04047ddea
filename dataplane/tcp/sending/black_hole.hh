#pragma once

#include "dataplane/tcp/segments/seq.hh"

#include <cstdint>
#include <optional>

namespace wirebird::tcp {

/// Tells a path that swallows large packets without an ICMP error (a black hole, RFC 2923 2.1) from
/// one that carries nothing for a while. Large segments that time out twice are repeated in smaller
/// ones, step by step. Once one of those has arrived, large ones are sent again: only when they
/// time out where a small one has passed, size is the reason. Sizes are those of IP packets, in
/// bytes. One per connection.
class black_hole_detection {
 public:
  struct advice {
    std::uint32_t size = 0;  ///< of packets from now on; 0: as before
    bool is_known = false;   ///< a black hole; else the size is only tried
  };
  /// The retransmission timer expired for the `timeouts`-th time in a row. `first`: size of the
  /// packet that carries the first unacknowledged byte, `full`: of a full segment's.
  [[nodiscard]] advice on_timeout(sequence una, std::uint32_t first, std::uint32_t full,
                                  unsigned timeouts) noexcept;
  /// Text up to `end` left in a packet of this size.
  void on_sent(sequence end, std::uint32_t size) noexcept {
    if (before_ != 0 || (passed_ != 0 && !mark_ && size > passed_)) mark_ = end;
  }
  /// returns: the size to go back to when a smaller packet that was tried has arrived; else 0.
  [[nodiscard]] std::uint32_t on_ack(sequence una) noexcept;
  [[nodiscard]] bool is_searching() const noexcept { return before_ != 0 || passed_ != 0; }
  /// Ends the search. returns: as on_ack().
  std::uint32_t stop() noexcept;

 private:
  std::uint32_t before_ = 0;  ///< full size before smaller ones were tried; 0: none is
  std::uint32_t tried_ = 0;   ///< the smaller size
  std::uint32_t passed_ = 0;  ///< a smaller size that arrived when larger ones had not
  /// While smaller ones are tried, the end of the last; then that of the first larger one.
  std::optional<sequence> mark_;
};

}  // namespace wirebird::tcp
