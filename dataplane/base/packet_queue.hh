#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/frame.hh"
#include "dataplane/base/time.hh"

#include <cstddef>
#include <optional>
#include <span>

namespace wirebird {

class counter_visitor;

/// What a port's hardware or driver does for us; what it does not, net and tcp do in software.
struct port_capabilities {
  bool verifies_checksums = false;    ///< receive side
  bool fills_checksums = false;       ///< transmit side
  bool segments_tcp = false;          ///< TSO
  bool sends_attached_text = false;   ///< see frame; the port segments it, with or without TSO
  bool sends_bursts = true;           ///< false: each frame takes a system call
  std::uint32_t mtu = 1500;           ///< largest IP packet, bytes
  std::uint32_t receive_ring = 1024;  ///< frames of each queue that TCP may count on
};

/// The state of a receive ring since the previous reading.
struct ring_reading {
  /// The most frames that were read before the ring was empty again. Few drivers report a depth.
  std::uint64_t peak_frames = 0;
  std::uint64_t dropped_frames = 0;  ///< by any ring of the device; only its first queue has them
};

/// One worker's queue pair of a port: the only thing a worker knows of a NIC. Implemented over DPDK
/// by `port`, in memory by the simulator. All calls from the owning worker's thread; none waits.
class packet_queue {
 public:
  virtual ~packet_queue() = default;
  /// Fills `into` from its front with received frames. returns: how many.
  [[nodiscard]] virtual std::size_t receive(std::span<frame> into) noexcept = 0;
  /// Takes frames from the front of `from` (they become empty handles). returns: how many; the rest
  /// stays the caller's.
  [[nodiscard]] virtual std::size_t send(std::span<frame> from) noexcept = 0;
  [[nodiscard]] virtual frame_pool& frames() noexcept = 0;
  [[nodiscard]] virtual mac_address mac() const noexcept = 0;
  [[nodiscard]] virtual const port_capabilities& capabilities() const noexcept = 0;
  /// Sleeps until a frame may have arrived or `longest` has passed; may return early.
  /// Before that, drivers give back the frames that they have sent. For the adaptive idle strategy
  /// and for counting the frames in use.
  virtual void wait(duration longest) noexcept = 0;
  /// Any thread: ends the present wait(), or the next one.
  virtual void wake() noexcept = 0;
  /// Before the worker starts: from now on wait() also ends while `descriptor` is readable. A queue
  /// that never sleeps ignores it.
  virtual void wake_by(int /*descriptor*/) noexcept {}
  /// Whether the last receive() did, or left, work that its result does not show.
  [[nodiscard]] virtual bool has_moved() const noexcept = 0;
  /// At the end, again and again: gives other workers their frames back, and the arena its lent
  /// blocks. returns: whether all of this one's frames are back.
  [[nodiscard]] virtual bool give_back() noexcept = 0;
  /// At most so many frames that have left are still missing in frames(): a card's driver takes
  /// them back when it needs their places.
  [[nodiscard]] virtual std::size_t sent_frames_kept() const noexcept { return 0; }
  [[nodiscard]] virtual ring_reading read_receive_ring() noexcept { return {}; }
  /// returns: bytes that are certain to wait in the send ring; nothing if the device cannot tell.
  [[nodiscard]] virtual std::optional<std::size_t> unsent_bytes() noexcept { return std::nullopt; }
  /// Any thread: shows what this queue, and those behind it, have counted; always the same counters
  /// in the same order, for every worker of a port.
  virtual void show_counters(counter_visitor&) const {}
};

/// A queue that has to do with no other worker's: nothing wakes it, and it owes no frames.
/// What stands before another queue is no such, and has to pass everything on.
class lone_queue : public packet_queue {
 public:
  void wake() noexcept override {}
  [[nodiscard]] bool has_moved() const noexcept override { return false; }
  [[nodiscard]] bool give_back() noexcept override { return true; }
};

/// Frames per burst: the compromise between batching and latency that DPDK's own examples use.
inline constexpr std::size_t burst_frames = 32;

}  // namespace wirebird
