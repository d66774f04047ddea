#include "perf/ice/scenario.hh"

#include "dataplane/base/random.hh"
#include "perf/load/mixed/traffic.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <span>
#include <sstream>
#include <utility>

namespace wirebird::ice {

namespace {

/// The subscribers of a fan-in, or the responders.
constexpr std::uint32_t services = 4;
constexpr std::uint32_t senders_max = 30'000;
constexpr std::size_t single_messages_ahead = 256;
/// For each streaming publisher. That is half a megabyte, which keeps its TCP window full.
constexpr std::size_t writes_ahead = 16;

std::string group_of(std::uint32_t client) {
  return "dev." + std::to_string(client % services);
}

/// All of these have the same length.
std::string subject_of(std::uint32_t client) {
  return group_of(client) + "." + std::to_string(100'000 + client);
}

/// `subjects` may end with a reply subject. The receiver's subscription has the sid 1.
void add_message(script& from, script& to, const std::string& subjects, std::size_t size) {
  const std::string text =
      "PUB " + subjects + " " + std::to_string(size) + "\r\n" + std::string(size, 'x') + "\r\n";
  from.text += text;
  from.write_bytes = text.size();
  to.message_bytes = text.size() + std::string_view(" 1").size();
  to.incoming_bytes += to.message_bytes;
}

/// The senders take turns in an order that is unrelated to their places in the server's memory.
void add_single_messages(scenario& plan, const settings& chosen) {
  const std::uint32_t count = chosen.senders;
  random dice(1);
  for (std::uint32_t client = 0; client < count; ++client) {
    plan.turns.push_back(client);
    std::swap(plan.turns.back(), plan.turns[dice.below(client + 1)]);
  }
  plan.scripts.resize(count + services);
  plan.turns_ahead = std::min<std::size_t>(single_messages_ahead, count);
  plan.deliveries = chosen.kind == "requests" ? 2 * count : count;
  for (std::uint32_t turn = 0; turn < count; ++turn) {
    const std::uint32_t client = plan.turns[turn];
    script& own = plan.scripts[client];
    script& service = plan.scripts[count + client % services];
    if (chosen.kind == "relay") {
      const std::uint32_t receiver = plan.turns[(turn + count / 2) % count];
      own.subscriptions = "SUB " + subject_of(client) + " 1\r\n";
      add_message(own, plan.scripts[receiver], subject_of(receiver), chosen.size);
    } else if (chosen.kind == "fan-in") {
      service.subscriptions = "SUB " + group_of(client) + ".* 1\r\n";
      add_message(own, service, subject_of(client), chosen.size);
    } else {
      const std::string inbox = "_INBOX.0123456789abcdef" + std::to_string(100'000 + client);
      own.subscriptions = "SUB " + inbox + ".* 1\r\n";
      service.subscriptions = "SUB " + group_of(client) + " workers 1\r\n";
      service.responds = true;
      add_message(own, service, group_of(client) + " " + inbox + ".1", chosen.size);
      add_message(service, own, inbox + ".1", chosen.size);
    }
  }
}

void add_fan_out(scenario& plan, const settings& chosen) {
  plan.scripts.resize(chosen.senders + chosen.readers);
  for (std::uint32_t client = 0; client < chosen.senders; ++client) {
    for (script& reader : std::span(plan.scripts).subspan(chosen.senders)) {
      reader.subscriptions = "SUB wide 1\r\n";
      plan.scripts[client].text.clear();
      add_message(plan.scripts[client], reader, "wide", chosen.size);
      ++plan.deliveries;
    }
    plan.turns.push_back(client);
  }
  plan.turns_ahead = chosen.window;
  plan.is_spread_timed = chosen.window == 1 && chosen.bare == 0;
  plan.is_lone = plan.is_spread_timed && chosen.kind == "lone";
}

void add_pairs(scenario& plan, const settings& chosen) {
  plan.scripts.resize(2 * chosen.senders);
  for (std::uint32_t client = 0; client < chosen.senders; ++client) {
    script& own = plan.scripts[client];
    script& subscriber = plan.scripts[chosen.senders + client];
    subscriber.subscriptions = "SUB " + subject_of(client) + " 1\r\n";
    for (; own.text.size() < load::mixed_traffic::write_bytes; ++plan.deliveries)
      add_message(own, subscriber, subject_of(client), chosen.size);
    own.write_bytes = own.text.size();
    plan.turns.push_back(client);
  }
}

void add_ticks(scenario& plan, const settings& chosen) {
  using load::mixed_traffic;
  constexpr std::uint32_t writes = 16;
  const mixed_traffic ticks(load::traffic_kind::ticks, "bench");
  plan.scripts.resize(chosen.senders + mixed_traffic::subscribers);
  for (std::size_t i = 0; i < mixed_traffic::subscribers; ++i)
    plan.scripts[chosen.senders + i].subscriptions = ticks.subscriptions(i);
  std::uint64_t stamp = 0;
  for (std::uint32_t client = 0; client < chosen.senders; ++client) {
    std::string& text = plan.scripts[client].text;
    while (text.size() < writes * mixed_traffic::write_bytes || text.size() % writes != 0) {
      std::array<char, mixed_traffic::frame_bytes_max> bytes;
      const mixed_traffic::description tick = ticks.describe(stamp++);
      const std::string_view published(bytes.data(), ticks.write_publish(bytes.data(), tick));
      text += published;
      for (std::size_t i = 0; i < mixed_traffic::subscribers; ++i) {
        if ((tick.subject->receivers >> i & 1) == 0) continue;
        plan.scripts[chosen.senders + i].incoming_bytes +=
            published.size() + 1 + std::to_string(ticks.sid_of(tick, i)).size();
        ++plan.deliveries;
      }
    }
    plan.scripts[client].write_bytes = text.size() / writes;
  }
  for (std::uint32_t turn = 0; turn < writes * chosen.senders; ++turn)
    plan.turns.push_back(turn % chosen.senders);
}

/// Each client receives its own bytes. A response becomes a turn like any other.
void reflect(scenario& plan) {
  for (std::uint32_t client = 0; script & each : plan.scripts) {
    if (std::exchange(each.responds, false))
      plan.turns.insert(plan.turns.end(), each.text.size() / each.write_bytes, client);
    each.incoming_bytes = each.text.size();
    each.message_bytes = 1;
    ++client;
  }
  // With fewer messages under way, so fast a loop would wait for the wire.
  plan.turns_ahead = std::max(plan.turns_ahead, 4 * single_messages_ahead);
}

}  // namespace

void fail(const std::string& cause) {
  std::fprintf(stderr, "the load has failed: %s\n", cause.c_str());
  std::_Exit(1);
}

settings::settings(const std::string& text) {
  using named = std::pair<std::string_view, std::uint32_t*>;
  const auto members = std::to_array<named>({{"senders=", &senders},
                                             {"readers=", &readers},
                                             {"window=", &window},
                                             {"size=", &size},
                                             {"tls=", &tls},
                                             {"quiet=", &quiet},
                                             {"bare=", &bare},
                                             {"ms=", &ms},
                                             {"warm_ms=", &warm_ms},
                                             {"warm_cycles=", &warm_cycles}});
  std::istringstream words(text);
  words >> kind;
  for (std::string word; words >> word;) {
    const auto reads = [&word](const named& member) {
      const char* const end = word.data() + word.size();
      return word.starts_with(member.first) &&
             std::from_chars(word.data() + member.first.size(), end, *member.second) ==
                 std::from_chars_result{end, std::errc{}};
    };
    if (std::ranges::none_of(members, reads)) fail("unknown name or bad number: " + word);
  }
  if (senders == 0 || senders > senders_max) fail("the number of senders is out of range");
  if (readers == 0 || readers > senders_max) fail("the number of readers is out of range");
  if (window == 0) fail("the window must not be 0");
  if (bare != 0) tls = 0;
}

scenario::scenario(const settings& chosen) : turns_ahead(writes_ahead * chosen.senders) {
  if (chosen.kind == "relay" || chosen.kind == "fan-in" || chosen.kind == "requests")
    add_single_messages(*this, chosen);
  else if (chosen.kind == "fan-out" || chosen.kind == "lone")
    add_fan_out(*this, chosen);
  else if (chosen.kind == "pairs")
    add_pairs(*this, chosen);
  else if (chosen.kind == "ticks")
    add_ticks(*this, chosen);
  else
    fail("unknown kind of load: " + chosen.kind);
  if (chosen.quiet != 0) {
    quiet_client = static_cast<std::uint32_t>(scripts.size());
    script& own = scripts.emplace_back();
    own.subscriptions = "SUB quiet 1\r\n";
    add_message(own, own, "quiet", chosen.size);
  }
  if (chosen.bare != 0) reflect(*this);
  if (quiet_client) scripts.back().message_bytes = std::exchange(scripts.back().incoming_bytes, 0);
}

}  // namespace wirebird::ice
