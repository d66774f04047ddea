// Runs workers on a NIC in memory, for perf/run nic_instructions. Everything from the driver's
// burst functions upwards is the server's code and is counted. DMA, segmentation, checksums by the
// NIC and the clients run between the iterations and are not. Every delivered byte is checked.
#include "perf/nic/workload.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdlib>
#include <iostream>
#include <span>
#include <string_view>

namespace wirebird::bench {
namespace {

struct argument {
  std::string_view name;
  std::size_t settings::*value;
  std::size_t least;
  std::size_t most;
  std::string_view meaning;
};

constexpr auto arguments = std::to_array<argument>({
    {"size", &settings::size, 0, 1 << 20, "bytes of payload"},
    {"pubs", &settings::pubs, 1, 80, "publishers, each with a subject of its own"},
    {"subs", &settings::subs, 1, 10'000, "subscribers, divided among the subjects"},
    {"window", &settings::window, 0, 1 << 20, "messages under way from a publisher; 0: many"},
    {"requests", &settings::requests, 0, 10'000, "requesters instead, with four responders"},
    {"ticks", &settings::ticks, 0, 1, "mixed traffic to 32 subscribers: an item is a publish"},
    {"idle", &settings::idle, 0, 1, "no traffic: an item is an iteration of one worker"},
    {"count", &settings::count, 1, std::size_t{1} << 40, "items, after half as many to warm up"},
    {"workers", &settings::workers, 1, memory_nic::queues_max, "workers, run in turn"},
    {"offloads", &settings::offloads, 0, 1, "the NIC has checksum offloads and TSO"},
    {"lend", &settings::lend, 0, 1, "the NIC reads payloads from the arena"},
    {"late", &settings::late, 0, 1, "the driver frees sent buffers only when it must"},
    {"ack", &settings::ack, 1, 1 << 20, "bytes for which a subscriber sends an ACK"},
    {"burst", &settings::burst, 1, 1024, "segments that a client sends in a row"},
});

bool parse(std::string_view word, settings& into) {
  const std::size_t equals = word.find('=');
  const auto* const found = std::ranges::find(arguments, word.substr(0, equals), &argument::name);
  if (found == arguments.end() || equals == std::string_view::npos) return false;
  std::size_t& value = into.*found->value;
  const auto [end, error] = std::from_chars(word.begin() + equals + 1, word.end(), value);
  return error == std::errc{} && end == word.end() && value >= found->least && value <= found->most;
}

int fail(std::string_view cause) {
  std::cerr << "nic_path: " << cause << "\nUsage: nic_path [NAME=NUMBER]...\n";
  for (const argument& each : arguments)
    std::cerr << "  " << each.name << '=' << settings{}.*each.value << " (" << each.least << " to "
              << each.most << "): " << each.meaning << '\n';
  return 2;
}

[[noreturn]] void measure(const settings& chosen) {
  workload load(chosen);
  load.run(chosen.count / 2, false);
  const std::uint64_t items = load.run(chosen.count, true);
  std::uint64_t retransmitted = 0;
  for (const server::core& one : load.cores())
    retransmitted += one.self->port->tcp.counts().retransmitted.value();
  std::cout << R"({"items": )" << items << R"(, "retransmitted": )" << retransmitted << "}\n"
            << std::flush;
  std::_Exit(0);  // the connections are still open
}

}  // namespace
}  // namespace wirebird::bench

int main(int count, char** words) {
  using namespace wirebird::bench;
  settings chosen;
  for (const std::string_view word : std::span(words, static_cast<std::size_t>(count)).subspan(1))
    if (!parse(word, chosen)) return fail("unknown name or bad number: " + std::string(word));
  if (chosen.ticks != 0) chosen.subs = wirebird::load::mixed_traffic::subscribers;
  if (chosen.subs < chosen.pubs) return fail("every publisher needs a subscriber");
  measure(chosen);
}
