#include "tests/faults/wire/forger.hh"

#include "tests/sim/packets.hh"
#include "tests/support/deadline.hh"

#include <algorithm>
#include <stdexcept>

#include <arpa/inet.h>
#include <net/ethernet.h>
#include <net/if_arp.h>
#include <poll.h>

namespace wirebird::faults {

namespace {

constexpr std::size_t ip_header_bytes = 20;

void write_ip_header(std::uint8_t* at, std::uint32_t source, std::uint32_t destination,
                     std::uint8_t protocol, std::size_t payload_bytes) {
  at[0] = 0x45;  // version and length
  store_be16(at + 2, static_cast<std::uint16_t>(ip_header_bytes + payload_bytes));
  at[8] = 64;  // time to live
  at[9] = protocol;
  store_be32(at + 12, source);
  store_be32(at + 16, destination);
  store_be16(at + 10, testing::naive_checksum({at, ip_header_bytes}));
}

testing::packet_bytes empty_frame(const mac_address& to, std::uint16_t type, std::size_t size) {
  testing::packet_bytes frame(ETH_HLEN + size);
  std::ranges::copy(to.octets, frame.begin());
  std::ranges::copy(station::mac.octets, frame.begin() + ETH_ALEN);
  store_be16(&frame[2 * ETH_ALEN], type);
  return frame;
}

}  // namespace

forger::forger(const std::string& broker, std::uint16_t port)
    : wire_(broker),
      broker_(::inet_network(broker.c_str())),
      first_host_(::inet_network(neighbour_of(broker, 100).c_str())),
      port_(port) {
  catch_up();
}

void forger::send(tcp::segment what, std::string_view text, unsigned host) {
  constexpr std::size_t pseudo_header_bytes = 12;
  constexpr std::size_t checksum_at = pseudo_header_bytes + 16;
  what.destination_port = port_;
  const std::size_t header_bytes = tcp::emitted_bytes(what);
  packet bytes(pseudo_header_bytes + header_bytes + text.size());
  store_be32(&bytes[0], first_host_ + host);
  store_be32(&bytes[4], broker_);
  store_be16(&bytes[8], IPPROTO_TCP);
  store_be16(&bytes[10], static_cast<std::uint16_t>(header_bytes + text.size()));
  tcp::emit(what, {&bytes[pseudo_header_bytes], header_bytes});
  std::ranges::copy(as_bytes(text), bytes.data() + pseudo_header_bytes + header_bytes);
  store_be16(&bytes[checksum_at], testing::naive_checksum(bytes));
  send_ip(first_host_ + host, IPPROTO_TCP, byte_view(bytes).subspan(pseudo_header_bytes));
}

void forger::send_unreachable(std::uint8_t code, std::uint16_t mtu, std::uint16_t port,
                              tcp::sequence seq) {
  constexpr unsigned unreachable = 3;
  packet quote(ip_header_bytes + 8);
  write_ip_header(quote.data(), broker_, first_host_, IPPROTO_TCP, ETH_DATA_LEN - ip_header_bytes);
  store_be16(&quote[ip_header_bytes], port_);
  store_be16(&quote[ip_header_bytes + 2], port);
  store_be32(&quote[ip_header_bytes + 4], seq.value);
  send_ip(first_host_ + 1, IPPROTO_ICMP, testing::icmp(unreachable, code, mtu, quote));
}

void forger::send_ip(std::uint32_t source, std::uint8_t protocol, byte_view payload) {
  packet frame = empty_frame(broker_mac_, ETHERTYPE_IP, ip_header_bytes + payload.size());
  write_ip_header(&frame[ETH_HLEN], source, broker_, protocol, payload.size());
  std::ranges::copy(payload, &frame[ETH_HLEN + ip_header_bytes]);
  wire_.send(frame);
  count_frame();
}

// RFC 826.
void forger::send_arp(std::uint16_t operation, std::uint32_t sender, std::uint32_t target) {
  packet frame = empty_frame(broker_mac_, ETHERTYPE_ARP, 28);
  std::uint8_t* const arp = &frame[ETH_HLEN];
  store_be16(arp, ARPHRD_ETHER);
  store_be16(arp + 2, ETHERTYPE_IP);
  arp[4] = ETH_ALEN;
  arp[5] = sizeof sender;
  store_be16(arp + 6, operation);
  std::ranges::copy(station::mac.octets, arp + 8);
  store_be32(arp + 14, sender);
  std::ranges::copy(broker_mac_.octets, arp + 18);
  store_be32(arp + 24, target);
  wire_.send(frame);
}

void forger::announce(std::uint32_t address) {
  send_arp(ARPOP_REQUEST, address, address);
  count_frame();
}

void forger::count_frame() {
  constexpr unsigned under_way_max = 64;
  if (++under_way_ >= under_way_max) catch_up();
}

// The broker answers an ARP request behind the frames in front of it.
void forger::catch_up() {
  under_way_ = 0;
  for (const support::deadline end(support::patience); !end.passed();) {
    send_arp(ARPOP_REQUEST, first_host_, broker_);
    bool is_answered = false;
    for (const support::deadline again(support::seconds(1)); !again.passed();) {
      pollfd watched{wire_.descriptor(), POLLIN, 0};
      ::poll(&watched, 1, again.left_ms());
      for (byte_view frame = wire_.receive(); !frame.empty(); frame = wire_.receive())
        is_answered = take(frame) || is_answered;
      if (is_answered) return;
    }
  }
  throw std::runtime_error("the broker does not answer ARP");
}

bool forger::take(byte_view frame) {
  const byte_view body = frame.subspan(ETH_HLEN);
  const std::uint16_t type = load_be16(&frame[2 * ETH_ALEN]);
  if (type == ETHERTYPE_ARP) {
    std::copy_n(&body[8], ETH_ALEN, broker_mac_.octets.begin());
    if (load_be16(&body[6]) == ARPOP_REPLY) return true;
    const std::uint32_t wanted = load_be32(&body[24]);
    if (wanted - first_host_ < hosts) send_arp(ARPOP_REPLY, wanted, broker_);
  } else if (type == ETHERTYPE_IP && body[9] == IPPROTO_TCP && on_segment) {
    const byte_view bytes = body.first(load_be16(&body[2])).subspan(ip_header_bytes);
    const tcp::segment arrived = tcp::parse(bytes).value();
    on_segment(arrived, as_text(bytes.subspan(arrived.header_bytes)));
  }
  return false;
}

}  // namespace wirebird::faults
