#include "perf/nic/client.hh"

#include "dataplane/base/checksum.hh"
#include "perf/counts/bench_support.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstring>

namespace wirebird::bench {

namespace {

constexpr std::uint32_t client_mss = 1448;
constexpr std::uint32_t ip_at = 14;
constexpr std::uint32_t tcp_at = 34;
constexpr unsigned window_shift = 7;

constexpr std::uint8_t fin = 0x01;
constexpr std::uint8_t syn = 0x02;
constexpr std::uint8_t rst = 0x04;
constexpr std::uint8_t psh = 0x08;
constexpr std::uint8_t ack = 0x10;

std::uint16_t tcp_checksum_of(byte_view frame) {
  const byte_view segment = frame.subspan(tcp_at);
  const std::uint64_t pseudo = checksum_pseudo_header(ip_address::from_v4(client_address),
                                                      ip_address::from_v4(server_address), 6,
                                                      static_cast<std::uint32_t>(segment.size()));
  return checksum_finish(checksum_add(pseudo, segment));
}

}  // namespace

void client::connect() {
  require(put(syn), "no room for a SYN");
}

void client::repeat(std::string_view cycle) {
  period_ = cycle.size();
  while (cycle_.size() < period_ + client_mss) cycle_.append(cycle);
}

void client::expect(std::string_view cycle) {
  repeat(cycle);
  checks_input_ = true;
}

/// returns: false if the NIC's ring is full.
bool client::put(std::uint8_t flags, std::string_view payload) {
  constexpr std::uint32_t headers_max = tcp_at + 40;
  std::array<std::uint8_t, headers_max + client_mss> bytes;
  std::fill_n(bytes.begin(), headers_max, 0);
  const std::uint32_t headers = flags == syn ? headers_max : tcp_at + 32;
  const auto size = static_cast<std::uint32_t>(headers + payload.size());
  std::ranges::copy(client_mac.octets, std::ranges::copy(server_mac.octets, bytes.begin()).out);
  store_be32(&bytes[12], 0x08004500);
  std::uint8_t* const ip = &bytes[ip_at];
  store_be16(ip + 2, static_cast<std::uint16_t>(size - ip_at));
  store_be32(ip + 6, 0x40004006);  // don't fragment, TTL, protocol
  store_be32(ip + 12, client_address);
  store_be32(ip + 16, server_address);
  store_be16(ip + 10, checksum_finish(checksum_add(0, {ip, tcp_at - ip_at})));
  std::uint8_t* const tcp = &bytes[tcp_at];
  store_be32(tcp, std::uint32_t{port_} << 16 | server_port);
  store_be32(tcp + 4, next_);
  store_be32(tcp + 8, expected_);
  store_be32(tcp + 12, (headers - tcp_at) << 26 | std::uint32_t{flags} << 16 | 0x8000);
  store_be32(tcp + 20, flags == syn ? 0x0402080a : 0x0101080a);  // SACK permitted, timestamps
  store_be32(tcp + 24,
             static_cast<std::uint32_t>((now_ - instant{}) / std::chrono::milliseconds(1)));
  store_be32(tcp + 28, echo_);
  if (flags == syn) {
    store_be32(tcp + 32, 0x020405b4);  // MSS
    store_be32(tcp + 36, 0x01030300 | window_shift);
  }
  std::ranges::copy(as_bytes(payload), &bytes[headers]);
  const byte_view frame(bytes.data(), size);
  if (settings_.offloads == 0) store_be16(tcp + 16, tcp_checksum_of(frame));
  if (!nic_.receive(frame, {})) return false;
  announced_ = expected_;
  next_ += flags == syn ? 1 : static_cast<std::uint32_t>(payload.size());
  return true;
}

std::string_view client::next_payload() const noexcept {
  if (!output.empty() || limit_ <= position_) return std::string_view(output).substr(0, client_mss);
  return std::string_view(cycle_).substr(position_ % period_,
                                         std::min<std::uint64_t>(client_mss, limit_ - position_));
}

bool client::transmit() {
  const std::uint32_t before = next_;
  for (std::size_t left = settings_.burst; is_connected_ && left > 0; --left) {
    const std::string_view payload = next_payload();
    if (payload.empty() || next_ - acked_ + payload.size() > window_) break;
    if (!put(payload.size() < client_mss || left == 1 ? ack | psh : ack, payload)) break;
    if (output.empty())
      position_ += payload.size();
    else
      output.erase(0, payload.size());
  }
  if (announced_ != expected_) put(ack);
  return next_ != before;
}

void client::take(std::string_view payload) {
  if (!checks_input_) {
    input.append(payload);
    return;
  }
  while (!payload.empty()) {
    const auto wanted = std::string_view(cycle_).substr(position_ % period_, payload.size());
    require(payload.starts_with(wanted), "a subscriber got a wrong byte");
    payload.remove_prefix(wanted.size());
    position_ += wanted.size();
  }
}

void client::on_packet(const memory_nic::packet& packet) {
  const byte_view front = packet.buffers.front();
  const std::uint8_t* const tcp = &front[tcp_at];
  const std::uint8_t flags = tcp[13];
  const std::uint32_t headers = tcp_at + (tcp[12] >> 4U) * 4U;
  const std::uint32_t size = ip_at + load_be16(&front[ip_at + 2]) - headers;
  require((flags & (fin | rst)) == 0, "the server closed a connection");
  require(packet.wants_tcp_checksum || tcp_checksum_of(front.first(headers + size)) == 0,
          "a wrong checksum");
  require(size <= client_mss || packet.mss == client_mss, "a segment above the MSS");
  acked_ = load_be32(tcp + 8);
  window_ = std::uint32_t{load_be16(tcp + 14)} << ((flags & syn) != 0 ? 0 : window_shift);
  if ((flags & syn) != 0) {
    expected_ = load_be32(tcp + 4) + 1;
    is_connected_ = true;
    return;
  }
  echo_ = load_be32(tcp + 24);
  if (size == 0 || load_be32(tcp + 4) != expected_) return;
  require(headers + size == packet.bytes, "a wrong length");
  take(as_text(front.subspan(headers)));
  for (const byte_view more : std::span(packet.buffers).subspan(1)) take(as_text(more));
  for (std::uint32_t left = size; left > 0; left -= std::min(left, client_mss)) {
    expected_ += std::min(left, client_mss);
    if (expected_ - announced_ >= settings_.ack) put(ack);
  }
}

void answer_arp(memory_nic& nic, byte_view request) {
  std::array<std::uint8_t, 60> reply{};
  std::ranges::copy(request.first(22), reply.begin());
  std::ranges::copy(client_mac.octets, std::ranges::copy(server_mac.octets, reply.begin()).out);
  reply[21] = 2;
  std::ranges::copy(client_mac.octets, &reply[22]);
  store_be32(&reply[28], client_address);
  std::ranges::copy(request.subspan(22, 10), &reply[32]);
  nic.receive(reply, {});
}

}  // namespace wirebird::bench
