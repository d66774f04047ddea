#include "dataplane/base/random.hh"
#include "tests/faults/clients/echoes.hh"
#include "tests/faults/control_plane.hh"
#include "tests/faults/scenarios.hh"
#include "tests/faults/stage.hh"
#include "tests/faults/wire/forger.hh"

#include <algorithm>
#include <string>

namespace wirebird::faults {

namespace {

// Only an outage of full size comes near the usual write deadline by itself.
std::string limits_s22(run_size size) {
  return size == run_size::full ? with_monitoring(size) + "ping_interval: \"1h\"\n"
                                : without_deadlines(size);
}

void flap_link(stage& on, echoes& clients, random& dice) {
  const std::string set = "ip link set dev " + device_towards(on.broker().host());
  double longest = 0;
  const support::deadline end(on.repeat_time(seconds(0)) / 2);
  for (int i = 0; i < 2 || !end.passed(); ++i) {
    run_command(set + " down");
    clients.talk(milliseconds(on.is_full() ? 1000 + dice.below(7000) : 300));
    run_command(set + " up");
    longest = std::max(longest, clients.complete());
    clients.talk(milliseconds(on.is_full() ? 2000 : 100));
  }
  on.judge().figure("all flowed at most " + milliseconds_text(longest * 1000) + " after link up");
}

void open_black_hole(stage& on, echoes& clients) {
  run_command(
      "nft 'add table ip hole; add chain ip hole in { type filter hook input priority 0; }; "
      "add rule ip hole in ip saddr " +
      on.broker().host() + " ip length > 1280 drop'");
  double took = 0;
  for (int i = 0; i < 4; ++i) took = std::max(took, clients.complete());
  run_command("nft delete table ip hole");
  on.judge().figure("a black hole held messages up for " + milliseconds_text(took * 1000));
  if (on.is_full()) on.judge().expect(took <= 10, "10 s at most");
  expect_metric(on, "tcp_path_mtu_black_holes", 1, 1000);
}

void announce_strangers(stage& on, echoes& clients, random& dice) {
  forger wire(on.broker().host(), on.broker().port());
  const unsigned rounds = on.is_full() ? 100 : 3;
  for (unsigned round = 0; round < rounds; ++round) {
    for (int i = 0; i < 1000; ++i)
      wire.announce(wire.broker_address() + 1 + static_cast<std::uint32_t>(dice.below(4000)));
    wire.announce(wire.broker_address());
    wire.catch_up();
    clients.talk(milliseconds(100));
  }
  const std::string line = "claims our address";
  support::require_eventually(line, [&] { return on.log().find(line) != std::string::npos; });
  const std::string log = on.log();
  on.judge().expect(log.find(line) == log.rfind(line), "the log tells of the conflict once");
  const unsigned workers = support::workers_under_test();
  expect_metric(on, "net_arp_conflicts", rounds, rounds * workers);
  expect_metric(on, "net_neighbours_learnt", 1, 100 * workers);
}

void run_s22(stage& on) {
  echoes clients(on.broker().host(), on.broker().port(), 20);
  random dice(on.seed());
  flap_link(on, clients, dice);
  open_black_hole(on, clients);
  announce_strangers(on, clients, dice);
  clients.complete();
  on.judge().expect(clients.cut() == 0, "connections lost: " + std::to_string(clients.cut()));
  clients.leave();
}

}  // namespace

// The probe shares the link: it loses nothing, but it waits.
const scenario s22_link_trouble{
    .name = "S22",
    .title = "the link flaps, the MTU shrinks in silence, strangers announce addresses",
    .configuration = limits_s22,
    .run = run_s22,
    .interrupts_probe = true,
    .newcomers = false,
    .on_veth = true,
};

}  // namespace wirebird::faults
