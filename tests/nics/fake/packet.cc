#include "tests/nics/fake/packet.hh"

#include <cstring>

#include <netinet/in.h>

namespace wirebird::fake {

std::uint16_t sum_of(view data, std::uint64_t start) {
  std::uint64_t sum = start;
  std::size_t at = 0;
  for (std::uint32_t word = 0; at + sizeof word <= data.size(); at += sizeof word) {
    std::memcpy(&word, &data[at], sizeof word);
    sum += ntohl(word);
  }
  if (at + 1 < data.size()) sum += get16(data, at);
  if (data.size() % 2 != 0) sum += std::uint64_t{data.back()} << 8;
  while (sum > 0xffff) sum = (sum & 0xffff) + (sum >> 16);
  return static_cast<std::uint16_t>(sum);
}

std::uint32_t toeplitz(view key, view input) {
  std::uint32_t hash = 0;
  std::uint32_t window = get32(key, 0);
  for (std::size_t bit = 0; bit < 8 * input.size(); ++bit) {
    if ((input[bit / 8] >> (7 - bit % 8) & 1) != 0) hash ^= window;
    window = window << 1 | (key[4 + bit / 8] >> (7 - bit % 8) & 1U);
  }
  return hash;
}

std::optional<layout> layout::of(view frame) {
  constexpr std::size_t header_min = 20;
  if (frame.size() < ethernet_size + tag_size + header_min) return std::nullopt;
  layout at;
  at.ip_at = ethernet_size + (get16(frame, 12) == 0x8100 ? tag_size : 0);
  const unsigned type = get16(frame, at.ip_at - 2);
  if (type != 0x0800 && type != 0x86dd) return std::nullopt;
  at.is_ipv6 = type == 0x86dd;
  at.ip_end = at.ip_at + (at.is_ipv6 ? 40 : 4 * (frame[at.ip_at] & 0xfU));
  at.end =
      at.is_ipv6 ? at.ip_end + get16(frame, at.ip_at + 4) : at.ip_at + get16(frame, at.ip_at + 2);
  if (at.ip_end > frame.size()) return std::nullopt;
  const bool is_fragment = !at.is_ipv6 && (get16(frame, at.ip_at + 6) & 0x3fff) != 0;
  if (frame[at.ip_at + (at.is_ipv6 ? 6 : 9)] == IPPROTO_TCP && !is_fragment &&
      at.ip_end + header_min <= frame.size())
    at.payload_at = at.ip_end + 4 * (std::size_t{frame[at.ip_end + 12]} >> 4);
  return at;
}

std::uint16_t layout::pseudo_sum(view frame, std::size_t length) const {
  return sum_of(addresses(frame), IPPROTO_TCP + length);
}

bool layout::has_good_ip_checksum(view frame) const {
  return is_ipv6 || sum_of(ip_header(frame)) == 0xffff;
}

bool layout::has_good_tcp_checksum(view frame) const {
  return end >= ip_end && end <= frame.size() &&
         sum_of(frame.subspan(ip_end, end - ip_end), pseudo_sum(frame, end - ip_end)) == 0xffff;
}

void layout::put_length(bytes& frame) const {
  put16(frame, ip_at + (is_ipv6 ? 4 : 2), frame.size() - (is_ipv6 ? ip_end : ip_at));
}

void layout::put_ip_checksum(bytes& frame) const {
  if (is_ipv6) return;
  put16(frame, ip_at + 10, 0);
  put16(frame, ip_at + 10, 0xffffU - sum_of(ip_header(frame)));
}

void layout::put_tcp_checksum(bytes& frame, std::uint16_t seed) const {
  put16(frame, ip_end + 16, seed);
  put16(frame, ip_end + 16, 0xffffU - sum_of(view(frame).subspan(ip_end)));
}

}  // namespace wirebird::fake
