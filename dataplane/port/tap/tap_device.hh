#pragma once

#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/base/result.hh"
#include "dataplane/port/driver.hh"
#include "dataplane/port/nic_spec.hh"
#include "dataplane/port/tap/tap_queue.hh"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace wirebird::port {

/// Our driver for a TAP device. The device ends with the process, unless it was made to persist:
/// such a one is taken over with its addresses, and stays.
class tap_device final : public driver {
 public:
  /// Makes sure that no other process serves the device. `memories`: as in port_options.
  /// Errors: no TUN support, no rights, served by another process, another kind of interface.
  [[nodiscard]] static result<std::unique_ptr<driver>> attach(const nic_spec&,
                                                              std::span<arena* const> memories);
  ~tap_device() override;

  [[nodiscard]] unsigned queues_max() const noexcept override;
  /// The kernel spreads the flows: each to the queue where it last saw us answer.
  [[nodiscard]] std::string start(pools, const rss_key&, eal_log&) override;

  [[nodiscard]] const device_facts& facts() const noexcept override { return facts_; }
  [[nodiscard]] driver_queue& queue(unsigned index) noexcept override { return *queues_[index]; }
  [[nodiscard]] device_losses losses() const override;
  [[nodiscard]] std::unique_ptr<device_watch> watch() const override;

 private:
  tap_device(const nic_spec& spec, std::span<arena* const> memories)
      : spec_(spec), memories_(memories.begin(), memories.end()) {}
  [[nodiscard]] std::string open_descriptor();
  [[nodiscard]] bool set_up_interface(const mac_address&) const;

  nic_spec spec_;
  std::vector<arena*> memories_;
  device_facts facts_;
  std::vector<owned_descriptor> descriptors_;  ///< one for each queue
  std::vector<std::unique_ptr<tap_queue>> queues_;
  std::uint64_t drops_before_ = 0;  ///< of the kernel's, when we opened the device
};

}  // namespace wirebird::port
