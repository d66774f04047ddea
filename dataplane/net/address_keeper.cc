#include "dataplane/net/address_keeper.hh"

#include <bit>
#include <utility>

namespace wirebird::net {

namespace {

struct packed_conflict {
  mac_address claimant;
  std::uint16_t place = 0;
};

}  // namespace

void address_keeper::announce(instant now) noexcept {
  send_announcements();
  out_.ask_for_router(now);
  timers_.arm(*this, now + announce_interval);
}

void address_keeper::send_announcements() noexcept {
  report_groups();
  for (const local_address& one : plan_.all()) {
    if (one.announcer != announced_by::us) continue;
    // RFC 4862 5.4.2: a host that has the address, too, answers this question.
    if (!one.address.is_v4())
      out_.send_to_group({icmpv6_type::neighbour_solicitation, one.address}, {},
                         solicited_node_of(one.address));
    claim(one.address);
  }
}

/// RFC 5227 2.3, RFC 4861 7.2.6.
void address_keeper::claim(const ip_address& ours) noexcept {
  if (ours.is_v4())
    out_.send_arp(out_.new_frame(), {arp_operation::request, out_.mac(), ours.v4(), {}, ours.v4()},
                  broadcast_mac, counts_.arp_announcements_sent);
  else
    out_.send_to_group(
        {icmpv6_type::neighbour_advertisement, ours, out_.mac(), advertisement_overrides}, ours,
        all_nodes);
}

/// A switch may pass solicitations only to the ports that report their group (RFC 4861 7.2.1).
void address_keeper::report_groups() noexcept {
  for (const local_address& one : plan_.all()) {
    if (one.announcer != announced_by::us || one.address.is_v4()) continue;
    const ip_address group = solicited_node_of(one.address);
    out_.send_to_group({icmpv6_type::listener_report, group}, {}, group);
  }
}

void address_keeper::on_arp(frame&& received, instant now) noexcept {
  frame carrier = std::move(received);
  const auto view = arp_view::of(carrier.bytes());
  if (!view || view->sender_mac().is_multicast() || view->sender_mac() == mac_address{} ||
      view->sender_mac() == out_.mac())
    return counts_.arp_malformed.add();
  const arp_packet packet = parse(*view);
  const ip_address sender = ip_address::from_v4(packet.sender);
  const bool only_learns = carrier.marks().is_for_reading;
  if (const local_address* const claimed = plan_.find_own(sender))
    return only_learns ? counts_.arp_processed.add()
                       : on_conflict(*claimed, packet.sender_mac, now);
  const bool is_reply = packet.operation == arp_operation::reply;
  if (is_reply && gateways_ != nullptr) gateways_->on_answer(sender, packet.sender_mac, now);
  const local_address* const wanted = plan_.find_own(ip_address::from_v4(packet.target));
  if (is_reply || wanted == nullptr) {
    const bool is_known = out_.table().update(sender, packet.sender_mac, now);
    return (is_reply && !is_known ? counts_.arp_unsolicited : counts_.arp_processed).add();
  }
  remember(sender, packet.sender_mac, now);
  if (only_learns || wanted->announcer != announced_by::us) return counts_.arp_processed.add();
  out_.send_arp(std::move(carrier),
                {arp_operation::reply, out_.mac(), packet.target, packet.sender_mac, packet.sender},
                packet.sender_mac, counts_.arp_requests_answered);
}

void address_keeper::on_discovery(const ipv6_packet& packet, const mac_address& from,
                                  const frame_marks& marks, instant now) noexcept {
  const auto message = parse_discovery(packet);
  if (!message || message->mac == out_.mac()) return counts_.discovery_malformed.add();
  const ip_address& sender = packet.header.source;
  const mac_address mac = message->mac.value_or(from);
  if (gateways_ != nullptr) gateways_->on_discovery(*message, sender, mac, now);
  switch (message->type) {
    case icmpv6_type::neighbour_solicitation:
      on_solicitation(*message, {message->target, sender, mac}, marks, now);
      break;
    case icmpv6_type::neighbour_advertisement:
      if (const local_address* const claimed = plan_.find_own(message->target)) {
        if (!marks.is_for_reading) return on_conflict(*claimed, mac, now);
      } else if ((message->flags & (advertisement_solicited | advertisement_overrides)) != 0) {
        // RFC 4861 7.2.5: only an address with the override flag replaces a known one.
        const bool replaces = message->mac && (message->flags & advertisement_overrides) != 0;
        const mac_address* const known =
            replaces ? nullptr : out_.table().find(message->target, now);
        if (known == nullptr || !message->mac || *known == mac)
          static_cast<void>(
              out_.table().update(message->target, known != nullptr ? *known : mac, now));
      }
      break;
    case icmpv6_type::router_advertisement:
      if (plan_.learns_router())
        routers_.on_advertisement(sender, message->preference, message->lifetime, now);
      if (message->mac) remember(sender, mac, now);
      break;
    default:
      if (reports_.allow(now)) report_groups();
  }
  counts_.discovery_processed.add();
}

/// RFC 4861 7.2.3 and 7.2.4.
void address_keeper::on_solicitation(const discovery_message& question, const known_path& back,
                                     const frame_marks& marks, instant now) noexcept {
  if (plan_.find_own(question.target) == nullptr) return;
  if (question.mac) remember(back.theirs, *question.mac, now);
  if (marks.is_for_reading) return;
  if (back.theirs == ip_address{}) return claim(question.target);
  out_.send_discovery({icmpv6_type::neighbour_advertisement, question.target, out_.mac(),
                       advertisement_solicited | advertisement_overrides},
                      back);
}

/// A probe (RFC 5227 2.1.1) has no sender yet, and a sender from elsewhere is not on our link:
/// there is nothing to learn from them.
void address_keeper::remember(const ip_address& sender, const mac_address& mac,
                              instant now) noexcept {
  if (!out_.table().update(sender, mac, now) && plan_.is_neighbour(sender))
    out_.table().learn(sender, mac, now);
}

/// RFC 5227 2.4 (c): a server keeps its address, and says so, at most once per interval.
void address_keeper::on_conflict(const local_address& ours, const mac_address& claimant,
                                 instant now) noexcept {
  const auto place = static_cast<std::uint16_t>(&ours - plan_.all().data());
  conflict_.store(std::bit_cast<std::uint64_t>(packed_conflict{claimant, place}),
                  std::memory_order_relaxed);
  counts_.arp_conflicts.add();
  if (ours.announcer != announced_by::us || now < next_defence_[place]) return;
  next_defence_[place] = now + defend_interval;
  claim(ours.address);
}

address_conflict address_keeper::last_conflict() const noexcept {
  const auto last = std::bit_cast<packed_conflict>(conflict_.load(std::memory_order_relaxed));
  return {plan_.all()[last.place].address, last.claimant};
}

}  // namespace wirebird::net
