#include "dataplane/net/dhcp/lease_keeper.hh"

#include <span>
#include <utility>

namespace wirebird::net {

lease_keeper::lease_keeper(const dhcp_client& bound, lease_status& status, transmitter& out,
                           packet_queue& queue, timer_wheel& timers, counters& counts) noexcept
    : client_(bound),
      lease_in_use_(bound.lease().terms),
      status_(status),
      out_(out),
      queue_(queue),
      timers_(timers),
      counts_(counts) {
  timers_.arm(*this, client_.deadline());
}

void lease_keeper::on_packet(const ipv4_view& packet, const frame_marks& marks,
                             instant now) noexcept {
  const auto reply = parse_dhcp_reply(packet, marks);
  if (!reply || !client_.on_reply(*reply, now)) return counts_.dhcp_ignored.add();
  counts_.dhcp_accepted.add();
  status_.has_changed_lease.store(client_.lease().terms != lease_in_use_,
                                  std::memory_order_relaxed);
  on_timer(now);
}

void lease_keeper::on_link_up(instant now) noexcept {
  client_.on_link_up(now);
  on_timer(now);
}

void lease_keeper::on_timer(instant now) {
  if (const auto request = client_.poll(now)) send(*request, now);
  status_.state.store(client_.state(), std::memory_order_relaxed);
  if (const instant next = client_.deadline(); next != never) timers_.arm(*this, next);
}

/// A request that finds no frame, or no space in the queue, is retransmitted like a lost one.
void lease_keeper::send(const dhcp_request& request, instant now) noexcept {
  frame packet = out_.new_frame();
  if (!packet) return;
  counts_.dhcp_sent.add();
  if (request.destination != limited_broadcast)
    return out_.send(datagram_of(request, std::move(packet)), now);
  packet = broadcast_of(request, std::move(packet));
  static_cast<void>(queue_.send(std::span(&packet, 1)));
}

}  // namespace wirebird::net
