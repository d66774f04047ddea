#include "perf/ice/frames.hh"

#include "dataplane/base/bytes.hh"
#include "tests/nics/fake/device.hh"

#include <algorithm>
#include <array>

#include <netinet/tcp.h>

namespace wirebird::ice {

namespace {

constexpr std::array<std::uint8_t, 6> hosts_mac{2, 0, 0, 0, 0, 9};
constexpr std::uint32_t server_address = 0x0ae3'0002;  // 10.227.0.2
constexpr std::uint32_t first_host = server_address + 8;
constexpr std::uint32_t hosts = 128;
constexpr std::uint16_t server_port = 4222;
constexpr std::uint32_t first_port = 1024;
constexpr std::size_t ip_at = 14;
constexpr std::size_t tcp_at = 34;
/// An MSS of 1,460, a window of 4 MiB, and SACK.
constexpr std::string_view syn_options = "\2\4\5\xb4\1\3\3\6\1\1\4\2";

/// returns: the end of the header.
std::uint8_t* write_ethernet(std::uint8_t* frame, std::uint16_t type) {
  std::ranges::copy(fake::own_mac, frame);
  std::ranges::copy(hosts_mac, frame + 6);
  store_be16(frame + 12, type);
  return frame + ip_at;
}

}  // namespace

std::size_t write_segment(std::uint8_t* frame, const segment_header& header, std::uint32_t time_ms,
                          std::string_view payload) {
  const std::string_view rest = header.is_syn ? syn_options : payload;
  const auto size = static_cast<std::uint32_t>(headers_bytes + rest.size());
  const auto tcp_words = static_cast<std::uint32_t>((size - payload.size() - tcp_at) / 4);
  const bool pushes = !payload.empty() && payload.size() < segment_bytes_max;
  const std::uint32_t flags = header.is_syn ? TH_SYN : pushes ? TH_ACK | TH_PUSH : TH_ACK;
  const std::array<std::uint32_t, 13> words{0x4500'0000 + size - std::uint32_t{ip_at},
                                            0x0000'4000,  // do not fragment
                                            0x4006'0000,  // the time to live, and TCP
                                            first_host + header.client % hosts,
                                            server_address,
                                            (first_port + header.client) << 16 | server_port,
                                            header.seq,
                                            header.ack,
                                            tcp_words << 28 | flags << 16 | TCP_MAXWIN,
                                            0,
                                            TCPOPT_TSTAMP_HDR,
                                            time_ms,
                                            header.server_time};
  std::uint8_t* const ip = write_ethernet(frame, RTE_ETHER_TYPE_IPV4);
  for (std::size_t i = 0; i < words.size(); ++i) store_be32(ip + 4 * i, words[i]);
  std::ranges::copy(as_bytes(rest), frame + headers_bytes);
  return size;
}

std::size_t write_arp_reply(std::uint8_t* frame, std::uint32_t address) {
  constexpr std::array<std::uint8_t, 8> reply_for_ipv4{0, 1, 8, 0, 6, 4, 0, 2};
  std::uint8_t* const arp = write_ethernet(frame, RTE_ETHER_TYPE_ARP);
  std::ranges::copy(reply_for_ipv4, arp);
  store_be32(std::ranges::copy(hosts_mac, arp + 8).out, address);
  store_be32(std::ranges::copy(fake::own_mac, arp + 18).out, server_address);
  return RTE_ETHER_MIN_LEN - RTE_ETHER_CRC_LEN;
}

std::optional<segment_header> read_segment(const std::uint8_t* frame) {
  if (load_be16(frame + 12) != RTE_ETHER_TYPE_IPV4 || frame[ip_at + 9] != IPPROTO_TCP)
    return std::nullopt;
  const std::uint8_t* const tcp = frame + tcp_at;
  segment_header header{.client = load_be16(tcp + 2) - first_port,
                        .seq = load_be32(tcp + 4),
                        .ack = load_be32(tcp + 8),
                        .is_syn = (tcp[13] & TH_SYN) != 0,
                        .is_end = (tcp[13] & (TH_FIN | TH_RST)) != 0,
                        .size = static_cast<std::uint8_t>(tcp_at + tcp[12] / 16U * 4),
                        .window = load_be16(tcp + 14)};
  for (const std::uint8_t* option = tcp + 20; option < frame + header.size;
       option += option[0] <= TCPOPT_NOP ? 1 : option[1]) {
    if (option[0] == TCPOPT_WINDOW) header.window_shift = option[2];
    if (option[0] == TCPOPT_TIMESTAMP) header.server_time = load_be32(option + 2);
  }
  return header;
}

std::optional<std::uint32_t> read_arp_request(const std::uint8_t* frame) {
  const std::uint32_t target = load_be32(frame + ip_at + 24);
  if (load_be16(frame + 12) != RTE_ETHER_TYPE_ARP || target - first_host >= hosts)
    return std::nullopt;
  return target;
}

void reverse_segment(std::uint8_t* frame) noexcept {
  const auto swap_pair = [](std::uint8_t* at, std::size_t size) {
    std::swap_ranges(at, at + size, at + size);
  };
  swap_pair(frame, 6);
  swap_pair(frame + ip_at + 12, 4);
  swap_pair(frame + tcp_at, 2);
}

}  // namespace wirebird::ice
