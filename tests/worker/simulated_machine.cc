#include "tests/worker/simulated_machine.hh"

#include "dataplane/base/packet_queue.hh"

#include <array>
#include <span>
#include <utility>

namespace wirebird::worker {

simulated_machine::simulated_machine(const sim::clock& clock, sim::lan& hub, unsigned number,
                                     std::size_t frame_count)
    : address(number % 2 == 0 ? ip_address::from_v4(0x0a000002 + number)
                              : *parse_ip("fd00::" + std::to_string(2 + number))),
      frames(frame_count),
      dice(number),
      wheel(clock.now()),
      port(hub.attach(frames, {{2, 0, 0, 0, 1, static_cast<std::uint8_t>(number)}})),
      link({.address = {address, 24}, .gateway = {}}, port, wheel, dice),
      tcp(tcp::options{}, frames, memory, link, wheel, {number, 7}, dice, port_capabilities{},
          tasks) {}

void simulated_machine::iterate(instant now) {
  std::array<frame, burst_frames> burst;
  const std::size_t count = port.receive(burst);
  for (frame& each : std::span(burst).first(count))
    if (auto segment = link.input(std::move(each), now)) tcp.on_datagram(std::move(*segment), now);
  tasks.iterate(now);
  wheel.advance(now);
  tcp.flush(now);
  link.flush();
}

}  // namespace wirebird::worker
