#include "dataplane/port/ethdev/memif_queue.hh"

#include "dataplane/port/ethdev/redirect_import.hh"

#include <chrono>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include <rte_interrupts.h>

namespace wirebird::port {

namespace {

struct memif_registry {
  std::mutex lock;
  std::vector<memif_queue*> queues;
};

memif_registry& memif_queues() {
  // Never destroyed, because the destructor of another static object may close a port.
  static memif_registry& all = *std::make_unique<memif_registry>().release();
  return all;
}

/// The driver raises no event for a disconnection, but memif_disconnect() calls this function of
/// the EAL after marking the device and before unmapping the rings.
int unregister_after_bursts(const rte_intr_handle* handle, rte_intr_callback_fn callback,
                            void* argument, rte_intr_unregister_callback_fn on_removal) {
  memif_queue::wait_for_bursts();
  return rte_intr_callback_unregister_pending(handle, callback, argument, on_removal);
}

}  // namespace

memif_queue::memif_queue(driver_queue& inner) : inner_(inner) {
  const std::lock_guard held(memif_queues().lock);
  memif_queues().queues.push_back(this);
}

memif_queue::~memif_queue() {
  const std::lock_guard held(memif_queues().lock);
  std::erase(memif_queues().queues, this);
}

template <typename Burst>
auto memif_queue::guarded(Burst burst) noexcept {
  const std::uint64_t before = sequence_.fetch_add(1);
  const auto outcome = burst();
  sequence_.store(before + 2, std::memory_order_release);
  return outcome;
}

std::size_t memif_queue::receive(std::span<frame> into, counters& counts) noexcept {
  return guarded([&] { return inner_.receive(into, counts); });
}

driver_queue::send_result memif_queue::send(std::span<leaving_packet> packets,
                                            counters& counts) noexcept {
  return guarded([&] { return inner_.send(packets, counts); });
}

bool memif_queue::prepare_to_sleep() noexcept {
  return guarded([&] { return inner_.prepare_to_sleep(); });
}

bool memif_queue::activate_guard() {
  return redirect_import("librte_net_memif.so", "rte_intr_callback_unregister_pending",
                         reinterpret_cast<void*>(&unregister_after_bursts));
}

void memif_queue::wait_for_bursts() {
  const std::lock_guard held(memif_queues().lock);
  for (memif_queue* const queue : memif_queues().queues) {
    // Unlike a load, this operation publishes the disconnection to the next burst.
    const std::uint64_t seen = queue->sequence_.fetch_add(0);
    while (seen % 2 == 1 && queue->sequence_.load() == seen)
      std::this_thread::sleep_for(std::chrono::microseconds(50));
  }
}

}  // namespace wirebird::port
