// The calls that this library replaces in the server, in addition to those of the fake NIC. The
// model runs inside the burst functions of the one worker. FAKE_NIC_LOAD has its settings.
#include "perf/ice/clients.hh"
#include "perf/ice/network.hh"
#include "perf/ice/worker_clock.hh"
#include "tests/nics/fake/device.hh"
#include "tests/nics/intel/driver.hh"

#include <array>
#include <cstdlib>

#include <dlfcn.h>
#include <sys/mman.h>

namespace wirebird::ice {

namespace {

fake::intel::ring_place receive_place;
fake::intel::ring_place send_place;

fake::intel::driver& real_driver() {
  static fake::intel::driver only(fake::nic().is.driver, fake::nic().conf, fake::nic().mtu, 1);
  return only;
}

struct model {
  settings chosen{fake::setting("FAKE_NIC_LOAD")};
  clients load{chosen};
  rings nic{receive_place, send_place};
  network wire{load, nic, chosen.bare != 0};
  network::counts measured;
  unsigned idle_polls = 0;
  worker_clock clock;
};

/// Null on all threads but the worker's.
[[gnu::tls_model("initial-exec")]] thread_local model* running = nullptr;

void on_new_phase(model& self) {
  if (self.load.current_phase() == phase::measurement) {
    self.wire.take_counts();
    self.clock.begin_counting();
  } else if (self.load.current_phase() == phase::drain) {
    self.measured = self.wire.take_counts();
    self.clock.end_counting();
  } else if (self.load.current_phase() == phase::done) {
    const auto member = [](const std::string& name, std::uint64_t value) {
      return ", \"" + name + "\": " + std::to_string(value);
    };
    fake::say("result {" + self.load.report() + member("packets_in", self.measured.packets_in) +
              member("packets_out", self.measured.packets_out) +
              member("retransmissions", self.measured.retransmissions) +
              member("full rings", self.measured.full_rings) + "}");
    std::_Exit(0);
  }
}

std::uint16_t receive_burst(model& self, std::span<rte_mbuf*> packets) {
  constexpr unsigned polls_per_sleep = 16;
  const nanoseconds now = self.clock.stop();
  if (self.load.advance(now)) on_new_phase(self);
  self.wire.advance(now);
  // TLS handshakes need a helper thread, which shares this CPU.
  if (self.load.current_phase() == phase::login && self.wire.is_idle() &&
      ++self.idle_polls % polls_per_sleep == 0)
    self.clock.sleep();
  self.clock.resume();
  const std::uint16_t count = real_driver().receive(0, packets);
  self.clock.on_packets(count, 0);
  return count;
}

std::uint16_t prepare_burst(void*, rte_mbuf** packets, std::uint16_t count) {
  return real_driver().prepare(0, {packets, count});
}

std::uint16_t send_burst(void*, rte_mbuf** packets, std::uint16_t count) {
  const std::uint16_t sent = real_driver().send(0, {packets, count});
  if (running == nullptr || sent == 0) return sent;
  running->wire.transmit(running->clock.stop());
  for (const rte_mbuf* each : std::span(packets, sent)) running->clock.on_packets(1, each->pkt_len);
  running->clock.resume();
  return sent;
}

/// The least that any program on this driver does for a packet.
[[noreturn]] void forward_packets(model& self) {
  constexpr std::uint16_t burst = 32;
  std::array<rte_mbuf*, burst> packets{};
  for (;;) {
    const std::uint16_t count = receive_burst(self, packets);
    for (rte_mbuf* each : std::span(packets).first(count))
      reverse_segment(rte_pktmbuf_mtod(each, std::uint8_t*));
    for (std::uint16_t sent = 0; sent < count;) {
      sent += send_burst(nullptr, &packets[sent], static_cast<std::uint16_t>(count - sent));
      if (sent < count) self.nic.report_completions(self.clock.read());
    }
  }
}

std::uint16_t poll_model(void*, rte_mbuf** packets, std::uint16_t count) {
  if (running == nullptr) {
    running = new model;
    if (running->chosen.bare != 0) forward_packets(*running);
  }
  return receive_burst(*running, {packets, count});
}

template <typename Function>
Function* hidden_function(const char* name) {
  return reinterpret_cast<Function*>(dlsym(RTLD_NEXT, name));
}

}  // namespace

extern "C" {

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  if (running == nullptr || clock != CLOCK_MONOTONIC) return system_clock_gettime(clock, time);
  const auto now = running->clock.read().count();
  *time = {.tv_sec = now / std::nano::den, .tv_nsec = now % std::nano::den};
  return 0;
}

/// Without this file, DPDK takes anonymous memory, which can have transparent huge pages.
int memfd_create(const char* name, unsigned flags) noexcept {
  if (std::string_view(name) == "nohuge") return -1;
  return hidden_function<int(const char*, unsigned)>("memfd_create")(name, flags);
}

/// Packs the frames as on reserved huge pages. Otherwise each would take a small page of its own.
rte_mempool* rte_mempool_create_empty(const char* name, unsigned count, unsigned size,
                                      unsigned cached, unsigned private_size, int node,
                                      unsigned flags) {
  const auto advise = [](const rte_memseg_list* list, void*) {
    return madvise(list->base_va, list->len, MADV_HUGEPAGE);
  };
  rte_memseg_list_walk(advise, nullptr);
  return hidden_function<decltype(rte_mempool_create_empty)>("rte_mempool_create_empty")(
      name, count, size, cached, private_size, node, flags | RTE_MEMPOOL_F_NO_IOVA_CONTIG);
}

int rte_eth_rx_queue_setup(uint16_t, uint16_t index, uint16_t size, unsigned,
                           const rte_eth_rxconf* options, rte_mempool* pool) {
  if (index != 0) fail("the model has one queue");
  // A packed pool has no IO addresses yet.
  const auto set_address = [](rte_mempool*, void*, void* object, unsigned) {
    auto* const frame = static_cast<rte_mbuf*>(object);
    rte_mempool_get_header(object)->iova = reinterpret_cast<std::uintptr_t>(object);
    rte_mbuf_iova_set(frame, reinterpret_cast<std::uintptr_t>(frame->buf_addr));
  };
  rte_mempool_obj_iter(pool, set_address, nullptr);
  return real_driver().set_up_receive(index, size, *options, *pool, receive_place);
}

int rte_eth_tx_queue_setup(uint16_t, uint16_t index, uint16_t size, unsigned,
                           const rte_eth_txconf* options) {
  return real_driver().set_up_send(index, size, *options, send_place);
}

int rte_eth_dev_start(uint16_t) {
  if (const int error = real_driver().start(); error != 0) return error;
  fake::publish_burst_functions(poll_model, prepare_burst, send_burst);
  fake::nic().wire_mbps = 1000 * network::bits_per_ns;  // the server paces its output by this
  fake::nic().is_started = true;
  return 0;
}

int rte_eth_dev_stop(uint16_t) {
  return 0;
}

int rte_eth_tx_done_cleanup(uint16_t, uint16_t index, uint32_t packets_max) {
  return real_driver().clean_up(index, packets_max);
}

}  // extern "C"

}  // namespace wirebird::ice
