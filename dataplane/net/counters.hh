#pragma once

#include "dataplane/base/counter.hh"

namespace wirebird::net {

/// What a link did and why it dropped. Written by its worker, read by any thread. Every frame that
/// input() takes is counted once in frames_received and once in exactly one of the lines below it,
/// up to frames_queued.
struct counters {
  counter frames_received;  ///< frames received from the port

  counter tcp_delivered;           ///< TCP segments passed on to the TCP stack
  counter arp_requests_answered;   ///< ARP requests and probes for our address
  counter arp_processed;           ///< ARP packets that only taught us an address, or nothing
  counter icmp_echoes_answered;    ///< ICMP echo requests answered
  counter icmp_unreachables_sent;  ///< packets of an unsupported protocol, answered with ICMP
  counter icmp_errors_about_tcp;   ///< ICMP errors passed on to the TCP stack
  counter ethernet_too_short;      ///< frames dropped: no whole Ethernet header
  counter ethernet_not_for_us;     ///< frames dropped: for another host
  counter ethernet_source_wrong;   ///< frames dropped: sent by a group address or by ourselves
  counter ethernet_vlan_tagged;    ///< frames dropped: unexpected VLAN tag
  counter ethernet_type_unknown;   ///< frames dropped: neither IP nor ARP
  counter arp_malformed;           ///< ARP packets dropped: malformed
  counter arp_conflicts;           ///< claims to an address of ours, by ARP or neighbour discovery
  counter arp_unsolicited;         ///< ARP replies dropped: we had not asked
  counter ipv4_malformed;          ///< packets dropped: wrong IPv4 version or length
  counter ipv4_checksum_wrong;     ///< packets dropped: wrong IPv4 header checksum
  counter ipv4_not_for_us;         ///< packets dropped: another destination, broadcast or multicast
  counter ipv4_in_link_broadcast;  ///< packets dropped: in a broadcast frame (RFC 1122 3.3.6)
  counter ipv4_source_wrong;       ///< packets dropped: impossible source address, or our own
  counter ipv4_protocol_unknown;   ///< packets dropped: neither TCP nor ICMP
  counter ipv6_malformed;          ///< packets dropped: wrong IPv6 length or extension headers
  counter ipv6_not_for_us;         ///< packets dropped: another IPv6 destination
  counter ipv6_source_wrong;       ///< packets dropped: impossible IPv6 source, or our own
  counter ipv6_protocol_unknown;   ///< packets dropped: neither TCP nor ICMPv6
  counter discovery_processed;     ///< messages of IPv6 neighbour discovery read
  counter discovery_malformed;     ///< messages of IPv6 neighbour discovery dropped: invalid
  counter fragments_kept;          ///< fragments that became part of a packet
  counter fragments_refused;       ///< fragments dropped: malformed, overlapping or too large
  counter dhcp_accepted;           ///< DHCP replies that extended or ended the lease
  counter dhcp_ignored;            ///< DHCP replies dropped: malformed, unusable or not asked for
  counter icmp_malformed;          ///< ICMP packets dropped: malformed
  counter icmp_echo_rate_limited;  ///< ICMP echo requests dropped: too many
  counter icmp_ignored;  ///< ICMP packets ignored: other types, or errors about other packets

  counter frames_queued;             ///< frames put into the transmit queue
  counter frames_sent;               ///< frames taken by the port
  counter transmit_queue_full;       ///< frames dropped: transmit queue full
  counter output_too_big;            ///< packets dropped: above the MTU
  counter output_no_route;           ///< packets dropped: no route to their destination
  counter arp_no_frame;              ///< ARP or neighbour discovery not sent: no free frame
  counter arp_requests_sent;         ///< ARP requests sent
  counter arp_announcements_sent;    ///< ARP announcements of our address
  counter discovery_sent;            ///< messages of IPv6 neighbour discovery sent
  counter dhcp_sent;                 ///< DHCP requests to extend or confirm the lease
  counter reassemblies;              ///< packets put together from fragments
  counter reassemblies_given_up;     ///< packets dropped: a fragment was missing or wrong
  counter neighbours_learnt;         ///< neighbours whose address was learnt
  counter neighbours_moved;          ///< neighbours whose address changed
  counter neighbours_unreachable;    ///< neighbours that did not answer ARP requests
  counter neighbours_evicted;        ///< neighbours removed from a full table
  counter neighbours_refused;        ///< neighbours not stored: the table was full
  counter resolutions_rate_limited;  ///< packets dropped: too many new neighbours at once
  counter output_unresolved;         ///< packets dropped: too many waited for a neighbour's address
  counter output_unreachable;  ///< packets dropped: the neighbour does not answer ARP requests

  /// Calls `visit(const char* name, const counter&)` for each.
  template <typename Visitor>
  void for_each(Visitor&& visit) const {
    visit("frames_received", frames_received);
    visit("tcp_delivered", tcp_delivered);
    visit("arp_requests_answered", arp_requests_answered);
    visit("arp_processed", arp_processed);
    visit("icmp_echoes_answered", icmp_echoes_answered);
    visit("icmp_unreachables_sent", icmp_unreachables_sent);
    visit("icmp_errors_about_tcp", icmp_errors_about_tcp);
    visit("ethernet_too_short", ethernet_too_short);
    visit("ethernet_not_for_us", ethernet_not_for_us);
    visit("ethernet_source_wrong", ethernet_source_wrong);
    visit("ethernet_vlan_tagged", ethernet_vlan_tagged);
    visit("ethernet_type_unknown", ethernet_type_unknown);
    visit("arp_malformed", arp_malformed);
    visit("arp_conflicts", arp_conflicts);
    visit("arp_unsolicited", arp_unsolicited);
    visit("ipv4_malformed", ipv4_malformed);
    visit("ipv4_checksum_wrong", ipv4_checksum_wrong);
    visit("ipv4_not_for_us", ipv4_not_for_us);
    visit("ipv4_in_link_broadcast", ipv4_in_link_broadcast);
    visit("ipv4_source_wrong", ipv4_source_wrong);
    visit("ipv4_protocol_unknown", ipv4_protocol_unknown);
    visit("ipv6_malformed", ipv6_malformed);
    visit("ipv6_not_for_us", ipv6_not_for_us);
    visit("ipv6_source_wrong", ipv6_source_wrong);
    visit("ipv6_protocol_unknown", ipv6_protocol_unknown);
    visit("discovery_processed", discovery_processed);
    visit("discovery_malformed", discovery_malformed);
    visit("fragments_kept", fragments_kept);
    visit("fragments_refused", fragments_refused);
    visit("dhcp_accepted", dhcp_accepted);
    visit("dhcp_ignored", dhcp_ignored);
    visit("icmp_malformed", icmp_malformed);
    visit("icmp_echo_rate_limited", icmp_echo_rate_limited);
    visit("icmp_ignored", icmp_ignored);
    visit("frames_queued", frames_queued);
    visit("frames_sent", frames_sent);
    visit("transmit_queue_full", transmit_queue_full);
    visit("output_too_big", output_too_big);
    visit("output_no_route", output_no_route);
    visit("arp_no_frame", arp_no_frame);
    visit("arp_requests_sent", arp_requests_sent);
    visit("arp_announcements_sent", arp_announcements_sent);
    visit("discovery_sent", discovery_sent);
    visit("dhcp_sent", dhcp_sent);
    visit("reassemblies", reassemblies);
    visit("reassemblies_given_up", reassemblies_given_up);
    visit("neighbours_learnt", neighbours_learnt);
    visit("neighbours_moved", neighbours_moved);
    visit("neighbours_unreachable", neighbours_unreachable);
    visit("neighbours_evicted", neighbours_evicted);
    visit("neighbours_refused", neighbours_refused);
    visit("resolutions_rate_limited", resolutions_rate_limited);
    visit("output_unresolved", output_unresolved);
    visit("output_unreachable", output_unreachable);
  }
};

}  // namespace wirebird::net
