// The shortcut for established connections must treat every frame as the layers do one by one.
#include "dataplane/base/plain_frame_pool.hh"
#include "dataplane/net/link.hh"
#include "dataplane/tcp/stack.hh"
#include "tests/sim/memory_queue.hh"
#include "tests/sim/stream_ends.hh"

#include <tuple>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::worker {
namespace {

using wire_bytes = std::vector<std::uint8_t>;

struct shortcut_host final : datagram_source {
  static constexpr instant now{std::chrono::hours(1)};

  shortcut_host(bool is_v4, std::uint8_t number)
      : address(*parse_ip((is_v4 ? "10.0.0." : "fd00::") + std::to_string(number))),
        queue(frames, {{2, 0, 0, 0, 0, number}}) {}

  std::optional<datagram> input(frame&& one, instant at) noexcept override {
    return link.input(std::move(one), at);
  }
  void locate(std::span<const frame> burst, segment_location* into) const noexcept override {
    link.locate(burst, into);
    if (!has_shortcut) into->header = nullptr;
  }
  void count_located(std::size_t count) noexcept override {
    shortcuts += count;
    link.count_located(count);
  }
  /// returns: the frames that it sends.
  std::vector<wire_bytes> exchange(const std::vector<wire_bytes>& arriving,
                                   frame_marks marks = {}) {
    for (const wire_bytes& each : arriving) {
      frame one = queue.make(each, marks);
      tcp.on_burst({&one, 1}, *this, now);
    }
    tasks.iterate(now);
    tcp.flush(now);
    link.flush();
    return queue.take_sent();
  }

  bool has_shortcut = true;
  std::size_t shortcuts = 0;
  ip_address address;
  plain_frame_pool frames{net::frames_kept_for_receive + 32};
  arena memory{std::size_t{1} << 20};
  random choices{1};
  timer_wheel timers{now};
  testing::memory_queue queue;
  net::link link{{.address = {address, 24}, .gateway = {}}, queue, timers, choices};
  sim::scheduler tasks;
  sim::upper_end session;
  tcp::stack tcp{{.connections_max = 2, .half_open_max = 2, .time_wait_max = 2},
                 frames,
                 memory,
                 link,
                 timers,
                 {1, 2},
                 choices,
                 {},
                 tasks};
};

/// The frames of a client that connects, and sends "first" and then "second".
std::vector<wire_bytes> record_client(bool is_v4) {
  shortcut_host server(is_v4, 1);
  shortcut_host client(is_v4, 3);
  EXPECT_TRUE(server.tcp.listen({server.address, 4222}, server.session));
  client.session.link = client.tcp.connect({client.address, 5000}, {server.address, 4222},
                                           client.session, shortcut_host::now);
  std::vector<wire_bytes> recorded;
  for (const std::string_view text : {"first", "second"}) {
    EXPECT_TRUE(client.session.link->output().append_copy(as_bytes(text)));
    client.session.link->flush(shortcut_host::now);
    for (auto sent = client.exchange({}); !sent.empty();
         sent = client.exchange(server.exchange(sent)))
      recorded.insert(recorded.end(), sent.begin(), sent.end());
  }
  EXPECT_EQ(server.session.received, "firstsecond");
  EXPECT_GT(server.shortcuts, 0U);
  return recorded;
}

/// returns: all that can be observed of a server that gets these frames.
auto replay_client(bool is_v4, bool has_shortcut, const std::vector<wire_bytes>& frames,
                   frame_marks marks) {
  shortcut_host server(is_v4, 1);
  server.has_shortcut = has_shortcut;
  EXPECT_TRUE(server.tcp.listen({server.address, 4222}, server.session));
  std::vector<wire_bytes> answers;
  for (const wire_bytes& each : frames)
    answers = server.exchange({each}, &each == &frames.back() ? marks : frame_marks{});
  EXPECT_TRUE(server.session.received.starts_with("first"));
  std::vector<std::uint64_t> counts;
  server.link.counts().for_each([&](auto&&, const counter& n) { counts.push_back(n.value()); });
  server.tcp.counts().for_each([&](auto&&, std::uint64_t n) { counts.push_back(n); });
  return std::tuple(answers, counts, server.session.received);
}

TEST(shortcut, treats_damaged_and_truncated_frames_as_the_layers_do) {
  for (const bool is_v4 : {true, false}) {
    std::vector<wire_bytes> frames = record_client(is_v4);
    const wire_bytes intact = frames.back();
    const auto compare = [&](frame_marks marks) {
      EXPECT_EQ(replay_client(is_v4, true, frames, marks),
                replay_client(is_v4, false, frames, marks))
          << ::testing::PrintToString(frames.back());
      frames.back() = intact;
    };
    compare({});
    compare({.checksum_wrong = true});
    for (std::size_t at = 0; at < intact.size() && !HasFailure(); ++at) {
      for (const int bits : {0x01, 0x02, 0x30}) {
        frames.back()[at] ^= static_cast<std::uint8_t>(bits);
        compare({.checksums_verified = true});
      }
      frames.back()[at] ^= 0x04U;
      compare({});
      frames.back().resize(at);
      compare({.checksums_verified = true});
    }
  }
}

}  // namespace
}  // namespace wirebird::worker
