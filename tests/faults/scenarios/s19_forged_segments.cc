#include "dataplane/base/random.hh"
#include "tests/faults/control_plane.hh"
#include "tests/faults/scenarios.hh"
#include "tests/faults/stage.hh"
#include "tests/faults/wire/raw_peers.hh"

#include <algorithm>
#include <cmath>
#include <string>
#include <vector>

#include <netinet/ip_icmp.h>

namespace wirebird::faults {

namespace {

/// The best that a blind attacker can hope for: within the window, and one number wrong.
void forge_near_miss(forger& wire, const raw_peers::peer& victim, random& dice) {
  const auto within = static_cast<std::uint32_t>(1 + dice.below(30'000));
  const auto far_off = static_cast<std::uint32_t>((1U << 20) + dice.below(0xff00'0000));
  tcp::segment made = victim.header();
  const std::uint64_t kind = dice.below(5);
  if (kind < 2) {
    made.flags = kind == 0 ? tcp::flag::rst : tcp::flag::syn;
    made.seq = made.seq + within;
    wire.send(made);
  } else if (kind < 4) {
    made.ack = made.ack + far_off;
    wire.send(made, kind == 2 ? victim.publication("injected") : "");
  } else {
    const auto code = static_cast<std::uint8_t>(dice.below(ICMP_FRAG_NEEDED + 1));
    wire.send_unreachable(code, 68, victim.port, victim.next + far_off);
  }
}

// nmap's measure: the deviation of the steps from one initial number to the next. Random numbers
// have 2^30.2.
void judge_initial_numbers(stage& on, const std::vector<raw_peers::peer>& all) {
  double sum = 0;
  double squares = 0;
  for (std::size_t i = 1; i < all.size(); ++i) {
    const double step = all[i].broker_isn - all[i - 1].broker_isn;
    sum += step;
    squares += step * step;
  }
  const auto steps = static_cast<double>(all.size() - 1);
  const double bits = std::log2(squares / steps - (sum / steps) * (sum / steps)) / 2;
  on.judge().expect(bits > 29, "initial sequence numbers deviate by 2^" + std::to_string(bits));
}

/// returns: whether each peer gets a large message back, in segments of up to `size` bytes.
bool echo_in_segments_of(raw_peers& victims, char letter, std::size_t size) {
  const std::string payload(4000, letter);
  for (raw_peers::peer& one : victims.all()) {
    one.segment_max = 0;
    one.output = one.publication(payload);
  }
  return victims.exchange(payload) && std::ranges::all_of(victims.all(), [size](const auto& one) {
           return one.segment_max == size;
         });
}

// An attacker on the path does know the numbers.
void judge_path_mtu_floor(stage& on, forger& wire, raw_peers& victims) {
  for (raw_peers::peer& one : victims.all()) {
    one.acknowledges = false;
    one.output = one.publication("in flight");
  }
  on.judge().expect(victims.exchange("in flight"), "all have text in flight");
  for (raw_peers::peer& one : victims.all()) {
    wire.send_unreachable(ICMP_FRAG_NEEDED, 68, one.port, one.acknowledged);
    one.acknowledges = true;
  }
  on.judge().expect(echo_in_segments_of(victims, 'b', 512), "no path MTU falls below 552 bytes");
}

void run_s19(stage& on) {
  const std::size_t connections = on.is_full() ? 1000 : 50;
  const std::size_t count = on.is_full() ? 10'000'000 : 20'000;
  forger wire(on.broker().host(), on.broker().port());
  raw_peers victims(wire, connections, 1460, 1460);
  judge_initial_numbers(on, victims.all());
  random dice(on.seed());
  const load::nanoseconds begin = load::now_ns();
  for (std::size_t i = 1; i <= count; ++i) {
    forge_near_miss(wire, victims.all()[i % connections], dice);
    if (i % 100'000 == 0) static_cast<void>(victims.exchange(""));  // signs of life
  }
  on.judge().expect(echo_in_segments_of(victims, 'a', 1460), "all go on, with full segments");
  const double took = load::seconds_of(load::now_ns() - begin);
  const auto is_harmed = [](const auto& one) { return one.is_reset || one.has("injected"); };
  on.judge().expect(std::ranges::none_of(victims.all(), is_harmed), "none reset, nothing injected");
  judge_path_mtu_floor(on, wire, victims);
  victims.leave();
  const std::uint64_t cap = 10 * connections;  // a second
  const auto whole_seconds = static_cast<std::uint64_t>(took);
  expect_metric(on, "tcp_challenge_acks", on.is_full() ? cap * whole_seconds / 2 : cap,
                cap * (whole_seconds + 2));
  expect_metric(on, "tcp_path_mtu_lowered", connections, connections);
}

}  // namespace

const scenario s19_forged_segments{
    .name = "S19",
    .title = "forged RST, SYN, ACK, data and ICMP",
    .configuration = without_deadlines,
    .run = run_s19,
    .on_veth = true,
};

}  // namespace wirebird::faults
