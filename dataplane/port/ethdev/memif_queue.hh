#pragma once

#include "dataplane/port/driver.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>

namespace wirebird::port {

/// Protects a queue pair of DPDK's memif driver against the disconnection of its peer.
///
/// On DPDK's interrupt thread, the driver marks the device as disconnected and unmaps the rings,
/// without waiting for bursts that have already begun. This class makes that thread wait for them.
class memif_queue final : public driver_queue {
 public:
  explicit memif_queue(driver_queue& inner);
  ~memif_queue() override;
  memif_queue(const memif_queue&) = delete;
  memif_queue& operator=(const memif_queue&) = delete;

  [[nodiscard]] std::size_t receive(std::span<frame> into, counters&) noexcept override;
  [[nodiscard]] send_result send(std::span<leaving_packet>, counters&) noexcept override;
  [[nodiscard]] bool prepare_to_sleep() noexcept override;

  void use_pool(frame_pool_dpdk& pool) noexcept override { inner_.use_pool(pool); }
  void use_arena(arena& memory, byte_view mapped) override { inner_.use_arena(memory, mapped); }
  void release_lent_blocks() noexcept override { inner_.release_lent_blocks(); }
  [[nodiscard]] int descriptor() const noexcept override { return inner_.descriptor(); }

  /// Makes the loaded driver call wait_for_bursts() before it unmaps rings.
  /// returns: false if that is impossible with this build of DPDK.
  [[nodiscard]] static bool activate_guard();
  /// Returns when the bursts that are running on any memif queue have ended.
  static void wait_for_bursts();

 private:
  template <typename Burst>
  auto guarded(Burst burst) noexcept;

  driver_queue& inner_;
  alignas(64) std::atomic<std::uint64_t> sequence_{0};  ///< odd during a burst
};

}  // namespace wirebird::port
