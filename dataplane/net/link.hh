#pragma once

#include "dataplane/base/datagram.hh"
#include "dataplane/base/packet_queue.hh"
#include "dataplane/base/random.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/net/address_keeper.hh"
#include "dataplane/net/address_plan.hh"
#include "dataplane/net/counters.hh"
#include "dataplane/net/dhcp/lease_keeper.hh"
#include "dataplane/net/formats/ipv4.hh"
#include "dataplane/net/frame_steering.hh"
#include "dataplane/net/gateway_watch.hh"
#include "dataplane/net/icmp_responder.hh"
#include "dataplane/net/reassembly.hh"
#include "dataplane/net/transmitter.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>

namespace wirebird::net {

/// One worker's end of the wire: Ethernet, IPv4 and IPv6 between a port's queue and TCP.
///
/// Frames come in one by one and are at once either a TCP datagram for us, or answered, learnt
/// from, or dropped with a counted reason. Datagrams go out with IP and Ethernet put in front, into
/// a bounded queue that flush() gives to the port. Only fragments are copied. Constant time per
/// frame; only the neighbour table allocates after construction. All calls on the owning worker's
/// thread. What it is built from must outlive it.
class link final : public datagram_sink, public datagram_source {
 public:
  /// requires: fault_of(options) == nullptr.
  link(const link_options& options, packet_queue& queue, timer_wheel& timers, random& random);
  link(const link&) = delete;
  link& operator=(const link&) = delete;

  /// Takes a received frame. returns: a TCP datagram for us, its frame trimmed to the TCP segment
  /// and not yet looked at, or nothing. Replies (ARP, ICMP echo) are queued, in the same frame.
  [[nodiscard]] std::optional<datagram> input(frame&& received, instant now) noexcept override;
  void locate(std::span<const frame>, segment_location* into) const noexcept override;
  void count_located(std::size_t frames) noexcept override {
    counts_.frames_received.add(frames);
    counts_.tcp_delivered.add(frames);
  }

  /// requires: headroom for IP and Ethernet. The source must be one of ours.
  void output(datagram&& packet, instant now) override { out_.send(std::move(packet), now); }
  void output_with(header_template& headers, datagram&& packet, instant now) override {
    out_.send_with(headers, std::move(packet), now);
  }
  [[nodiscard]] bool output_cached(header_template& headers, frame& payload, ecn_field ecn,
                                   instant now) override {
    return out_.send_cached(headers, payload, ecn, now);
  }
  /// Also stops at the last frames of the pool, which are kept for receiving.
  [[nodiscard]] std::size_t room() const noexcept override { return out_.room(); }
  [[nodiscard]] std::size_t room_for_small() const noexcept override {
    return out_.room_for_small();
  }
  [[nodiscard]] bool has_reserved_slot() const noexcept override {
    return out_.has_reserved_slot();
  }
  [[nodiscard]] bool admit_reset() noexcept override { return out_.queued().admit_reset(); }
  [[nodiscard]] bool may_overtake(const header_template& headers,
                                  bool is_large) const noexcept override {
    return out_.may_overtake(headers, is_large);
  }
  [[nodiscard]] std::uint32_t mtu() const noexcept override { return out_.mtu(); }

  /// Where ICMP errors about segments of ours go; nowhere without. `sink` outlives the link.
  void report_path_errors_to(path_error_sink& sink) noexcept { icmp_.report_path_errors_to(sink); }
  /// For the worker that gets the fragments of all. `others` outlives the link.
  void pass_reassembled_to(frame_steering& others) noexcept { steering_ = &others; }
  /// For a link that is one of `workers` on its NIC.
  void share_probes_among(std::uint32_t workers) noexcept {
    out_.table().share_probes_among(workers);
  }

  /// Gives queued frames to the port; what the port does not take stays queued.
  /// returns: whether there is reason to flush again soon: false while the port takes nothing, as
  /// one does whose link is down.
  bool flush(std::size_t allowed_bytes = SIZE_MAX) noexcept { return out_.flush(allowed_bytes); }
  [[nodiscard]] transmit_queue& queued() noexcept { return out_.queued(); }
  [[nodiscard]] bool has_queued() const noexcept { return out_.has_queued(); }

  /// Tells the link that we have our addresses (RFC 5227 2.3), now and after two seconds, and asks
  /// for a router of IPv6. The addresses of the kernel and of balancers are not told.
  /// A DHCP lease is confirmed, because the link may have returned on another network.
  void announce(instant now) noexcept {
    keeper_.announce(now);
    if (lease_) lease_->on_link_up(now);
  }
  /// Renews the lease of our first address from now on. `queue` and `timers` are the link's own.
  void keep_lease(const dhcp_client& bound, lease_status& status, packet_queue& queue,
                  timer_wheel& timers) noexcept {
    lease_.emplace(bound, status, out_, queue, timers, counts_);
  }
  /// Probes the gateways from now on. `timers` are the link's own; `observer` outlives the link.
  void watch_gateways(timer_wheel& timers, gateway_observer& observer, instant now) {
    keeper_.inform(gateways_.emplace(plan_, out_, timers, observer, now));
  }

  [[nodiscard]] const address_plan& addresses() const noexcept { return plan_; }
  [[nodiscard]] const neighbours& neighbour_table() const noexcept { return out_.table(); }
  /// Empty without watch_gateways().
  [[nodiscard]] std::span<const watched_gateway> gateways() const noexcept {
    return gateways_ ? gateways_->all() : std::span<const watched_gateway>();
  }
  [[nodiscard]] const counters& counts() const noexcept { return counts_; }
  /// Any thread: the last one of counters::arp_conflicts.
  [[nodiscard]] address_conflict last_conflict() const noexcept { return keeper_.last_conflict(); }

 private:
  [[nodiscard]] std::optional<datagram> receive(frame&, instant now) noexcept;
  [[nodiscard]] std::optional<datagram> receive_ipv4(frame&, const ethernet_view&,
                                                     instant now) noexcept;
  [[nodiscard]] std::optional<datagram> receive_ipv6(frame&, const ethernet_view&,
                                                     instant now) noexcept;
  [[nodiscard]] std::optional<datagram> receive_fragment(const fragment&, const ethernet_view&,
                                                         instant now) noexcept;

  counters counts_;
  address_plan plan_;
  transmitter out_;
  address_keeper keeper_;
  icmp_responder icmp_{out_, counts_};
  /// Our MSS allows no segment above the MTU.
  reassembly tcp_fragments_{reassemblies_max, out_.mtu(), counts_};
  reassembly icmp_fragments_{icmp_reassemblies_max, reassembled_bytes_max, counts_};
  frame_steering* steering_ = nullptr;
  std::optional<lease_keeper> lease_;
  std::optional<gateway_watch> gateways_;
};

}  // namespace wirebird::net
