#include "dataplane/base/arena.hh"
#include "tests/faults/clients/crowd.hh"
#include "tests/faults/scenarios.hh"
#include "tests/faults/stage.hh"

#include <algorithm>

namespace wirebird::faults {

namespace {

// What one connection that has not said CONNECT may cost the process: 4 KiB of its bytes, the
// session, and on our own stack its TCP.
constexpr std::size_t bytes_each_max = 8 * 1024;
// When all connections send at once, our TCP runs short of frames and copies each waiting segment
// into a block. The block is freed when the session reads, but its page stays resident.
constexpr std::size_t bytes_each_after_burst_max = bytes_each_max + arena::block_bytes_min;

std::size_t growth_since(stage& on, std::size_t before) {
  const std::size_t now = on.broker().child().resident_bytes();
  return now - std::min(now, before);
}

void judge_memory(stage& on, const std::string& kind, std::size_t count, std::size_t growth,
                  std::size_t each_max = bytes_each_max) {
  const std::size_t each = growth / count;
  on.judge().figure(kind + ": " + std::to_string(each) + " bytes of memory each");
  // Sanitizers put walls around everything.
  if (!support::is_sanitised())
    on.judge().expect(each <= each_max,
                      kind + ": at most " + std::to_string(each_max) + " bytes each");
}

void send_spread_over(crowd& senders, std::string_view bytes, milliseconds span) {
  constexpr int groups = 50;
  for (std::size_t group = 0; group < groups; ++group) {
    for (std::size_t i = group; i < senders.members().size(); i += groups) senders.say(i, bytes);
    senders.drive_for(span / groups);
  }
}

// CONNECT, byte by byte, a second or a fifth of one apart. All of them get their PONG in the end.
void drip(stage& on) {
  // The growth includes the probe's backlog after a pause, which must be small beside the crowd.
  const std::size_t count = on.is_full() ? 10'000 : 2000;
  const milliseconds pause = on.is_full() ? milliseconds(1000) : milliseconds(150);
  const std::string login = "CONNECT {\"a\":1}\r\nPING\r\n";
  const std::size_t before = on.broker().child().resident_bytes();
  crowd slow(on.broker().host(), on.broker().port());
  slow.join(count);
  const std::size_t spread_bytes = login.size() / 2 + 1;
  for (std::size_t at = 0; at < spread_bytes; ++at)
    send_spread_over(slow, login.substr(at, 1), pause);
  judge_memory(on, "dripping CONNECT", count, growth_since(on, before));
  for (std::size_t at = spread_bytes; at < login.size(); ++at) {
    slow.say_all(login.substr(at, 1));
    slow.drive_for(pause);
    if (login[at] == '}')
      judge_memory(on, "dripping CONNECT in bursts", count, growth_since(on, before),
                   bytes_each_after_burst_max);
  }
  const auto is_in = [](const crowd::member& one) { return one.received == "+OK\r\nPONG\r\n"; };
  on.judge().expect(
      slow.drive([&] { return std::ranges::all_of(slow.members(), is_in); }, support::patience),
      "all slow senders log in");
}

// Half of the longest message that is taken without CONNECT, and then nothing.
void half_a_message(stage& on) {
  const std::size_t count = on.is_full() ? 1000 : 100;
  const std::size_t before = on.broker().child().resident_bytes();
  crowd half(on.broker().host(), on.broker().port());
  half.join(count);
  half.say_all("PUB x 4096\r\n" + std::string(2048, 'p'));
  half.drive_for(seconds(1));
  judge_memory(on, "half a PUB", count, growth_since(on, before));
  on.judge().expect(half.ended() == 0, "logins within their timeout are not closed");
}

// A PUB of a megabyte without CONNECT: nothing of it is kept.
void publish_unlogged(stage& on) {
  const std::size_t count = on.is_full() ? 1000 : 100;
  crowd large(on.broker().host(), on.broker().port());
  large.join(count);
  large.say_all("PUB x 1048576\r\n" + std::string(32 * 1024, 'p'));
  on.judge().expect(large.drive([&] { return large.ended() == count; }, support::patience),
                    "clients that publish 1 MB before login are closed");
  on.expect_counters({"payload_too_large"}, count, count);
}

// The beginning of a TLS ClientHello: not ours to speak, so the connection ends at once.
void half_hello(stage& on) {
  const std::size_t count = on.is_full() ? 1000 : 100;
  crowd hello(on.broker().host(), on.broker().port());
  hello.join(count);
  hello.say_all(std::string("\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", 11) +
                std::string(32, '\x5a'));
  on.judge().expect(hello.drive([&] { return hello.ended() == count; }, support::patience),
                    "half TLS hellos are closed");
  on.expect_counters({"unknown_operations"}, count, count);
}

void run_s09(stage& on) {
  drip(on);
  half_a_message(on);
  publish_unlogged(on);
  half_hello(on);
}

}  // namespace

const scenario s09_half_logins{
    .name = "S9",
    .title = "logins that drip, publish first, or speak TLS",
    .run = run_s09,
};

}  // namespace wirebird::faults
