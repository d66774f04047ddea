#pragma once

#include "dataplane/base/bytes.hh"
#include "dataplane/base/counter.hh"
#include "dataplane/base/packet_queue.hh"
#include "dataplane/base/spsc_ring.hh"
#include "dataplane/tcp/flow_status.hh"
#include "dataplane/worker/capture_filter.hh"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

namespace wirebird::tcp {
class stack;
}

namespace wirebird::worker {

/// A recorded frame, or its front.
struct captured_frame {
  static constexpr std::size_t kept_max = 1600;  ///< room for a whole frame that is not jumbo

  std::int64_t at_ns = 0;    ///< the monotonic clock
  std::uint32_t length = 0;  ///< length on the wire
  std::uint16_t kept = 0;    ///< length of the recorded part
  bool outbound = false;
  /// Of its TCP connection: before the burst of a received frame, after that of a sent one.
  tcp::flow_status status;
  std::array<std::uint8_t, kept_max> bytes{};
};

/// One capture of one worker's frames. The main thread creates and reads it, the worker fills it. A
/// full ring loses frames of the capture, never of the traffic, and counts them.
struct capture {
  explicit capture(const capture_filter& wanted) noexcept : filter(wanted) {}
  const capture_filter filter;
  spsc_ring<captured_frame, 1024> frames;
  counter lost;
};

/// Stands in front of a port's queue and copies frames into a capture. It costs one comparison per
/// burst while no capture runs. Used by the worker's thread, except for three functions.
class capture_queue final : public packet_queue {
 public:
  /// `real` outlives this object.
  explicit capture_queue(packet_queue& real) noexcept : real_(real) {}

  /// Before the worker starts: frames get their status from `stack`, and `routes` selects the
  /// address resolution of a filtered capture. Both live while frames pass.
  void annotate_from(const tcp::stack& stack, const net::address_plan& routes) noexcept {
    stack_ = &stack;
    routes_ = &routes;
  }

  /// Main thread: starts to fill `into`; null: stops. The previous capture stays in use until
  /// is_done_with().
  void look(capture* into) noexcept { wanted_.store(into, std::memory_order_release); }
  /// Main thread: whether the worker no longer fills this capture.
  [[nodiscard]] bool is_done_with(const capture* old) const noexcept {
    return seen_.load(std::memory_order_acquire) != old;
  }

  // packet_queue
  [[nodiscard]] std::size_t receive(std::span<frame> into) noexcept override;
  [[nodiscard]] std::size_t send(std::span<frame> from) noexcept override;
  [[nodiscard]] frame_pool& frames() noexcept override { return real_.frames(); }
  [[nodiscard]] mac_address mac() const noexcept override { return real_.mac(); }
  [[nodiscard]] const port_capabilities& capabilities() const noexcept override {
    return real_.capabilities();
  }
  void wait(duration longest) noexcept override { real_.wait(longest); }
  void wake() noexcept override { real_.wake(); }
  void wake_by(int descriptor) noexcept override { real_.wake_by(descriptor); }
  [[nodiscard]] bool has_moved() const noexcept override { return real_.has_moved(); }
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
  [[nodiscard]] bool is_wanted(const frame&) const noexcept;
  [[nodiscard]] std::size_t send_and_keep(std::span<frame> from) noexcept;

  packet_queue& real_;
  const tcp::stack* stack_ = nullptr;
  const net::address_plan* routes_ = nullptr;
  std::atomic<capture*> wanted_{nullptr};
  std::atomic<capture*> seen_{nullptr};
  capture* into_ = nullptr;  ///< the capture that the worker fills
};

}  // namespace wirebird::worker
