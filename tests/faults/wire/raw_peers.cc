#include "tests/faults/wire/raw_peers.hh"

#include "tests/support/deadline.hh"

#include <algorithm>
#include <stdexcept>

namespace wirebird::faults {

namespace {
constexpr unsigned first_raw_port = 10'000;
}

tcp::segment raw_peers::peer::header() const {
  tcp::segment made;
  made.source_port = port;
  made.seq = una;
  made.ack = acknowledged;
  made.flags = tcp::flag::ack;
  made.window = 65535;
  return made;
}

std::string raw_peers::peer::publication(const std::string& payload) const {
  return "PUB raw." + std::to_string(port) + " " + std::to_string(payload.size()) + "\r\n" +
         payload + "\r\n";
}

raw_peers::raw_peers(forger& wire, std::size_t count, unsigned mss_least, unsigned mss_most)
    : wire_(wire) {
  for (unsigned i = 0; i < count; ++i) {
    const auto port = static_cast<std::uint16_t>(first_raw_port + i);
    peers_.push_back({.port = port,
                      .mss = static_cast<std::uint16_t>(mss_least + i % (mss_most - mss_least + 1)),
                      .output = "CONNECT {\"verbose\":false}\r\nSUB raw." + std::to_string(port) +
                                " 1\r\nPING\r\n"});
  }
  wire_.on_segment = [this](const tcp::segment& what, std::string_view text) { take(what, text); };
  if (!exchange("PONG\r\n")) throw std::runtime_error("not all raw peers could log in");
}

void raw_peers::speak(peer& one) {
  if (one.acknowledges) one.acknowledged = one.next;
  tcp::segment made = one.header();
  if (one.is_open) {
    constexpr std::size_t text_max = 1400;
    return wire_.send(made, one.output.substr(0, text_max));
  }
  made.seq = made.seq - 1;
  made.flags = tcp::flag::syn;
  made.mss = one.mss;
  made.sack_permitted = true;
  wire_.send(made);
}

void raw_peers::take(const tcp::segment& arrived, std::string_view text) {
  peer& one = peers_.at(arrived.destination_port - first_raw_port);
  if (arrived.has(tcp::flag::rst)) one.is_reset = true;
  if (one.is_reset) return;
  if (arrived.has(tcp::flag::syn) && !one.is_open) {
    one.is_open = true;
    one.broker_isn = arrived.seq;
    one.next = arrived.seq + 1;
  }
  one.output.erase(0, bytes_between(one.una, arrived.ack));
  one.una = later(one.una, arrived.ack);
  one.segment_max = std::max(one.segment_max, text.size());
  const tcp::sequence end = arrived.seq + arrived.payload_bytes;
  if (arrived.seq > one.next || end <= one.next) return;
  one.received += text.substr(bytes_between(arrived.seq, one.next));
  one.next = end;
}

bool raw_peers::exchange(std::string_view text) {
  const auto is_done = [text](const peer& one) { return one.output.empty() && one.has(text); };
  return support::eventually(
      [&] {
        const bool were_done = std::ranges::all_of(peers_, is_done);
        for (peer& one : peers_) speak(one);
        wire_.catch_up();
        return were_done;
      },
      3 * support::patience);
}

void raw_peers::leave() {
  for (const peer& one : peers_) {
    tcp::segment reset = one.header();
    reset.flags = tcp::flag::rst;
    wire_.send(reset);
  }
  wire_.catch_up();
}

}  // namespace wirebird::faults
