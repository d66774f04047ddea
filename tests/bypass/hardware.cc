#include "tests/bypass/hardware.hh"

#include "dataplane/base/checksum.hh"

#include <algorithm>
#include <functional>
#include <optional>

#include <gtest/gtest.h>

namespace wirebird::bypass {

namespace {

/// Offsets in a TCP frame, found without the code under test.
struct offsets {
  std::size_t ip = 0;
  std::size_t tcp = 0;
  std::size_t payload = 0;
  std::size_t end = 0;
  bool is_ipv6 = false;
};

std::optional<offsets> offsets_in(byte_view frame) {
  offsets at;
  at.ip = load_be16(&frame[12]) == 0x8100 ? 18 : 14;
  const std::uint16_t type = load_be16(&frame[at.ip - 2]);
  at.is_ipv6 = type == 0x86dd;
  if ((type != 0x0800 && !at.is_ipv6) || frame[at.ip + (at.is_ipv6 ? 6 : 9)] != 6) return {};
  at.tcp = at.ip + (at.is_ipv6 ? 40 : 20);
  at.payload = at.tcp + std::size_t{4} * (frame[at.tcp + 12] >> 4U);
  at.end =
      at.is_ipv6 ? at.tcp + load_be16(&frame[at.ip + 4]) : at.ip + load_be16(&frame[at.ip + 2]);
  return at;
}

std::uint64_t add_length(std::uint64_t sum, std::size_t length) {
  octets word(2);
  store_be16(word.data(), static_cast<std::uint16_t>(length));
  return checksum_add(sum, word);
}

std::uint16_t ip_checksum(byte_view frame, const offsets& at) {
  return at.is_ipv6 ? 0 : checksum_finish(checksum_add(0, frame.subspan(at.ip, 20)));
}

void set_ip_length(octets& frame, const offsets& at) {
  if (at.is_ipv6) return store_be16(&frame[at.ip + 4], static_cast<std::uint16_t>(at.end - at.tcp));
  store_be16(&frame[at.ip + 2], static_cast<std::uint16_t>(at.end - at.ip));
  store_be16(&frame[at.ip + 10], 0);
  store_be16(&frame[at.ip + 10], ip_checksum(frame, at));
}

bool has_right_checksums(byte_view frame, const offsets& at) {
  const std::size_t addresses = at.tcp - (at.is_ipv6 ? 32 : 8);
  const std::uint64_t sum = checksum_add(0, frame.subspan(addresses, at.end - addresses));
  return ip_checksum(frame, at) == 0 &&
         checksum_finish(add_length(add_length(sum, at.end - at.tcp), 6)) == 0;
}

octets bytes_of(const bench::memory_nic::packet& packet) {
  octets all;
  for (const byte_view part : packet.buffers) all.insert(all.end(), part.begin(), part.end());
  return all;
}

/// LRO: appends the payload of `next` if it continues `large`.
bool append_segment(octets& large, const octets& next) {
  auto at = offsets_in(large);
  const auto more = offsets_in(next);
  if (!at || !more || at->payload != more->payload || at->end == at->payload ||
      more->end == more->payload || at->end + more->end - more->payload > 0xffff)
    return false;
  const auto same = [&](std::size_t from, std::size_t to) {
    return std::equal(&large[at->tcp + from], &large[at->tcp + to], &next[at->tcp + from]);
  };
  const auto payload = static_cast<std::uint32_t>(at->end - at->payload);
  if (!same(0, 4) || !same(8, 16) || large[at->tcp + 13] != 0x10 ||
      load_be32(&large[at->tcp + 4]) + payload != load_be32(&next[at->tcp + 4]))
    return false;
  large.resize(at->end);
  large.insert(large.end(), &next[more->payload], next.data() + more->end);
  at->end = large.size();
  set_ip_length(large, *at);
  return true;
}

}  // namespace

void hardware::observe() {
  while (held_.size() < nic_.pending()) {
    held_packet& added = held_.emplace_back();
    nic_.read(held_.size() - 1, added.described);
    added.bytes = bytes_of(added.described);
    ASSERT_EQ(added.bytes.size(), added.described.bytes);
    check_limits(added.described);
  }
}

void hardware::check_limits(const bench::memory_nic::packet& packet) const {
  const port::offload_limits& limits = settings_.limits;
  const auto at = offsets_in(packet.buffers.front());
  if (packet.wants_tcp_checksum) {
    ASSERT_TRUE(at && settings_.offloads && (!at->is_ipv6 || limits.ipv6_checksums));
  }
  if (packet.mss == 0) {
    ASSERT_EQ(packet.buffers.size(), 1U);
    return;
  }
  ASSERT_TRUE(packet.wants_tcp_checksum && (!at->is_ipv6 || limits.ipv6_tso));
  ASSERT_EQ(packet.buffers.front().size(), at->payload);
  ASSERT_EQ(at->end, packet.bytes);
  ASSERT_GE(packet.mss, limits.tso_mss_min);
  ASSERT_LE(packet.bytes, limits.tso_bytes_max);
  ASSERT_LE(packet.buffers.size(), limits.tso_buffers_max);
  std::vector<unsigned> buffers_of_segment(packet.bytes / packet.mss + 1, 1);
  std::size_t offset = 0;
  for (const byte_view part : std::span(packet.buffers).subspan(1)) {
    ASSERT_TRUE(!part.empty() && part.size() <= limits.buffer_bytes_max) << part.size();
    for (std::size_t i = offset / packet.mss; i <= (offset + part.size() - 1) / packet.mss; ++i)
      ASSERT_LE(++buffers_of_segment[i], limits.segment_buffers_max);
    offset += part.size();
  }
}

void hardware::put_on_wire(const held_packet& packet, std::vector<octets>& wire) const {
  if (!packet.described.wants_tcp_checksum) return wire.push_back(packet.bytes);
  const octets& whole = packet.bytes;
  const offsets all = offsets_in(whole).value();
  const std::size_t mss = packet.described.mss;
  std::size_t from = all.payload;
  do {
    const std::size_t size = mss == 0 ? all.end - from : std::min(mss, all.end - from);
    octets& one = wire.emplace_back(whole.data(), whole.data() + all.payload);
    one.insert(one.end(), whole.data() + from, whole.data() + from + size);
    offsets at = all;
    at.end = one.size();
    set_ip_length(one, at);
    store_be32(&one[at.tcp + 4],
               load_be32(&one[at.tcp + 4]) + static_cast<std::uint32_t>(from - all.payload));
    from += size;
    if (from < all.end) one[at.tcp + 13] &= 0xf6;  // neither FIN nor PSH
    // The checksum goes on from the seed in its field.
    std::uint64_t sum = checksum_add(0, byte_view(one).subspan(at.tcp));
    if (mss != 0) sum = add_length(sum, at.end - at.tcp);
    store_be16(&one[at.tcp + 16], checksum_finish(sum));
  } while (from < all.end);
}

std::vector<octets> hardware::transmit(std::size_t most) {
  std::vector<octets> wire;
  for (; most > 0 && !held_.empty(); --most) {
    EXPECT_TRUE(bytes_of(held_.front().described) == held_.front().bytes)
        << "memory was reused while the NIC held it";
    put_on_wire(held_.front(), wire);
    held_.pop_front();
    nic_.complete();
  }
  for (const octets& one : wire) {
    const auto at = offsets_in(one);
    EXPECT_TRUE(!at || has_right_checksums(one, *at));
    EXPECT_LE(one.size(), settings_.vlan != 0 ? 1518U : 1514U);
  }
  return wire;
}

void hardware::receive(const std::vector<octets>& frames, bool strips) {
  for (std::size_t i = 0; i < frames.size();) {
    const auto is_damaged = [&](std::size_t index) {
      const auto at = offsets_in(frames[index]);
      return at && !has_right_checksums(frames[index], *at);
    };
    bench::memory_nic::arrival how{.has_bad_checksum = is_damaged(i)};
    octets one = frames[i++];
    while (settings_.limits.lro && !how.has_bad_checksum && i < frames.size() && !is_damaged(i) &&
           append_segment(one, frames[i]))
      ++i;
    if (strips && settings_.vlan != 0) {
      how.stripped_vlan = load_be16(&one[14]);
      one.erase(one.begin() + 12, one.begin() + 16);
    }
    nic_.receive(one, how);
  }
}

bool hardware::reads_from(byte_view range) const {
  const auto lies_inside = [&](byte_view part) {
    return std::greater_equal()(part.data(), range.data()) &&
           std::less()(part.data(), range.data() + range.size());
  };
  return std::ranges::any_of(held_, [&](const held_packet& packet) {
    return std::ranges::any_of(packet.described.buffers, lies_inside);
  });
}

}  // namespace wirebird::bypass
