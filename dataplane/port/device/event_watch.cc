#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/port/device/device_watch.hh"

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstdint>
#include <vector>

#include <rte_dev.h>
#include <rte_ethdev.h>
#include <sys/eventfd.h>
#include <unistd.h>

namespace wirebird::port {

namespace {

constexpr std::array watched_events{RTE_ETH_EVENT_INTR_LSC,         RTE_ETH_EVENT_INTR_RMV,
                                    RTE_ETH_EVENT_INTR_RESET,       RTE_ETH_EVENT_ERR_RECOVERING,
                                    RTE_ETH_EVENT_RECOVERY_SUCCESS, RTE_ETH_EVENT_RECOVERY_FAILED};

/// Drivers report a removal in one of two ways: as an event of the Ethernet port, or of the device
/// on its bus. Of a reset, some (bnxt) report that they recover by themselves, and the others (VFs,
/// ENA) that the device is unusable until it is set up again.
class event_watch final : public device_watch {
 public:
  explicit event_watch(std::span<const std::uint16_t> devices)
      : devices_(devices.begin(), devices.end()),
        descriptor_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
    for (const std::uint16_t device : devices_) {
      for (const rte_eth_event_type event : watched_events)
        rte_eth_dev_callback_register(device, event, on_port_event, this);
      std::string& name = bus_names_.emplace_back();
      rte_eth_dev_info info{};
      if (rte_eth_dev_info_get(device, &info) == 0 && info.device != nullptr)
        name = rte_dev_name(info.device);
    }
    for (const std::string& name : bus_names_)
      rte_dev_event_callback_register(name.c_str(), on_device_event, this);
  }
  ~event_watch() override {
    // EAGAIN says that the call is under way on DPDK's thread.
    for (const std::uint16_t device : devices_)
      for (const rte_eth_event_type event : watched_events)
        while (rte_eth_dev_callback_unregister(device, event, on_port_event, this) == -EAGAIN) {
        }
    for (const std::string& name : bus_names_)
      while (rte_dev_event_callback_unregister(name.c_str(), on_device_event, this) == -EAGAIN) {
      }
  }
  event_watch(const event_watch&) = delete;
  event_watch& operator=(const event_watch&) = delete;

  [[nodiscard]] int descriptor() const noexcept override { return descriptor_.get(); }
  [[nodiscard]] bool is_gone() noexcept override {
    std::uint64_t times = 0;
    static_cast<void>(!read(descriptor_.get(), &times, sizeof times));
    return removed_ != 0 && have_all_failed();
  }
  [[nodiscard]] device_events events() const noexcept override {
    return {.count = count_,
            .resets = resets_,
            .is_resetting = (resetting_ & ~failed()) != 0,
            .needs_restart = needing_restart_ != 0 && have_all_failed(),
            .failed = failed()};
  }

 private:
  [[nodiscard]] std::uint32_t failed() const noexcept { return removed_ | needing_restart_; }
  [[nodiscard]] bool have_all_failed() const noexcept {
    return failed() == (1U << devices_.size()) - 1;
  }
  [[nodiscard]] static std::uint32_t bit_of(const auto& all, const auto& one) noexcept {
    return 1U << (std::find(all.begin(), all.end(), one) - all.begin());
  }

  // On DPDK's interrupt thread, or on one of the driver's.
  static int on_port_event(std::uint16_t device, rte_eth_event_type event, void* self,
                           void* /*result*/) {
    auto& watch = *static_cast<event_watch*>(self);
    watch.record(event, bit_of(watch.devices_, device));
    return 0;
  }
  static void on_device_event(const char* name, rte_dev_event_type event, void* self) {
    auto& watch = *static_cast<event_watch*>(self);
    if (event == RTE_DEV_EVENT_REMOVE)
      watch.record(RTE_ETH_EVENT_INTR_RMV, bit_of(watch.bus_names_, name));
  }
  void record(rte_eth_event_type event, std::uint32_t bit) noexcept {
    switch (event) {
      case RTE_ETH_EVENT_INTR_RMV: removed_ |= bit; break;
      case RTE_ETH_EVENT_INTR_RESET:
      case RTE_ETH_EVENT_RECOVERY_FAILED: needing_restart_ |= bit; break;
      case RTE_ETH_EVENT_ERR_RECOVERING:
        if ((resetting_.fetch_or(bit) & bit) == 0) ++resets_;
        break;
      case RTE_ETH_EVENT_RECOVERY_SUCCESS: resetting_ &= ~bit; break;
      default: break;
    }
    ++count_;
    const std::uint64_t once = 1;
    static_cast<void>(!write(descriptor_.get(), &once, sizeof once));
  }

  std::vector<std::uint16_t> devices_;
  std::vector<std::string> bus_names_;
  owned_descriptor descriptor_;
  std::atomic<std::uint64_t> count_{0};
  std::atomic<std::uint64_t> resets_{0};
  // These have a bit for each device.
  std::atomic<std::uint32_t> removed_{0};
  std::atomic<std::uint32_t> resetting_{0};
  std::atomic<std::uint32_t> needing_restart_{0};
};

}  // namespace

std::unique_ptr<device_watch> watch_events(std::span<const std::uint16_t> devices) {
  return std::make_unique<event_watch>(devices);
}

}  // namespace wirebird::port
