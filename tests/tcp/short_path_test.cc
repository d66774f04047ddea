// Plays each random dialogue twice: as the stack chooses, and confined to the general path.
#include "dataplane/tcp/connection.hh"
#include "tests/support/seeds.hh"
#include "tests/tcp/dialogue.hh"

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

namespace wirebird::tcp {
namespace {

/// What the dialogues have reached while the connection was on its short path.
struct coverage {
  std::uint64_t further_segments = 0;  ///< sent while others were in flight
  std::uint64_t partial_acks = 0;
  std::uint64_t tail_probes = 0;
  std::uint64_t timeouts = 0;
};

struct variant {
  bool has_timestamps = false;
  bool has_sack = false;
  bool is_confined = false;  ///< to the general path
};

/// A stack with a peer that delays, splits and omits its ACKs, as a path with loss would.
class random_dialogue final : public dialogue {
 public:
  explicit random_dialogue(const variant& chosen) : chosen_(chosen) {}

  /// returns: each segment with its time, and the sender's estimates after each step.
  std::vector<std::string> play(std::uint64_t seed) {
    constexpr unsigned steps = 80;
    open(seed);
    for (unsigned step = 0; step < steps && !user.ended; ++step) {
      const std::uint64_t kind = choices_.below(100);
      if (kind < 44)
        write_some(kind < 2 ? 30'000 : kind < 6 ? 1'500 : 200);
      else if (kind < 94)
        answer();
      else
        wait(1ms * number_below(kind == 99 ? 600 : 30));
      wait(choices_.below(4) == 0 ? 10ns : pause_unit_ * (1 + number_below(8)));
      if (!user.ended) note_estimates();
    }
    return std::exchange(trace_, {});
  }
  [[nodiscard]] const coverage& reached() const noexcept { return reached_; }

 private:
  void TestBody() override {}

  [[nodiscard]] std::int64_t number_below(std::uint64_t bound) {
    return static_cast<std::int64_t>(choices_.below(bound));
  }
  [[nodiscard]] bool is_short() const {
    return !user.ended && static_cast<const connection*>(open_connection)->is_on_short_path();
  }

  void open(std::uint64_t seed) {
    choices_ = random(seed);
    // The round trips of a LAN, of a city, and of a path that is paced.
    pause_unit_ = std::array<duration, 3>{2us, 300us, 4ms}.at(seed % 3);
    unacked_.clear();
    sent_ = acked_ = peer_next_ = 1;
    echo_ = 0;
    user = {};
    room_left = SIZE_MAX;
    // Each dialogue begins on a full hour, so that a seed plays alike after any other.
    clock_.advance_to(clock_.now() + 1h - clock_.since_start() % 1h);
    const bool probes = seed % 5 == 0;
    constexpr std::size_t frames = 64;
    start({.keepalive_idle = probes ? 100ms : 24h,
           .connections_max = 2,
           .half_open_max = 2,
           .time_wait_max = 2},
          frames);
    spoken syn{.mss = 1460, .sack_ok = chosen_.has_sack};
    if (chosen_.has_timestamps) syn.ts = 1;
    establish(syn);
    if (probes) open_connection->enable_keepalive(clock_.now());
  }

  /// enable_keepalive() leaves the short path, which only an arriving segment enters. Either both
  /// connections have enabled keepalive already, or its time is never reached.
  void confine() {
    if (!chosen_.is_confined || user.ended) return;
    open_connection->enable_keepalive(clock_.now());
    EXPECT_FALSE(is_short());
  }

  void write_some(std::uint64_t bytes_max) {
    const bool has_flight = acked_ != sent_;
    confine();
    write(std::string(1 + choices_.below(bytes_max), static_cast<char>('a' + choices_.below(26))));
    if (has_flight && is_short()) ++reached_.further_segments;
  }

  void answer() {
    const std::uint64_t kind = choices_.below(50);
    const std::uint32_t acked_before = acked_;
    spoken reply{.seq = peer_next_, .win = kind == 0 ? 100U : kind == 49 ? 0U : 65535U};
    if (kind < 3 && acked_ + 1 < sent_)
      ++acked_;
    else if (kind < 42 && !unacked_.empty())
      acked_ = unacked_[kind < 22 ? unacked_.size() - 1 : choices_.below(unacked_.size())].end;
    else if (kind < 45 && chosen_.has_sack && unacked_.size() > 1)
      reply.sack = {{unacked_[0].end, unacked_[1].end}};
    if (acked_ != acked_before) echo_ = unacked_.front().timestamp;
    while (!unacked_.empty() && unacked_.front().end <= acked_) unacked_.pop_front();
    reply.ack = acked_;
    if (choices_.below(2) == 0) reply.text = "hello";
    peer_next_ += static_cast<std::uint32_t>(reply.text.size());
    if (chosen_.has_timestamps) {
      reply.ts = static_cast<std::uint32_t>(2 + clock_.since_start() % 1h / 1ms);
      reply.echo = echo_;
    }
    confine();
    send(reply);
    if (acked_ != acked_before && acked_ != sent_ && is_short()) ++reached_.partial_acks;
  }

  void wait(duration length) {
    const counters& counts = stack_->counts();
    const instant end = clock_.now() + length;
    bool was_short = is_short();
    std::uint64_t probes = counts.tail_probes.value();
    std::uint64_t timeouts = counts.timeouts.value();
    for (;;) {
      iterate();
      note_segments();
      if (was_short && !is_short()) {
        reached_.tail_probes += counts.tail_probes.value() - probes;
        reached_.timeouts += counts.timeouts.value() - timeouts;
        was_short = false;
      }
      if (clock_.now() == end) return;
      clock_.advance_to(std::min(end, std::max(next_deadline(), clock_.now() + 1us)));
    }
  }

  void note_segments() {
    for (const spoken& each : said) {
      trace_.push_back(std::to_string((clock_.since_start() % 1h).count()) +
                       " ns: " + describe(each) + " echo " + std::to_string(each.echo.value_or(0)) +
                       " payload hash " + std::to_string(std::hash<std::string>{}(each.text)));
      const auto end = each.seq + static_cast<std::uint32_t>(each.text.size());
      if (end <= sent_) continue;
      sent_ = end;
      unacked_.push_back({end, each.ts.value_or(0)});
    }
    said.clear();
    raw_said.clear();
  }

  void note_estimates() {
    const stream::path_facts facts = open_connection->facts();
    trace_.push_back("round trip " + std::to_string(facts.round_trip.count()) + " variation " +
                     std::to_string(facts.variation.count()) + " timeout " +
                     std::to_string(facts.timeout.count()) + " cwnd " +
                     std::to_string(facts.congestion_window) + " ssthresh " +
                     std::to_string(facts.threshold) + " queued " +
                     std::to_string(open_connection->output().size()));
  }

  struct sent_segment {
    std::uint32_t end = 0;
    std::uint32_t timestamp = 0;
  };

  variant chosen_;
  coverage reached_;
  random choices_{0};
  duration pause_unit_{};
  std::vector<std::string> trace_;
  std::deque<sent_segment> unacked_;
  std::uint32_t sent_ = 1;
  std::uint32_t acked_ = 1;
  std::uint32_t peer_next_ = 1;
  std::uint32_t echo_ = 0;
};

class short_path : public ::testing::TestWithParam<std::tuple<bool, bool>> {};

TEST_P(short_path, sends_what_the_general_path_sends_at_the_same_times) {
  const auto [has_timestamps, has_sack] = GetParam();
  const support::seed_range seeds = support::seeds_up_to(150);
  random_dialogue unconfined({has_timestamps, has_sack, false});
  random_dialogue confined({has_timestamps, has_sack, true});
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    const auto found = unconfined.play(seed);
    const auto wanted = confined.play(seed);
    const auto [ours, theirs] = std::ranges::mismatch(found, wanted);
    ASSERT_EQ(ours == found.end() ? "the end" : *ours, theirs == wanted.end() ? "the end" : *theirs)
        << "line " << ours - found.begin() << " with WIREBIRD_SEEDS=" << seed;
  }
  EXPECT_EQ(confined.reached().further_segments + confined.reached().partial_acks, 0U);
  if (seeds.last - seeds.first < 100) return;  // a replay need not reach everything
  const coverage& reached = unconfined.reached();
  EXPECT_GT(reached.further_segments, 0U);
  EXPECT_GT(reached.partial_acks, 0U);
  EXPECT_GT(has_sack ? reached.tail_probes : reached.timeouts, 0U);
}

INSTANTIATE_TEST_SUITE_P(options, short_path,
                         ::testing::Combine(::testing::Bool(), ::testing::Bool()),
                         [](const auto& each) {
                           return std::string(std::get<0>(each.param) ? "timestamps" : "plain") +
                                  (std::get<1>(each.param) ? "_sack" : "");
                         });

}  // namespace
}  // namespace wirebird::tcp
