// DPDK's calls for the rings of a port. They go to a real driver, and let the hardware advance.
#include "tests/nics/fake/device.hh"
#include "tests/nics/intel/driver.hh"
#include "tests/nics/intel/hardware.hh"

#include <optional>
#include <utility>

#include <poll.h>

namespace wirebird::fake::intel {

namespace {

struct queue_pair {
  std::optional<receive_ring> receiving;
  std::optional<send_ring> sending;
  unsigned idle_polls = 0;
};

struct port_rings {
  /// It is never destroyed, as the device.
  static port_rings& one() {
    static auto* const only = new port_rings;
    return *only;
  }

  driver real{nic().is.driver, nic().conf, nic().mtu,
              static_cast<std::uint16_t>(nic().send_queues.size())};
  std::vector<queue_pair> queues{nic().send_queues.size()};
};

unsigned seed_for(unsigned ring) {
  return static_cast<unsigned>(number_in("FAKE_NIC_SEED", 0)) * 256 + 2 * ring;
}

std::size_t index_of_send_queue(const void* queue) {
  return static_cast<std::size_t>(static_cast<const send_queue*>(queue) -
                                  device::one().send_queues.data());
}

/// A spinning worker would take the CPU from the kernel and the test, which play its peers.
void pause_if_idle(queue_pair& pair, bool is_idle) {
  constexpr unsigned polls_per_pause = 64;
  pair.idle_polls = is_idle ? pair.idle_polls + 1 : 0;
  if (pair.idle_polls % polls_per_pause != polls_per_pause - 1) return;
  pollfd wire{.fd = device::one().wire, .events = POLLIN, .revents = 0};
  const timespec longest{.tv_sec = 0, .tv_nsec = 100'000};
  ppoll(&wire, 1, &longest, nullptr);
}

std::uint16_t receive_from_driver(void* queue, rte_mbuf** packets, std::uint16_t count) {
  device& port = device::one();
  auto& own = *static_cast<receive_queue*>(queue);
  const auto index = static_cast<std::size_t>(&own - port.receive_queues.data());
  queue_pair& pair = port_rings::one().queues[index];
  pair.sending->step();
  bool is_idle = pair.sending->is_idle();
  {
    const std::lock_guard held(port.lock);
    read_wire(port);
    pair.receiving->step(own);
    is_idle = is_idle && own.arrived.empty();
  }
  const std::uint16_t received = port_rings::one().real.receive(index, {packets, count});
  pause_if_idle(pair, is_idle && received == 0);
  return received;
}

std::uint16_t prepare_in_driver(void* queue, rte_mbuf** packets, std::uint16_t count) {
  return port_rings::one().real.prepare(index_of_send_queue(queue), {packets, count});
}

/// The hardware reads nothing of a burst before the call returns.
std::uint16_t send_to_driver(void* queue, rte_mbuf** packets, std::uint16_t count) {
  const std::size_t index = index_of_send_queue(queue);
  send_ring& ring = *port_rings::one().queues[index].sending;
  ring.step();
  const std::uint16_t sent = port_rings::one().real.send(index, {packets, count});
  ring.watch({packets, sent});
  return sent;
}

rte_eth_dev_info defaults() {
  rte_eth_dev_info info{};
  if (rte_eth_dev_info_get(port_id, &info) != 0) violation("the port has no default settings");
  return info;
}

}  // namespace

extern "C" {

int rte_eth_rx_queue_setup(uint16_t, uint16_t index, uint16_t size, unsigned,
                           const rte_eth_rxconf* settings, rte_mempool* pool) {
  ring_place made;
  const int error = port_rings::one().real.set_up_receive(
      index, size, settings != nullptr ? *settings : defaults().default_rxconf, *pool, made);
  if (error != 0) return error;
  port_rings::one().queues.at(index).receiving.emplace(made, seed_for(2U * index));
  nic().receive_queues.at(index).packets_max = size;
  return 0;
}

int rte_eth_tx_queue_setup(uint16_t, uint16_t index, uint16_t size, unsigned,
                           const rte_eth_txconf* settings) {
  const bool uses_defaults = settings == nullptr || !setting("FAKE_NIC_DEFAULT_THRESHOLDS").empty();
  ring_place made;
  const int error = port_rings::one().real.set_up_send(
      index, size, uses_defaults ? defaults().default_txconf : *settings, made);
  if (error != 0) return error;
  port_rings::one().queues.at(index).sending.emplace(made, seed_for(2U * index + 1));
  return 0;
}

int rte_eth_dev_start(uint16_t) {
  driver& real = port_rings::one().real;
  if (const int error = real.start(); error != 0) return error;
  std::uint16_t index = 0;
  for (receive_queue& queue : nic().receive_queues) queue.drops = real.drops_when_full(index++);
  if (!nic().receive_queues.at(0).drops) say("a full receive ring blocks the port");
  publish_burst_functions(receive_from_driver, prepare_in_driver, send_to_driver);
  nic().is_started = true;
  return 0;
}

int rte_eth_dev_stop(uint16_t) {
  if (!std::exchange(nic().is_started, false)) return 0;
  for (queue_pair& pair : port_rings::one().queues) pair.sending->stop();
  port_rings::one().real.stop();
  return 0;
}

int rte_eth_tx_done_cleanup(uint16_t, uint16_t index, uint32_t packets_max) {
  return port_rings::one().real.clean_up(index, packets_max);
}

}  // extern "C"

}  // namespace wirebird::fake::intel
