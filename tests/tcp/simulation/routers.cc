#include "tests/tcp/simulation/routers.hh"

#include <algorithm>
#include <chrono>
#include <iterator>

namespace wirebird::tcp {

void routers::change_path(std::uint32_t least_mtu) {
  constexpr std::uint32_t sizes[] = {1500, 1500, 1400, 1280, 1006, 576};
  mtu_ = std::max(least_mtu, sizes[dice_.below(std::size(sizes))]);
  tells_mtu_ = mtu_ < 1280 || dice_.chance(2, 3);
}

bool routers::drops(unsigned from, const datagram& packet, instant now) {
  const std::uint32_t ip_header = packet.source.is_v4() ? 20 : 40;
  if (packet.payload.size() + ip_header <= mtu_) return false;
  const auto what = parse(packet.payload.bytes());
  if (tells_mtu_ && what && dice_.chance(4, 5)) {
    const std::uint32_t said = dice_.chance(1, 5) ? 0 : mtu_;
    send(from,
         {path_error::kind::too_big,
          {packet.source, what->source_port},
          {packet.destination, what->destination_port},
          what->seq.value,
          said},
         now + std::chrono::microseconds(100));
  }
  return true;
}

void routers::deliver(const std::array<stack*, 2>& hosts, instant now) {
  while (next_arrival() <= now) {
    const auto [side, error] = errors_.begin()->second;
    errors_.erase(errors_.begin());
    hosts[side]->on_path_error(error, now);
  }
}

}  // namespace wirebird::tcp
