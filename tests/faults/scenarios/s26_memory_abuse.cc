#include "tests/faults/clients/client.hh"
#include "tests/faults/clients/crowd.hh"
#include "tests/faults/control_plane.hh"
#include "tests/faults/health.hh"
#include "tests/faults/scenarios.hh"
#include "tests/faults/stage.hh"

#include <algorithm>
#include <string>
#include <string_view>

namespace wirebird::faults {

namespace {

constexpr std::uint64_t memory_bytes = std::uint64_t{256} * 1024 * 1024;
constexpr std::string_view connect_line = "CONNECT {\"verbose\":false}\r\n";

/// In full size a cgroup says the same, if there is one: stage.cc.
std::string configuration_s26(run_size size) {
  return with_monitoring(size) +
         "dataplane { memory_limit: " + std::to_string(size == run_size::full ? 0 : memory_bytes) +
         " }\n";
}

bool is_in(const crowd::member& one) {
  return one.received.find("PONG\r\n") != std::string::npos;
}

/// What every part of the abuse needs: the broker, and a look at its health beside it.
struct abuse {
  stage& on;
  health well;
  std::size_t most = 0;  ///< resident memory

  void look() {
    well.look(on);
    most = std::max(most, on.broker().child().resident_bytes());
  }
  [[nodiscard]] crowd clients(std::size_t count, std::string_view first_words) const {
    crowd made(on.broker().host(), on.broker().port());
    made.join(count);
    made.say_all(std::string(connect_line).append(first_words).append("PING\r\n"));
    on.judge().expect(
        made.drive([&] { return std::ranges::all_of(made.members(), is_in); }, support::patience),
        "all clients get in");
    return made;
  }
};

// Subscribers that stop reading while a client publishes as fast as the broker takes it.
void publish_to_the_deaf(abuse& part, std::size_t subscribers, std::size_t payload_bytes) {
  crowd deaf = part.clients(subscribers, "SUB deaf 1\r\n");
  for (std::size_t i = 0; i < subscribers; ++i) deaf.set_reading(i, false);
  crowd loud = part.clients(1, "");
  const std::string body(payload_bytes, 'x');
  std::string batch;
  while (batch.size() < 1024 * 1024)
    batch += "PUB deaf " + std::to_string(payload_bytes) + "\r\n" + body + "\r\n";
  loud.members()[0].received.clear();
  for (std::size_t sent = 0; sent < 200'000'000; sent += 20 * batch.size()) {
    for (int i = 0; i < 20; ++i) loud.say(0, batch);
    loud.say(0, "PING\r\n");
    const bool taken =
        loud.drive([&] { return is_in(loud.members()[0]) || loud.ended() > 0; }, support::patience);
    loud.members()[0].received.clear();
    part.look();
    if (taken && loud.ended() == 0) continue;
    part.on.judge().expect(false, "the publisher goes on");
    return;
  }
  const bool are_cut = deaf.drive([&] { return deaf.ended() == subscribers; }, seconds(30));
  part.on.judge().expect(
      are_cut, "clients that do not read are closed: " + std::to_string(deaf.ended()) + " of " +
                   std::to_string(subscribers));
}

// One client without a login that subscribes to the longest subjects there are.
void subscribe_without_end(abuse& part) {
  constexpr std::size_t subjects = 20'000;
  crowd greedy = part.clients(1, "");
  greedy.members()[0].received.clear();
  std::string tokens;
  while (tokens.size() < 4000) tokens += ".a";
  const auto is_refused = [&] {
    return greedy.members()[0].received.find("maximum subscriptions exceeded") != std::string::npos;
  };
  for (std::size_t i = 0; i < subjects && !is_refused(); i += 100) {
    for (std::size_t one = i; one < i + 100; ++one)
      greedy.say(0, "SUB " + std::to_string(one) + tokens + ".* " + std::to_string(one) + "\r\n");
    greedy.drive_for(milliseconds(1));
    part.look();
  }
  const bool refused = greedy.drive(is_refused, support::patience);
  part.on.judge().expect(refused && greedy.ended() == 0, "it is refused more, and stays");
  crowd modest = part.clients(10, "SUB modest.* 1\r\nSUB modest 2\r\n");
  part.on.judge().expect(
      std::ranges::none_of(
          modest.members(),
          [](const crowd::member& one) { return one.received.find("-ERR") != std::string::npos; }),
      "others may still subscribe");
}

// Clients that say much in CONNECT and hold half a message each.
void say_much_and_stop(abuse& part, std::size_t count) {
  const std::string name(3000, 'n');
  crowd half(part.on.broker().host(), part.on.broker().port());
  half.join(count);
  half.say_all("CONNECT {\"verbose\":false,\"name\":\"" + name + "\"}\r\nPUB half 900000\r\n" +
               std::string(100'000, 'h'));
  for (int i = 0; i < 10; ++i) {
    half.drive_for(milliseconds(100));
    part.look();
  }
}

void run_s26(stage& on) {
  const bool served = support::eventually([&] { return http_get(on, "/healthz").status == 200; });
  on.judge().expect(served, "/healthz before");
  abuse all{on, {}};
  const support::deadline end(on.repeat_time(seconds(0)));
  do {
    publish_to_the_deaf(all, 6, 1024);
    publish_to_the_deaf(all, on.is_full() ? 500 : 50, 4096);
    subscribe_without_end(all);
    say_much_and_stop(all, on.is_full() ? 1000 : 100);
  } while (!end.passed());
  all.well.judge(on, "abuse");
  on.judge().figure("resident memory: " + std::to_string(all.most / 1024 / 1024) + " MiB at most");
  if (!support::is_sanitised())
    on.judge().expect(all.most <= memory_bytes, "it stays within its memory");
}

}  // namespace

const scenario s26_memory_abuse{
    .name = "S26",
    .title = "clients that want all of a small container's memory",
    .configuration = configuration_s26,
    .run = run_s26,
    .memory_bytes = memory_bytes,
};

}  // namespace wirebird::faults
