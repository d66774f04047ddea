#include "tests/simulator/network/ethernet.hh"

#include "tests/simulator/network/nic.hh"

#include <algorithm>
#include <cstdio>
#include <cstdlib>

namespace wirebird::simulator {

namespace {

constexpr std::size_t destination_host_at = 5;
constexpr std::size_t source_host_at = 11;

bool is_link_port(std::uint16_t number) {
  return number >= first_link_port && number < first_link_port + 3;
}

void print_segment(byte_view bytes, instant time) {
  const auto layout = port::tcp_layout_of(bytes);
  if (!layout) return;
  const std::uint8_t* const tcp = &bytes[layout->tcp_at];
  const unsigned flags = tcp[port::field::tcp_flags];

  std::string text(as_text(bytes.subspan(layout->payload_at, layout->payload_bytes)));
  std::ranges::replace_if(
      text, [](char each) { return each < ' ' || each > '~'; }, '|');
  std::printf("%.6Lf %d:%d > %d:%d %02x seq %u ack %u win %d %s\n", (time - timeline::start) / 1.0s,
              bytes[source_host_at], load_be16(tcp), bytes[destination_host_at], load_be16(tcp + 2),
              flags, load_be32(tcp + port::field::tcp_sequence),
              load_be32(tcp + port::field::tcp_acknowledgement),
              load_be16(tcp + port::field::tcp_window), text.c_str());
}

}  // namespace

ip_address address_of(std::uint8_t host, bool is_ipv6) {
  if (is_ipv6) return {{0xfd, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, host}};
  return ip_address::from_v4(0x0a000000U + host);
}

std::uint8_t ethernet::attach(nic& added) {
  nics_.push_back(&added);
  check(nics_.size() < 255, "a simulation has at most 254 hosts");
  return static_cast<std::uint8_t>(nics_.size());
}

wire_frame& ethernet::allocate() {
  if (free_.empty()) return frames_.emplace_back();
  wire_frame& last = *free_.back();
  free_.pop_back();
  return last;
}

void ethernet::drop(wire_frame& lost) {
  last_drop = time_.now();
  release(lost);
}

duration ethernet::longest_delay() const {
  duration longest{};
  for (const nic* const each : nics_) longest = std::max(longest, each->wire.delay);
  return longest;
}

void ethernet::forward(wire_frame& sent, instant arrival) {
  static const bool prints = std::getenv("WIREBIRD_TRACE") != nullptr;
  if (prints) print_segment(sent.bytes(), arrival);
  digest = digest * 31 + static_cast<std::uint64_t>(arrival.time_since_epoch().count()) +
           std::hash<std::string_view>()(as_text(sent.bytes()));
  if ((sent.data[0] & 1U) != 0) {
    for (nic* const each : nics_)
      if (each->number != sent.data[source_host_at]) deliver(allocate() = sent, *each, arrival);
    return release(sent);
  }
  if (is_cut(sent, arrival)) return release(sent);
  deliver(sent, *nics_.at(sent.data[destination_host_at] - 1U), arrival);
}

void ethernet::deliver(wire_frame& sent, nic& to, instant arrival) {
  const auto happens = [this](unsigned rate) {
    return rate > 0 && time_.choices.chance(rate, 1000);
  };
  if (happens(faults.loss)) return drop(sent);
  if (happens(faults.duplication))
    to.enqueue(allocate() = sent, arrival + time_.any_time_below(1ms));
  if (happens(faults.reordering)) arrival += time_.any_time_below(2ms);
  to.enqueue(sent, arrival);
}

bool ethernet::is_cut(wire_frame& sent, instant arrival) {
  if (pending_cuts == 0 && cuts.empty()) return false;
  const auto layout = port::tcp_layout_of(sent.bytes());
  if (!layout) return false;
  const std::uint8_t* const tcp = &sent.data[layout->tcp_at];
  const endpoint from{address_of(sent.data[source_host_at]), load_be16(tcp)};
  const endpoint to{address_of(sent.data[destination_host_at]), load_be16(tcp + 2)};
  if (!is_link_port(from.port) && !is_link_port(to.port)) return false;
  for (const cut_end& each : cuts) {
    if (each.local != from || each.remote != to) continue;
    if (each.gets_resets) send_reset(sent, true, arrival);
    return true;
  }
  if (pending_cuts == 0 || layout->payload_bytes == 0) return false;
  --pending_cuts;
  for (const bool is_sender : {true, false}) {
    cuts.push_back({is_sender ? from : to, is_sender ? to : from, time_.choices.chance(3, 4)});
    if (cuts.back().gets_resets) send_reset(sent, is_sender, arrival + time_.any_time_below(5ms));
  }
  return true;
}

void ethernet::send_reset(const wire_frame& segment, bool to_sender, instant arrival) {
  constexpr std::uint8_t reset_flag = 4;
  wire_frame& reset = allocate() = segment;
  std::uint8_t* const tcp = &reset.data[port::tcp_at_ipv4];
  if (to_sender) {
    std::swap(reset.data[destination_host_at], reset.data[source_host_at]);
    std::swap_ranges(tcp - 8, tcp - 4, tcp - 4);  // the addresses
    std::swap_ranges(tcp, tcp + 2, tcp + 2);      // the ports
    std::copy_n(tcp + port::field::tcp_acknowledgement, 4, tcp + port::field::tcp_sequence);
  }
  tcp[port::field::tcp_data_offset] = port::tcp_header_bytes_min / 4 << 4U;
  tcp[port::field::tcp_flags] = reset_flag;
  reset.size = port::tcp_at_ipv4 + port::tcp_header_bytes_min;
  port::finish_ip_header(reset.bytes(), {port::tcp_at_ipv4, reset.size});
  nics_.at(reset.data[destination_host_at] - 1U)->enqueue(reset, arrival);
}

}  // namespace wirebird::simulator
