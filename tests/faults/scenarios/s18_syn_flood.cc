#include "tests/faults/clients/crowd.hh"
#include "tests/faults/control_plane.hh"
#include "tests/faults/scenarios.hh"
#include "tests/faults/stage.hh"
#include "tests/faults/wire/forger.hh"

#include <algorithm>
#include <string>
#include <vector>

namespace wirebird::faults {

namespace {

constexpr unsigned syn_queue_entries = 4096;

/// Each number is another 4-tuple.
void send_spoofed(forger& wire, unsigned number, std::uint8_t flags) {
  tcp::segment made;
  made.source_port = static_cast<std::uint16_t>(1024 + number / forger::hosts);
  made.flags = flags;
  made.seq = {flags == tcp::flag::syn ? number : number + 1};
  wire.send(made, {}, number % forger::hosts);
}

/// returns: milliseconds until the INFO line.
double connect_once(stage& on) {
  const load::nanoseconds begin = load::now_ns();
  crowd(on.broker().host(), on.broker().port()).join(1);
  return load::seconds_of(load::now_ns() - begin) * 1000;
}

void run_s18(stage& on) {
  const unsigned filling = 2 * syn_queue_entries * support::workers_under_test();
  const unsigned count = filling + (on.is_full() ? 1'000'000 : 20'000);
  forger wire(on.broker().host(), on.broker().port());
  unsigned sent = 0;
  while (sent < filling) send_spoofed(wire, sent++, tcp::flag::syn);
  const std::size_t before = on.broker().child().resident_bytes();
  const load::nanoseconds begin = load::now_ns();
  std::vector<double> connects;
  while (sent < count) {
    send_spoofed(wire, sent++, tcp::flag::syn);
    if (sent % 2000 == 0) connects.push_back(connect_once(on));
  }
  const double rate = (count - filling) / load::seconds_of(load::now_ns() - begin);
  const std::size_t grown = std::max(on.broker().child().resident_bytes(), before) - before;
  std::ranges::sort(connects);
  const double most = connects[connects.size() * 95 / 100];
  on.judge().figure(std::to_string(static_cast<int>(rate)) + " SYNs a second; " +
                    std::to_string(connects.size()) + " connects, 95 % within " +
                    milliseconds_text(most) + ", all within " + milliseconds_text(connects.back()) +
                    "; the broker grew by " + std::to_string(grown / 1024) + " KiB");
  on.expect_no_stall(connects.back(), "the slowest connect");
  // The probe's buffers grow too. Any record of a SYN would need more than its address.
  if (on.is_full()) on.judge().expect(grown < 4UL * count, "less than 4 bytes for each SYN");
  // The SYN queue would keep its timer for 31 s.
  for (unsigned i = 0; i < count; ++i) send_spoofed(wire, i, tcp::flag::rst);
  wire.catch_up();
  expect_metric(on, "tcp_syn_cookies_sent", (count - filling) / 2, 2 * count);
  expect_metric(on, "tcp_syn_cookies_accepted", 1, count);
  expect_metric(on, "tcp_syns_refused", 0, 0);
}

}  // namespace

const scenario s18_syn_flood{
    .name = "S18",
    .title = "a flood of spoofed SYNs",
    .configuration = with_monitoring,
    .run = run_s18,
    .on_veth = true,
};

}  // namespace wirebird::faults
