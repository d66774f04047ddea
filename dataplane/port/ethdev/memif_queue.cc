#include "dataplane/port/ethdev/memif_queue.hh"

#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include <dlfcn.h>
#include <rte_interrupts.h>

namespace wirebird::port {

namespace {

constexpr const char* replaced_function = "rte_intr_callback_unregister_pending";

struct memif_registry {
  std::mutex lock;
  std::vector<memif_queue*> queues;
};

memif_registry& memif_queues() {
  // Never destroyed, because the destructor of another static object may close a port.
  static memif_registry& all = *std::make_unique<memif_registry>().release();
  return all;
}

/// returns: the program or library in which a driver finds the function; zeros if there is none.
Dl_info provider_of_replaced_function() {
  // Unlike RTLD_DEFAULT, this handle omits the symbols that only the calling library can see.
  void* const global_scope = dlopen(nullptr, RTLD_LAZY);
  Dl_info found{};
  if (const void* const address = dlsym(global_scope, replaced_function)) dladdr(address, &found);
  dlclose(global_scope);
  return found;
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

result<> memif_queue::activate_guard() {
  Dl_info ours{};
  dladdr(replaced_function, &ours);  // the string is in the same file as the replacement
  // Language bindings load the client library with RTLD_LOCAL, which hides it from the driver.
  if (provider_of_replaced_function().dli_fbase == nullptr)
    dlopen(ours.dli_fname, RTLD_LAZY | RTLD_NOLOAD | RTLD_GLOBAL);
  const Dl_info used = provider_of_replaced_function();
  if (used.dli_fbase == ours.dli_fbase) return {};
  return error_result(
      std::string("memif could crash when its peer disconnects, because the driver takes ") +
      replaced_function + " from " + (used.dli_fname != nullptr ? used.dli_fname : "DPDK") +
      ": link or load " + ours.dli_fname + " before that library");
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

// The driver raises no event for a disconnection, but memif_disconnect() calls this function of the
// EAL after marking the device and before unmapping the rings. The dynamic linker prefers the
// definition in the program or in libwirebird-nic, provided that it has no symbol version.
extern "C" [[gnu::used, gnu::visibility("default")]] int rte_intr_callback_unregister_pending(
    const rte_intr_handle* intr_handle, rte_intr_callback_fn cb_fn, void* cb_arg,
    rte_intr_unregister_callback_fn ucb_fn) {
  wirebird::port::memif_queue::wait_for_bursts();
  const auto original = reinterpret_cast<decltype(&rte_intr_callback_unregister_pending)>(
      dlsym(RTLD_NEXT, wirebird::port::replaced_function));
  return original(intr_handle, cb_fn, cb_arg, ucb_fn);
}
