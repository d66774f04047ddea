// What monitoring reads of a connection.
#include "dataplane/tcp/connection.hh"

#include <algorithm>
#include <cstdint>

namespace wirebird::tcp {

[[gnu::noinline]] void connection::count_if_behind_gap(const segment& arrived) noexcept {
  if (arrived.payload_bytes == 0 || arrived.seq <= receiving_.next()) return;
  // The NIC or the kernel may have merged several segments into this one.
  const std::uint32_t mss = std::max(sending_.numbers().mss, 1U);
  segments_behind_gap_ += std::max<std::uint32_t>(arrived.payload_bytes / mss, 1);
  bytes_behind_gap_ += arrived.payload_bytes;
}

// Sequence numbers are the totals of bytes, so a segment in order has nothing to count.
stream::path_facts connection::facts() const noexcept {
  stream::path_facts path = sending_.facts();
  path.behind_gap = segments_behind_gap_;
  path.incoming = {bytes_behind_gap_, receiving_.next().value};
  return path;
}

}  // namespace wirebird::tcp
