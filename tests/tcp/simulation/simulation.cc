#include "tests/tcp/simulation/simulation.hh"

#include "tests/tcp/simulation/world.hh"

namespace wirebird::tcp {

host::host(sim::clock& clock, datagram_sink& sink, const options& settings, std::uint64_t seed,
           std::size_t frame_count)
    : dice(seed),
      secret{dice.next(), dice.next()},
      frames(frame_count),
      memory(8 * 1024 * 1024),
      wheel(clock.now()),
      has_offloads(seed % 2 == 1),
      cutter(sink) {
  tcp = std::make_unique<stack>(settings, frames, memory, cutter, wheel, secret, dice,
                                port_capabilities{.sends_attached_text = has_offloads}, tasks);
}

stream::handler* host::on_accepted(stream::connection& accepted, instant now) {
  accepted.enable_keepalive(now);
  talkers.push_back(accepts(accepted.remote()));
  talkers.back()->attach(accepted);
  return talkers.back().get();
}

void host::receive(datagram&& packet, instant now) {
  if (has_offloads) return joiner.add(std::move(packet), *tcp, now);
  tcp->on_datagram(std::move(packet), now);
}

void host::iterate(instant now) {
  joiner.flush(*tcp, now);
  tasks.iterate(now);
  wheel.advance(now);
  for (const auto& each : talkers) each->act(now);
  tcp->flush(now);
}

std::string host::held_when_idle() {
  constexpr std::size_t timers_of_tables = 2;  // SYN queue and TIME_WAIT
  if (tcp->connections() != 0) return std::to_string(tcp->connections()) + " connections left";
  if (tcp->time_waits() != 0) return "TIME_WAIT entries left";
  if (frames.in_use() != 0) return std::to_string(frames.in_use()) + " frames left";
  if (memory.blocks_in_use() != 0) return "arena blocks left";
  if (tcp->input_bytes() != 0) return "input left";
  return wheel.armed() > timers_of_tables ? "timers left" : "";
}

std::string host::leftovers() {
  if (std::string held = held_when_idle(); !held.empty()) return held;
  tcp.reset();
  return wheel.armed() != 0 ? "timers left" : "";
}

std::string simulate(std::uint64_t seed, sabotage how, simulation_totals& totals) {
  return world(seed, how, totals).play();
}

}  // namespace wirebird::tcp
