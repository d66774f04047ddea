#include "dataplane/base/random.hh"
#include "tests/faults/control_plane.hh"
#include "tests/faults/scenarios.hh"
#include "tests/faults/stage.hh"
#include "tests/faults/wire/raw_peers.hh"

#include <algorithm>
#include <string>
#include <vector>

namespace wirebird::faults {

namespace {

/// One byte in order for each peer, `rounds` times. returns: nanoseconds a segment.
double send_in_order(forger& wire, raw_peers& peers, std::uint32_t rounds) {
  std::vector<raw_peers::peer> before = peers.all();
  const load::nanoseconds begin = load::now_ns();
  for (std::uint32_t round = 0; round < rounds; ++round) {
    for (raw_peers::peer& one : before) {
      wire.send(one.header(), one.output.substr(round, 1));
      one.una = one.una + 1;
    }
  }
  return static_cast<double>(load::now_ns() - begin) / static_cast<double>(rounds * before.size());
}

/// Every second byte of the output, some with their neighbours, beside SACK blocks for every second
/// byte in flight. returns: nanoseconds a segment.
double send_holes(forger& wire, raw_peers& peers, std::uint32_t rounds, random& dice) {
  const auto odd = [&dice] { return 1 + 2 * static_cast<std::uint32_t>(dice.below(900)); };
  const load::nanoseconds begin = load::now_ns();
  for (std::uint32_t round = 0; round < rounds; ++round) {
    for (const raw_peers::peer& one : peers.all()) {
      tcp::segment made = one.header();
      for (tcp::sack_block& block : made.sack) {
        block.begin = made.ack + odd();
        block.end = block.begin + 1;
      }
      made.sack_count = tcp::segment::sack_blocks_max;
      const std::uint32_t at = odd();
      made.seq = made.seq + at;
      wire.send(made, one.output.substr(at, dice.chance(1, 16) ? 3 : 1));
    }
  }
  return static_cast<double>(load::now_ns() - begin) /
         static_cast<double>(rounds * peers.all().size());
}

void run_s20(stage& on) {
  const std::size_t connections = on.is_full() ? 100 : 16;
  const std::uint32_t rounds = on.is_full() ? 5000 : 800;
  forger wire(on.broker().host(), on.broker().port());
  raw_peers peers(wire, connections, 1, 48);
  random dice(on.seed());
  std::string payload(rounds, ' ');
  for (char& each : payload) each = static_cast<char>('a' + dice.below(26));
  const std::string longer = payload + payload + payload;

  for (raw_peers::peer& one : peers.all()) {
    one.output = one.publication(longer + "first");
    one.acknowledges = false;
  }
  const double plain = send_in_order(wire, peers, rounds);
  on.judge().expect(peers.exchange(""), "the broker takes text byte by byte");
  for (raw_peers::peer& one : peers.all()) one.output = one.publication(longer + "second");
  const std::size_t before = on.broker().child().resident_bytes();
  const double worst = send_holes(wire, peers, rounds, dice);
  const std::size_t grown = std::max(on.broker().child().resident_bytes(), before) - before;
  on.judge().figure("a segment takes " + std::to_string(static_cast<int>(worst)) +
                    " ns, in order " + std::to_string(static_cast<int>(plain)) +
                    " ns; the broker grew by " + std::to_string(grown / 1024) + " KiB");
  if (on.is_full())
    on.judge().expect(grown <= connections * 640 * 1024, "at most 640 KiB for each connection");

  for (raw_peers::peer& one : peers.all()) one.acknowledges = true;
  on.judge().expect(peers.exchange(longer + "first") && peers.exchange(longer + "second"),
                    "both messages come back whole");
  on.judge().expect(
      std::ranges::all_of(peers.all(), [](const auto& one) { return one.segment_max == 48; }),
      "segments fit a tiny MSS");
  peers.leave();
  expect_metric(on, "tcp_reassembly_dropped", connections, rounds * connections);
}

}  // namespace

const scenario s20_worst_segments{
    .name = "S20",
    .title = "SACK holes, tiny MSS and overlapping segments of one byte",
    .configuration = without_deadlines,
    .run = run_s20,
    .on_veth = true,
};

}  // namespace wirebird::faults
