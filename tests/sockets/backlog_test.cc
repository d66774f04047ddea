// Sparse connections beside backlogged ones, with work measured by a deterministic clock.
#include "tests/sockets/world.hh"

#include <array>
#include <string>
#include <vector>

#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::sockets {
namespace {

/// One quiet client and eight busy ones, whose input costs 20 ns a byte. They use socket pairs,
/// where no timer of TCP delays a byte.
class backlogs : public testing::Test {
 protected:
  backlogs() {
    for (int i = 0; i <= 8; ++i) {
      std::array<int, 2> ends{};
      EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
      w.transport.admit(w, precedence::first, {ends[0], {}}, w.now());
      peers.push_back(ends[1]);
      recorder& session = w.last();
      EXPECT_EQ(put(peers.back(), "x"), 1U);
      EXPECT_TRUE(w.run_until([&] { return session.received == "x"; }));
      session.received.clear();
      session.say("y");
      session.reader = [this, &session](slice_queue& unread) {
        clock.spend(duration(20 * unread.size()));
        session.take(unread, unread.size());
      };
    }
  }
  ~backlogs() override {
    for (const int each : peers) ::close(each);
  }

  static std::size_t put(int peer, std::string_view bytes) {
    const ssize_t count = ::write(peer, bytes.data(), bytes.size());
    return count > 0 ? static_cast<std::size_t>(count) : 0;
  }
  /// Tops up the busy clients and polls. returns: the time of the work.
  duration poll() {
    for (std::size_t i = 1; i < peers.size(); ++i)
      if (written[i] < w.handlers[i]->received.size() + 64'000)
        written[i] += put(peers[i], std::string_view(text).substr(written[i], 64'000));
    const instant before = clock.read();
    w.step();
    return clock.read() - before;
  }

  world w;
  sim::work_clock& clock = w.tasks.clock;
  std::vector<int> peers;
  std::vector<std::size_t> written = std::vector<std::size_t>(9);
  std::string text = pattern(4'000'000);
};

TEST_F(backlogs, take_one_slice_in_each_poll_and_arrive_intact) {
  for (int i = 0; i < 160; ++i) poll();  // until the cost is known
  for (int i = 0; i < 40; ++i) EXPECT_LE(poll(), 3 * stream::policy::short_slice);
  for (const auto& session : w.handlers) EXPECT_TRUE(text.starts_with(session->received));
}

TEST_F(backlogs, do_not_queue_behind_connections_that_have_more_to_write) {
  for (int i = 0; i < 160; ++i) poll();
  std::vector<int> readers;
  std::size_t writes = 0;
  for (int i = 0; i < 60; ++i) {
    std::array<int, 2> ends{};
    ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
    const int smallest = 1;
    ASSERT_EQ(setsockopt(ends[0], SOL_SOCKET, SO_SNDBUF, &smallest, sizeof smallest), 0);
    w.transport.admit(w, precedence::first, {ends[0], {}}, w.now());
    readers.push_back(ends[1]);
    w.last().say(std::string(16'000, 'w'));
    poll();
  }
  std::array<char, 16'000> scrap{};
  for (const int each : readers) ASSERT_GT(::read(each, scrap.data(), scrap.size()), 0);
  for (const auto& session : w.handlers) {
    session->offers = 0;
    session->at_progress = [&] {
      ++writes;
      clock.spend(stream::policy::short_slice);
    };
  }
  for (int i = 0; i < 64; ++i) poll();
  EXPECT_GE(writes, 20U);
  EXPECT_LT(writes, readers.size());
  for (std::size_t i = 1; i < peers.size(); ++i) EXPECT_GE(w.handlers[i]->offers, 2U);
  for (const auto& session : w.handlers) session->at_progress = nullptr;
  for (const int each : readers) ::close(each);
}

TEST_F(backlogs, let_a_sparse_connection_pass_and_do_not_starve) {
  for (int i = 0; i < 160; ++i) poll();
  for (const auto& session : w.handlers) session->offers = 0;
  recorder& quiet = *w.handlers.front();
  for (std::size_t i = 1; i <= 200; ++i) {
    ASSERT_EQ(put(peers.front(), "p"), 1U);
    poll();
    ASSERT_EQ(quiet.received.size(), i);
  }
  for (const auto& session : w.handlers) EXPECT_GE(session->offers, 100U / 8);
}

}  // namespace
}  // namespace wirebird::sockets
