#include "perf/nic/server.hh"

#include "dataplane/worker/limits.hh"
#include "dataplane/worker/poll_loop.hh"

#include <atomic>

namespace wirebird::bench {

namespace {

const endpoint listening{ip_address::from_v4(server_address), server_port};

steering::toeplitz::key flow_key() {
  steering::toeplitz::key key;
  random dice(1);
  for (std::uint8_t& each : key) each = static_cast<std::uint8_t>(dice.next());
  return key;
}

void run_iteration(worker::worker& self, instant now) {
  if (worker::iterate(self, now) || !self.broker.flushed().empty())
    self.load.on_busy(now, now, self.broker.flushed());
}

/// Callgrind counts the instructions of this function.
[[gnu::noinline]] void measured_iteration(worker::worker& self, instant now) {
  run_iteration(self, now);
  std::atomic_signal_fence(std::memory_order_seq_cst);  // prevents a tail call
}

}  // namespace

server::server(const settings& chosen, instant start)
    : director_(flow_key(), {listening.address}, static_cast<unsigned>(chosen.workers)),
      mesh_(chosen.workers),
      lanes_(static_cast<unsigned>(chosen.workers), static_cast<unsigned>(chosen.workers)),
      cores_(chosen.workers) {
  const bool is_crowd = chosen.workers > 4;
  const memory_nic::options nic{.mac = server_mac,
                                .offloads = chosen.offloads != 0,
                                .limits = {.external_buffers = chosen.lend != 0},
                                .frees_late = chosen.late != 0,
                                .frames = worker::frames_per_queue / (is_crowd ? 2 : 1)};
  port::eal_options memory;
  memory.no_huge = true;
  memory.ordinary_bytes = (std::size_t{16} << 20) + chosen.workers * memory_nic::memory_bytes(nic);
  eal_ = port::eal::start(memory).value_or(nullptr);
  require(eal_ != nullptr, "DPDK did not start");

  net::link_options link;
  link.address = {listening.address, 24};
  tcp::options tcp;
  tcp.receive_buffer_bytes *= 2;
  tcp.receive_ring_frames = port_capabilities{}.receive_ring;
  for (std::uint16_t number = 0; number < static_cast<std::uint16_t>(chosen.workers); ++number) {
    core& one = cores_[number];
    worker::worker& self = one.self.emplace(
        worker::worker_options{.arena_bytes = worker::arena_bytes / (is_crowd ? 8 : 1),
                               .secret = {1, 2},
                               .seed = number + 1U,
                               .start = start,
                               .mesh = chosen.workers > 1 ? &mesh_ : nullptr,
                               .number = number,
                               .clock = &one.clock},
        rules_, identity_, silent_, silent_);
    packet_queue* queue = &one.nic.emplace(number, nic, self.memory).queue();
    if (chosen.workers > 1)
      queue = &one.steered.emplace(number, *queue, self.memory, lanes_, mesh_, director_);
    self.port.emplace(link, tcp, self.capture_of.emplace(*queue), self.memory, self.port_timers,
                      self.choices, self.secret, self.tasks);
    one.wire.speed_mbps = UINT32_MAX;  // the limit does its work, but the link never fills
    self.port->limit.emplace(one.wire);
    require(self.port->tcp.listen(listening, self.listeners.of(worker::listener_kind::client)),
            "no listener");
  }
}

unsigned server::worker_of(std::uint16_t client_port) const noexcept {
  return director_.worker_of({ip_address::from_v4(client_address), client_port}, listening);
}

void server::iterate(core& one, instant now, bool is_measured) {
  if (!is_measured) return run_iteration(*one.self, now);
  measured_iteration(*one.self, now);
}

}  // namespace wirebird::bench
