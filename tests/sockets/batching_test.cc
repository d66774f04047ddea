// Small sends that share a system call.
#include "dataplane/sockets/limits.hh"
#include "tests/sockets/world.hh"

#include <array>
#include <cerrno>
#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>
#include <linux/io_uring.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace wirebird::sockets {
namespace {

/// Three sessions. The first send of the iteration has been made, so the next ones are batched.
class batching : public testing::Test {
 protected:
  void SetUp() override {
    if (!w.enable_ring()) GTEST_SKIP() << "important: the kernel refuses io_uring";
    opener = w.connect();
    connect(3);
  }

  void connect(std::size_t count, int receive_buffer_bytes = 0) {
    for (std::size_t i = 0; i < count; ++i) peers.push_back(w.connect(receive_buffer_bytes));
    open_batch();
  }
  void open_batch() {
    w.run();
    w.handlers.front()->say("first");
  }
  recorder& session(std::size_t number) { return *w.handlers[1 + number]; }
  void say_to_all(const std::string& text) {
    for (std::size_t i = 0; i < peers.size(); ++i) session(i).say(text);
  }
  bool arrives(std::size_t number, const std::string& text) {
    client& peer = peers[number];
    return w.run_until([&] { return peer.read(), peer.received.size() >= text.size(); }) &&
           peer.received == text;
  }
  std::uint64_t batched() const { return w.transport.counts().batched_sends.value(); }

  world w;
  client opener;
  std::vector<client> peers;
};

TEST_F(batching, the_first_send_of_an_iteration_does_not_wait) {
  EXPECT_TRUE(w.handlers.front()->wire().output().empty());
}

TEST_F(batching, later_sends_share_one_call_in_the_next_step) {
  const std::uint64_t calls = w.transport.counts().sends.value();
  say_to_all("hello");
  EXPECT_EQ(session(0).wire().sent_bytes(), 5U);
  EXPECT_TRUE(w.tasks.has_work()) << "the worker must not sleep";
  w.step();
  EXPECT_EQ(batched(), 3U);
  EXPECT_EQ(w.transport.counts().sends.value(), calls + 1);
  for (std::size_t i = 0; i < peers.size(); ++i) {
    EXPECT_EQ(session(i).progress, 1U);
    EXPECT_TRUE(arrives(i, "hello"));
  }
  EXPECT_EQ(w.memory.blocks_in_use(), 0U);
}

TEST_F(batching, a_lone_member_does_not_use_the_ring) {
  session(0).say("hello");
  EXPECT_TRUE(arrives(0, "hello"));
  EXPECT_EQ(batched(), 0U);
}

TEST_F(batching, only_flushed_bytes_are_sent) {
  say_to_all("one");
  session(0).say(" two");
  ASSERT_TRUE(session(0).wire().output().append_copy(as_bytes(" three")));
  w.step();
  EXPECT_EQ(session(0).wire().output().size(), 6U);
  EXPECT_TRUE(arrives(0, "one two"));
}

/// The broker evicts a subscriber while it writes to the outlets of others.
TEST_F(batching, reserved_room_outlasts_a_submission_by_another_member) {
  say_to_all("hello");
  stream::send_queue& out = session(0).wire().output();
  const mutable_bytes room = out.reserve(1);
  ASSERT_FALSE(room.empty());
  session(1).wire().abort(w.now());
  ASSERT_EQ(batched(), 3U);
  ASSERT_EQ(out.open_bytes(), room.size());
  room[0] = '!';
  out.commit(1);
  session(0).wire().flush(w.now());
  EXPECT_TRUE(arrives(0, "hello!"));
}

TEST_F(batching, output_in_several_pieces_arrives_in_order) {
  const std::string text = pattern(batched_bytes_max);
  for (std::size_t at = 0; at < text.size(); at += 1024) say_to_all(text.substr(at, 1024));
  EXPECT_GT(session(0).wire().output().pieces(), 1U);
  for (std::size_t i = 0; i < peers.size(); ++i) EXPECT_TRUE(arrives(i, text));
  EXPECT_EQ(batched(), 3U);
}

TEST_F(batching, a_large_send_does_not_hold_up_the_batch) {
  say_to_all("small");
  const std::string large = pattern(batched_bytes_max + 1);
  session(0).say(large);
  EXPECT_EQ(batched(), 3U);
  EXPECT_TRUE(arrives(0, "small" + large));
}

TEST_F(batching, a_crowd_takes_several_batches) {
  connect(2 * batched_sends_max);
  say_to_all("hello");
  EXPECT_EQ(batched(), 2 * batched_sends_max);
  for (std::size_t i = 0; i < peers.size(); ++i) EXPECT_TRUE(arrives(i, "hello"));
}

TEST_F(batching, members_use_up_the_slice_before_they_are_sent) {
  connect(batched_sends_max - peers.size());
  std::size_t members = 0;
  ASSERT_TRUE(w.tasks.has_time());
  w.tasks.clock.spend(stream::policy::long_slice - stream::policy::short_slice);
  while (w.tasks.has_time() && members < peers.size()) session(members++).say("hello");
  EXPECT_LT(members, peers.size());
  w.transport.submit_sends();
  EXPECT_TRUE(w.tasks.has_time()) << "this clock does not count the system call";
}

TEST_F(batching, full_sockets_lose_nothing_and_make_no_work) {
  connect(2, 4096);
  std::string text;
  const std::string part = pattern(5003);
  const auto is_full = [&](std::size_t number) { return !session(number).wire().output().empty(); };
  while (!is_full(3) || !is_full(4)) {
    ASSERT_LT(text.size(), 8 * unsent_in_kernel_max);
    session(3).say(part);
    session(4).say(part);
    text += part;
    open_batch();
  }
  w.run();
  EXPECT_GT(batched(), 0U);
  EXPECT_GT(w.transport.counts().sends_blocked.value(), 0U);
  EXPECT_FALSE(w.tasks.has_work());
  EXPECT_TRUE(arrives(3, text));
  EXPECT_TRUE(arrives(4, text));
}

/// The smallest buffer of a socket pair takes about 4 KiB, and nothing after that.
TEST_F(batching, the_rest_of_a_partial_send_follows_when_there_is_room) {
  std::array<int, 2> ends{};
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
  const int smallest = 1;
  ASSERT_EQ(setsockopt(ends[0], SOL_SOCKET, SO_SNDBUF, &smallest, sizeof smallest), 0);
  w.transport.admit(w, precedence::first, {ends[0], {}}, w.now());
  open_batch();
  const std::string text = pattern(batched_bytes_max);
  w.last().say(text);
  session(0).say("hello");
  w.run();
  EXPECT_EQ(batched(), 2U);
  EXPECT_GT(w.last().wire().output().size(), 0U);
  EXPECT_LT(w.last().wire().output().size(), text.size());
  std::string received;
  EXPECT_TRUE(w.run_until([&] {
    std::array<char, 4096> into{};
    const ssize_t count = ::read(ends[1], into.data(), into.size());
    if (count > 0) received.append(into.data(), static_cast<std::size_t>(count));
    return received == text;
  }));
  ::close(ends[1]);
}

TEST_F(batching, a_failed_send_ends_only_its_connection_and_after_its_input) {
  session(1).wire().pause_reading();
  ASSERT_EQ(peers[1].write("last words"), 10U);
  ASSERT_TRUE(peers[1].await_acknowledged());
  say_to_all("hello");
  peers[1].reset();
  w.transport.submit_sends();
  session(1).wire().resume_reading();
  EXPECT_TRUE(w.run_until([&] { return session(1).ended(); }));
  EXPECT_EQ(session(1).reason, stream::end_reason::peer_reset);
  EXPECT_EQ(session(1).received, "last words");
  EXPECT_TRUE(arrives(0, "hello"));
  EXPECT_TRUE(arrives(2, "hello"));
}

TEST_F(batching, a_member_that_is_closed_sends_each_byte_once) {
  say_to_all("hello");
  ASSERT_TRUE(session(1).wire().output().append_copy(as_bytes(" and goodbye")));
  session(1).wire().close(w.now());
  EXPECT_TRUE(w.run_until([&] { return peers[1].read(), peers[1].saw_end; }));
  EXPECT_EQ(peers[1].received, "hello and goodbye");
  EXPECT_EQ(session(1).reason, stream::end_reason::closed_by_us);
}

TEST_F(batching, a_member_that_is_aborted_sends_what_was_flushed) {
  say_to_all("hello");
  session(1).wire().abort(w.now());
  EXPECT_EQ(batched(), 3U);
  EXPECT_TRUE(w.run_until([&] { return session(1).ended(); }));
  EXPECT_TRUE(arrives(2, "hello"));
}

TEST_F(batching, a_refused_connection_leaves_nothing_for_the_next_user_of_its_descriptor) {
  std::size_t greeted = 0;
  w.greeter = [&](recorder& fresh) {
    session(0).say("x");
    fresh.say(++greeted == 1 ? "refused" : "welcome");
    return greeted > 1;
  };
  const client refused(w.address);
  peers.emplace_back(w.address);
  EXPECT_TRUE(arrives(3, "welcome"));
  EXPECT_TRUE(arrives(0, "xx"));
}

TEST_F(batching, a_ring_that_fails_gives_way_to_single_sends) {
  say_to_all("hello");
  std::thread([&] { w.transport.submit_sends(); }).join();  // the kernel refuses this thread
  EXPECT_FALSE(w.transport.ring_for_sends().is_enabled());
  open_batch();
  say_to_all(" again");
  for (std::size_t i = 0; i < peers.size(); ++i) EXPECT_TRUE(arrives(i, "hello again"));
  EXPECT_EQ(batched(), 0U);
}

TEST_F(batching, the_ring_is_restricted) {
  int ring = -1;
  for (const auto& each : std::filesystem::directory_iterator("/proc/self/fd"))
    if (std::filesystem::read_symlink(each) == "anon_inode:[io_uring]")
      ring = std::stoi(each.path().filename());
  EXPECT_EQ(syscall(SYS_io_uring_register, ring, IORING_REGISTER_PERSONALITY, nullptr, 0), -1);
  EXPECT_EQ(errno, EACCES);
}

}  // namespace
}  // namespace wirebird::sockets
