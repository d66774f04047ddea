#include "tests/faults/clients/client.hh"
#include "tests/faults/clients/crowd.hh"
#include "tests/faults/scenarios.hh"
#include "tests/faults/stage.hh"

#include <algorithm>
#include <utility>
#include <vector>

#include <poll.h>

namespace wirebird::faults {

namespace {

constexpr load::nanoseconds second = load::nanoseconds_per_second;
constexpr load::nanoseconds deadline_of(run_size size) {
  return (size == run_size::full ? 10 : 3) * second;
}

std::string limits_s08(run_size size) {
  return "write_deadline: \"" + std::to_string(deadline_of(size) / second) + "s\"\n";
}

// What the arena of a worker may hold, and room for the rest of the process.
constexpr std::size_t growth_s08_bytes_max = (std::size_t{1024} + 64) * 1024 * 1024;

/// The write deadline begins when a write blocks, and each transport takes 128 KiB before. One
/// flush has up to 32 KiB.
constexpr std::size_t unblocked_bytes_max = (std::size_t{128} + 32) * 1024;

/// A publisher at a steady rate, however the broker takes it.
class source {
 public:
  source(const std::string& host, std::uint16_t port, double rate)
      : link_(host, port, ""), rate_(rate), begin_(load::now_ns()) {}

  void turn() {
    const double due = rate_ * load::seconds_of(load::now_ns() - begin_);
    for (; static_cast<double>(published_) < due && !link_.has_unsent(); ++published_)
      link_.queue(frame_);
    link_.flush();
  }
  [[nodiscard]] std::uint64_t published() const { return published_; }

 private:
  client link_;
  double rate_;
  load::nanoseconds begin_;
  std::uint64_t published_ = 0;
  std::string frame_ = "PUB army 1024\r\n" + std::string(1024, 'z') + "\r\n";
};

/// returns: the longest time in ms, from `since` on, that passed before another member was closed.
double longest_wait_for_a_close(crowd& army, load::nanoseconds since) {
  std::vector<load::nanoseconds> ends;
  for (const crowd::member& one : army.members())
    if (one.ended_at > since) ends.push_back(one.ended_at);
  std::ranges::sort(ends);
  load::nanoseconds longest = 0;
  for (const load::nanoseconds end : ends)
    longest = std::max(longest, end - std::exchange(since, end));
  return load::seconds_of(longest) * 1000;
}

// Thousands subscribe, then close their windows for ever.
void run_s08(stage& on) {
  const std::size_t count = on.is_full() ? 5000 : 300;
  constexpr int smallest_buffer = 1;  // the kernel makes it about 2 KiB
  crowd army(on.broker().host(), on.broker().port());
  army.join(count, smallest_buffer);
  army.join(1);  // This subscriber keeps reading, and shows what each of the others was sent.
  army.say_all("CONNECT {\"verbose\":false}\r\nSUB army 1\r\nPING\r\n");
  const auto is_subscribed = [](const crowd::member& one) {
    return one.received.find("PONG\r\n") != std::string::npos;
  };
  on.judge().expect(army.drive([&] { return std::ranges::all_of(army.members(), is_subscribed); },
                               support::patience),
                    "all of the army subscribe");
  for (std::size_t i = 0; i < count; ++i) army.set_reading(i, false);
  const std::size_t before = on.broker().child().resident_bytes();
  std::size_t most = before;
  source flood(on.broker().host(), on.broker().port(), 100);
  const load::nanoseconds begin = load::now_ns();
  load::nanoseconds blocked_at = begin;
  const auto all_gone = [&] {
    flood.turn();
    if (army.members().back().received_bytes < unblocked_bytes_max) blocked_at = load::now_ns();
    most = std::max(most, on.broker().child().resident_bytes());
    return army.ended() == count;
  };
  const load::nanoseconds deadline = deadline_of(on.is_full() ? run_size::full : run_size::ci);
  // A busy machine needs longer to fill the sockets, so the limit counts from that moment.
  const auto is_over = [&] {
    return all_gone() || load::now_ns() > blocked_at + deadline + 15 * second;
  };
  const bool gone = army.drive(is_over, seconds(100)) && army.ended() == count;
  const double took = load::seconds_of(load::now_ns() - blocked_at);
  on.judge().figure("writes block after " + std::to_string(load::seconds_of(blocked_at - begin)) +
                    " s");
  on.judge().figure("the army of " + std::to_string(count) + " is gone after another " +
                    std::to_string(took) + " s, " + std::to_string(flood.published()) +
                    " messages; the broker grew by " + std::to_string((most - before) / 1024) +
                    " KiB");
  on.judge().expect(gone, "all are cut; still there: " + std::to_string(count - army.ended()));
  on.expect_no_stall(longest_wait_for_a_close(army, blocked_at + deadline),
                     "the longest time without a close after the deadline");
  on.judge().expect(most - before <= growth_s08_bytes_max, "memory for output stays in its budget");
  on.expect_counters({"slow_consumers", "slow_consumers_write_deadline", "slow_consumers_no_memory",
                      "slow_consumers_output_limit"},
                     count, count);
}

}  // namespace

const scenario s08_zero_window_army{
    .name = "S8",
    .title = "an army of subscribers that close their windows",
    .configuration = limits_s08,
    .run = run_s08,
};

}  // namespace wirebird::faults
