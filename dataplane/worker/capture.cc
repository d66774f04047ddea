#include "dataplane/worker/capture.hh"

#include "dataplane/base/checksum.hh"
#include "dataplane/tcp/stack.hh"
#include "dataplane/worker/clock.hh"

#include <algorithm>
#include <span>
#include <vector>

namespace wirebird::worker {

namespace {

constexpr std::size_t ethernet_bytes = 14;
constexpr std::uint16_t ethertype_ipv4 = 0x0800;
constexpr std::uint16_t ethertype_ipv6 = 0x86dd;
constexpr std::size_t ipv6_bytes = 40;
constexpr std::uint8_t protocol_tcp = 6;

tcp::flow_status status_of(byte_view frame, bool outbound, const tcp::stack& stack) noexcept {
  const auto ends = ends_of(frame);
  if (!ends || ends->protocol != protocol_tcp) return {};
  return outbound ? stack.status_of({ends->source, ends->destination})
                  : stack.status_of({ends->destination, ends->source});
}

captured_frame copy_of(byte_view frame, bool outbound, const tcp::stack* stack) noexcept {
  captured_frame made;
  made.at_ns = read_clock().time_since_epoch().count();
  made.length = static_cast<std::uint32_t>(frame.size());
  made.kept = static_cast<std::uint16_t>(std::min(frame.size(), captured_frame::kept_max));
  made.outbound = outbound;
  if (stack != nullptr) made.status = status_of(frame, outbound, *stack);
  std::ranges::copy(frame.first(made.kept), made.bytes.begin());
  return made;
}

void keep(capture& into, const captured_frame& one) noexcept {
  if (!into.frames.push(one)) into.lost.add();
}

/// Keeps a large segment as ordinary ones, so that the capture has all its text. TCP's checksums
/// are wrong, as always where a device fills them in.
void keep_in_segments(capture& into, captured_frame one, std::span<const slice> text) noexcept {
  constexpr std::uint8_t fin_and_psh = 0x09;
  constexpr std::size_t packet_bytes = 1500;
  std::uint8_t* const ip = &one.bytes[ethernet_bytes];
  const bool is_ipv6 = load_be16(&one.bytes[12]) == ethertype_ipv6;
  std::uint8_t* const tcp = ip + (is_ipv6 ? ipv6_bytes : std::size_t{4} * (ip[0] & 0x0f));
  std::uint8_t* const payload = tcp + std::size_t{4} * (tcp[12] >> 4);
  const auto header_bytes = static_cast<std::size_t>(payload - ip);
  const std::uint8_t flags = tcp[13];
  for (const slice& piece : text) {
    for (byte_view rest = piece.bytes(); !rest.empty();) {
      const std::size_t count = std::min(rest.size(), packet_bytes - header_bytes);
      std::ranges::copy(rest.first(count), payload);
      rest = rest.subspan(count);
      tcp[13] = rest.empty() && &piece == &text.back() ? flags : flags & (0xff ^ fin_and_psh);
      if (is_ipv6) {
        store_be16(ip + 4, static_cast<std::uint16_t>(header_bytes + count - ipv6_bytes));
      } else {
        store_be16(ip + 2, static_cast<std::uint16_t>(header_bytes + count));
        store_be16(ip + 10, 0);
        store_be16(ip + 10, checksum_finish(checksum_add(0, {ip, tcp})));
      }
      one.length = one.kept = static_cast<std::uint16_t>(ethernet_bytes + header_bytes + count);
      keep(into, one);
      store_be32(tcp + 4, load_be32(tcp + 4) + static_cast<std::uint32_t>(count));
    }
  }
}

void keep(capture& into, const captured_frame& one, std::span<const slice> text) noexcept {
  const std::uint16_t type = load_be16(&one.bytes[12]);
  if (text.empty() || (type != ethertype_ipv4 && type != ethertype_ipv6)) return keep(into, one);
  keep_in_segments(into, one, text);
}

}  // namespace

[[gnu::noinline]] bool capture_queue::is_wanted(const frame& one) const noexcept {
  const capture_filter& filter = into_->filter;
  if (filter.wants(one.bytes())) return true;
  // Each worker gets a copy of an ARP packet, and only the original is recorded.
  return routes_ != nullptr && !one.marks().is_for_reading &&
         filter.wants_resolution(one.bytes(), *routes_, read_clock());
}

std::size_t capture_queue::receive(std::span<frame> into) noexcept {
  const std::size_t count = real_.receive(into);
  capture* const wanted = wanted_.load(std::memory_order_acquire);
  if (wanted != into_) seen_.store(into_ = wanted, std::memory_order_release);
  if (into_ == nullptr) return count;
  for (const frame& one : into.first(count))
    if (is_wanted(one)) keep(*into_, copy_of(one.bytes(), false, stack_), one.attached());
  return count;
}

std::size_t capture_queue::send(std::span<frame> from) noexcept {
  return into_ == nullptr ? real_.send(from) : send_and_keep(from);
}

/// Counts one frame at a time: only frames that the port accepts are sent.
std::size_t capture_queue::send_and_keep(std::span<frame> from) noexcept {
  for (std::size_t i = 0; i < from.size(); ++i) {
    const bool wanted = is_wanted(from[i]);
    const captured_frame copy = wanted ? copy_of(from[i].bytes(), true, stack_) : captured_frame{};
    const std::vector<slice> text(from[i].attached().begin(), from[i].attached().end());
    if (real_.send(from.subspan(i, 1)) == 0) return i;
    if (wanted) keep(*into_, copy, text);
  }
  return from.size();
}

}  // namespace wirebird::worker
