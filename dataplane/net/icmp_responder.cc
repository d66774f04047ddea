#include "dataplane/net/icmp_responder.hh"

#include "dataplane/base/checksum.hh"
#include "dataplane/net/formats/icmp.hh"
#include "dataplane/net/formats/ipv4.hh"

#include <algorithm>
#include <array>
#include <utility>

namespace wirebird::net {

namespace {

constexpr std::uint8_t udp_number = 17;

}  // namespace

void icmp_responder::on_icmp(frame&& message, const known_path& back, instant now) noexcept {
  const auto view = icmp_view::of(message.bytes());
  // The port's marks speak of TCP; over ICMP they promise nothing.
  if (!view || !view->checksum_holds()) return counts_.icmp_malformed.add();
  if (view->type() != icmp_type::echo_request) return report(parse_tcp_error(*view), back, now);
  answer_echo(std::move(message), static_cast<std::uint8_t>(icmp_type::echo_reply), back, now);
}

void icmp_responder::on_icmpv6(frame&& message, const ipv6_packet& packet, const known_path& back,
                               instant now) noexcept {
  if (icmpv6_type_of(packet) != icmpv6_type::echo_request)
    return report(parse_tcp_error(packet), back, now);
  answer_echo(std::move(message), static_cast<std::uint8_t>(icmpv6_type::echo_reply), back, now);
}

void icmp_responder::report(const std::optional<path_error>& error, const known_path& back,
                            instant now) noexcept {
  if (!error || error->local.address != back.ours) return counts_.icmp_ignored.add();
  counts_.icmp_errors_about_tcp.add();
  if (path_errors_ != nullptr) path_errors_->on_path_error(*error, now);
}

// RFC 1122 3.2.2.6, RFC 4443 4.2: the reply carries what the request carried, and comes from the
// address that the request went to.
void icmp_responder::answer_echo(frame&& message, std::uint8_t reply_type, const known_path& back,
                                 instant now) noexcept {
  if (!echoes_.allow(now)) return counts_.icmp_echo_rate_limited.add();
  counts_.icmp_echoes_answered.add();
  message.writable()[0] = reply_type;
  message.writable()[1] = 0;
  out_.send_icmp(std::move(message), back);
}

bool icmp_responder::answer_reassembled_echo(ip_protocol protocol, byte_view message,
                                             const known_path& back, instant now) noexcept {
  const bool is_v4 = back.ours.is_v4();
  const auto request = is_v4 ? static_cast<std::uint8_t>(icmp_type::echo_request)
                             : static_cast<std::uint8_t>(icmpv6_type::echo_request);
  if (protocol != (is_v4 ? ip_protocol::icmp : ip_protocol::icmpv6) ||
      message.size() < icmp_header_bytes || message[0] != request)
    return false;
  const auto size = static_cast<std::uint32_t>(message.size());
  // The sum of a pseudo header is the same in both directions.
  const std::uint64_t seed =
      is_v4 ? 0
            : checksum_pseudo_header(back.ours, back.theirs, static_cast<std::uint8_t>(protocol),
                                     size);
  if (checksum_finish(checksum_add(seed, message)) != 0 ||
      (is_v4 && size + ipv4_header_bytes > reassembled_bytes_max)) {
    counts_.icmp_malformed.add();
  } else if (!echoes_.allow(now, out_.fragments_for(size, is_v4))) {
    counts_.icmp_echo_rate_limited.add();
  } else {
    counts_.icmp_echoes_answered.add();
    std::array<std::uint8_t, 4> front{is_v4 ? static_cast<std::uint8_t>(icmp_type::echo_reply)
                                            : static_cast<std::uint8_t>(icmpv6_type::echo_reply)};
    const byte_view rest = message.subspan(front.size());
    store_be16(front.data() + 2, checksum_finish(checksum_add(checksum_add(seed, front), rest)));
    out_.send_icmp_in_fragments(front, rest, back);
  }
  return true;
}

// RFC 1122 3.2.2.1. UDP is answered as by a host without an open port: traceroute and resolvers
// wait for that.
void icmp_responder::refuse(frame&& packet, std::uint8_t protocol, const known_path& back,
                            instant now) noexcept {
  send_error(std::move(packet),
             {static_cast<std::uint8_t>(icmp_type::destination_unreachable),
              protocol == udp_number ? icmp_port_unreachable : icmp_protocol_unreachable},
             back, now);
}

// RFC 4443 3.1 and 3.4, RFC 8200 4.
void icmp_responder::refuse(frame&& packet, const ipv6_packet& ip, const known_path& back,
                            instant now) noexcept {
  if (ip.protocol == ipv6_no_next_header) return counts_.ipv6_protocol_unknown.add();
  icmp_header header{static_cast<std::uint8_t>(icmpv6_type::destination_unreachable),
                     icmpv6_port_unreachable};
  if (ip.protocol != udp_number) {
    header = {static_cast<std::uint8_t>(icmpv6_type::parameter_problem),
              icmpv6_next_header_unknown};
    store_be32(header.data() + 4, ip.protocol_offset);
  }
  send_error(std::move(packet), header, back, now);
}

// What fits of the packet becomes the quote.
void icmp_responder::send_error(frame&& packet, const icmp_header& header, const known_path& back,
                                instant now) noexcept {
  constexpr std::uint32_t in_front = icmp_header_bytes + ipv6_header_bytes + ethernet_header_bytes;
  if (packet.headroom() < in_front || !errors_.allow(now))
    return (back.ours.is_v4() ? counts_.ipv4_protocol_unknown : counts_.ipv6_protocol_unknown)
        .add();
  counts_.icmp_unreachables_sent.add();
  packet.truncate(std::min(packet.size(), icmp_quote_bytes_max));
  std::ranges::copy(header, packet.prepend(icmp_header_bytes).begin());
  out_.send_icmp(std::move(packet), back);
}

}  // namespace wirebird::net
