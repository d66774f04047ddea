#pragma once

#include "dataplane/base/packet_queue.hh"
#include "dataplane/port/host/frame_sorter.hh"

#include <cstddef>
#include <span>

namespace wirebird::port {

/// One worker's queue of a card that the kernel uses, too: passes on what is the kernel's, and its
/// worker sees the rest. The queue of the first worker also sends what the kernel sends. On the
/// worker's thread, like the queue behind it.
class host_queue final : public packet_queue {
 public:
  /// `real`: the card's queue; it outlives this one. `host`: descriptor of the host_interface.
  host_queue(packet_queue& real, const frame_sorter& sorter, int host, bool sends_for_kernel)
      : real_(real), sorter_(sorter), host_(host), sends_for_kernel_(sends_for_kernel) {}

  [[nodiscard]] std::size_t receive(std::span<frame> into) noexcept override;
  [[nodiscard]] std::size_t send(std::span<frame> from) noexcept override {
    return real_.send(from);
  }
  [[nodiscard]] frame_pool& frames() noexcept override { return real_.frames(); }
  [[nodiscard]] mac_address mac() const noexcept override { return real_.mac(); }
  [[nodiscard]] const port_capabilities& capabilities() const noexcept override {
    return real_.capabilities();
  }
  void wait(duration longest) noexcept override;
  void wake() noexcept override { real_.wake(); }
  void wake_by(int descriptor) noexcept override { real_.wake_by(descriptor); }
  [[nodiscard]] bool has_moved() const noexcept override { return moved_ || real_.has_moved(); }
  [[nodiscard]] bool give_back() noexcept override { return real_.give_back(); }
  [[nodiscard]] std::optional<std::size_t> unsent_bytes() noexcept override {
    return real_.unsent_bytes();
  }
  [[nodiscard]] std::size_t sent_frames_kept() const noexcept override {
    return real_.sent_frames_kept();
  }
  [[nodiscard]] ring_reading read_receive_ring() noexcept override {
    return real_.read_receive_ring();
  }
  void show_counters(counter_visitor& visitor) const override { real_.show_counters(visitor); }

 private:
  void pass_to_kernel(const frame&) noexcept;
  void send_for_kernel() noexcept;

  packet_queue& real_;
  frame_sorter sorter_;
  int host_;
  bool sends_for_kernel_;
  bool moved_ = false;  ///< the last receive() did something for the kernel
  unsigned polls_ = 0;  ///< since the kernel was last asked for frames
};

}  // namespace wirebird::port
