#include "tests/faults/clients/echoes.hh"
#include "tests/faults/control_plane.hh"
#include "tests/faults/scenarios.hh"
#include "tests/faults/stage.hh"
#include "tests/faults/wire/far_network.hh"

#include <array>
#include <limits>
#include <optional>
#include <string>

namespace wirebird::faults {

namespace {

sim::faults some_chaos(random& dice) {
  return {.loss = static_cast<unsigned>(dice.below(301)),
          .duplication = static_cast<unsigned>(dice.below(501)),
          .reordering = static_cast<unsigned>(dice.below(300)),
          .bit_flips = static_cast<unsigned>(5 + dice.below(6)),
          .delay = milliseconds(dice.below(20)),
          .held_back = milliseconds(dice.below(50)),
          .in_flight_max = 100'000};
}

void run_s21(stage& on) {
  far_network path(on.broker().host(), on.seed());
  std::optional<echoes> clients;
  path.inside(
      [&] { clients.emplace(on.broker().host(), on.broker().port(), on.is_full() ? 200 : 30); });
  random dice(on.seed());
  const std::uint64_t spell_ms = on.is_full() ? 5000 : 400;
  const support::deadline end(on.repeat_time(seconds(2)));
  do {
    std::array ways{some_chaos(dice), some_chaos(dice)};
    path.set_faults(ways[0], ways[1]);
    clients->talk(milliseconds(spell_ms));
    if (!dice.chance(1, 4)) continue;
    const milliseconds clog(dice.below(spell_ms));
    ways[dice.below(2)].delay = clog;
    path.set_faults(ways[0], ways[1]);
    clients->talk(clog);
  } while (!end.passed());
  path.set_faults({}, {});
  const double took = clients->complete();
  on.judge().figure(std::to_string(clients->published()) + " messages; all were back " +
                    milliseconds_text(took * 1000) + " after the path had healed");
  on.judge().expect(clients->cut() == 0, "connections lost: " + std::to_string(clients->cut()));
  if (on.is_full()) {
    on.judge().expect(took <= 10, "within 10 s");
    for (const char* const name : {"checksum_wrong", "tail_probes", "spurious_retransmits"})
      expect_metric(on, std::string("tcp_") + name, 1, std::numeric_limits<std::uint64_t>::max());
  }
  clients->leave();
  path.drain();
}

}  // namespace

const scenario s21_path_chaos{
    .name = "S21",
    .title = "loss, duplicates, reordering, bit flips and clogs on the path",
    .configuration = without_deadlines,
    .run = run_s21,
    .on_veth = true,
};

}  // namespace wirebird::faults
