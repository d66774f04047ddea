#pragma once

#include "dataplane/port/driver.hh"
#include "dataplane/port/ethdev/counted_ring.hh"
#include "dataplane/port/ethdev/overtaken_packets.hh"
#include "dataplane/port/ethdev/receive_interrupt.hh"
#include "dataplane/port/vhost/send_backlog.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

struct rte_mbuf;

namespace wirebird::port {

class lent_blocks;
struct tso_chain;

/// A queue pair of one of DPDK's drivers: turns mbufs and their offload flags into frames and their
/// marks, and back. It must outlive the driver's queue, which may hold its lent blocks.
class ethdev_queue final : public driver_queue {
 public:
  /// The signature of rte_eth_tx_done_cleanup().
  using cleanup_function = int (*)(std::uint16_t device, std::uint16_t queue, std::uint32_t count);

  struct place {
    std::uint16_t device = 0;
    std::uint16_t index = 0;
    int descriptor = -1;              ///< the driver's
    bool verifies_checksums = false;  ///< else its flags about them mean nothing
    bool fills_ip_checksum = false;   ///< virtual cards fill in TCP's only
    offload_limits limits{};
    cleanup_function cleanup = nullptr;        ///< null: DPDK's
    std::uint16_t buffers_before_cleanup = 0;  ///< must have been sent before it is called
    bool is_read_by_core = false;              ///< a switch on another core plays the NIC
    bool copies_large_segments = false;        ///< the driver does, when it receives them
  };
  explicit ethdev_queue(const place& at) noexcept : place_(at) {}

  [[nodiscard]] std::size_t receive(std::span<frame> into, counters&) noexcept override;
  [[nodiscard]] send_result send(std::span<leaving_packet>, counters&) noexcept override;
  [[nodiscard]] std::optional<std::size_t> unsent_bytes() noexcept override;
  void use_pool(frame_pool_dpdk&) noexcept override;
  void use_arena(arena&, byte_view mapped) override;
  void release_lent_blocks() noexcept override;
  [[nodiscard]] bool prepare_to_sleep() noexcept override;
  [[nodiscard]] int descriptor() const noexcept override { return place_.descriptor; }

  void use_backlog(vhost::send_backlog backlog) { backlog_ = std::move(backlog); }
  void count_descriptors(std::uint16_t usable) { ring_ = std::make_shared<counted_ring>(usable); }
  /// Lets the queue's interrupt wake the worker. returns: a negative errno, or 0.
  [[nodiscard]] int use_interrupt(std::mutex& mask);
  /// Before the device stops.
  void end_interrupt() noexcept {
    if (interrupt_ != nullptr) place_.descriptor = -1;
    interrupt_.reset();
  }

 private:
  [[nodiscard]] frame frame_of(rte_mbuf&) const noexcept;
  [[nodiscard]] frame frame_of_chain(rte_mbuf&, counters&) const noexcept;
  [[nodiscard]] frame frame_of_external(rte_mbuf&, counters&) const noexcept;
  [[nodiscard]] rte_mbuf* mbuf_for(leaving_packet&) const noexcept;
  [[nodiscard]] tso_chain chain_for(leaving_packet&) const noexcept;
  void ask_for_checksums(rte_mbuf&, const leaving_packet&, const tcp_layout&,
                         std::uint16_t mss) const noexcept;
  [[nodiscard]] std::uint16_t offer(const std::array<rte_mbuf*, burst_frames>& chains,
                                    std::uint16_t fit) noexcept;
  [[nodiscard]] bool gives_up_on(std::uint16_t buffers, counters&) noexcept;
  void lower_limit(std::uint16_t refused_buffers) noexcept;
  void reclaim() noexcept;
  void count_towards_cleanup(std::uint16_t buffers) noexcept;
  void clean_up() noexcept;

  place place_;
  /// Any mbuf of the pool, not owned: memif looks at the first one even of an empty burst.
  rte_mbuf* placeholder_ = nullptr;
  arena* memory_ = nullptr;
  std::shared_ptr<lent_blocks> loans_;  ///< null: all payload is copied
  std::uint32_t polls_since_send_ = 0;
  std::uint32_t lent_since_reclaim_ = 0;  ///< bytes
  std::uint16_t buffers_before_cleanup_ = place_.buffers_before_cleanup;
  bool has_cleanup_ = buffers_before_cleanup_ == 0;
  std::uint16_t receive_limit_ = burst_frames;

  // A driver may end a burst at a packet that it will never accept, as if its ring were full.
  std::uint32_t stalls_ = 0;  ///< consecutive bursts of which it accepted nothing
  std::uint64_t stalled_since_ = 0;
  std::uint16_t accepted_buffers_ = 1;  ///< the longest chain that it has accepted
  /// Longer chains that were segmented in software since the ring was last seen to be full.
  std::uint16_t suspects_ = 0;

  std::optional<vhost::send_backlog> backlog_;
  overtaken_packets overtaken_;
  std::shared_ptr<counted_ring> ring_;  ///< null: the driver returns what does not fit
  std::shared_ptr<receive_interrupt> interrupt_;
};

}  // namespace wirebird::port
