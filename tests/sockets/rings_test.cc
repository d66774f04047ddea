#include "tests/sockets/shared_rings.hh"

#include <chrono>
#include <memory>
#include <string>
#include <vector>

namespace wirebird::sockets {
namespace {

TEST_F(shared_rings, a_busy_client_needs_no_wake_up) {
  write("one");
  home_.step();
  EXPECT_EQ(home_.last().received, "one");
  home_.last().say("two");
  EXPECT_EQ(read(), "two");
  become_idle();
  EXPECT_EQ(counts().shm_wakeups_received.value() + counts().shm_wakeups_sent.value(), 0U);
}

TEST_F(shared_rings, an_idle_ring_is_not_read_until_its_wake_up) {
  become_idle();
  peer_->out.writable(1)[0] = 'x';
  peer_->out.commit(1);
  ASSERT_TRUE(peer_->out.publish());
  become_idle();
  EXPECT_EQ(home_.last().received, "");
  protocol::shm::wake_peer(peer_->socket.get());
  home_.run();
  EXPECT_EQ(home_.last().received, "x");
}

TEST_F(shared_rings, a_spinning_worker_reads_a_quiet_ring_without_a_wake_up) {
  home_.transport.keep_polling_quiet_rings();
  for (int i = 0; i < 3; ++i) {
    home_.skip(std::chrono::hours(1));
    become_idle();
    write("x");
    home_.step();
  }
  EXPECT_EQ(home_.last().received, "xxx");
  EXPECT_EQ(counts().shm_wakeups_received.value(), 0U);
}

TEST_F(shared_rings, a_quiet_ring_does_not_delay_sockets) {
  home_.transport.keep_polling_quiet_rings();
  become_idle();
  client other = home_.connect();
  become_idle();
  home_.step();
  ASSERT_EQ(other.write("x"), 1U);
  // The transport's time stands still, so it asks the kernel only if it does so in every iteration.
  ASSERT_TRUE(other.await_acknowledged());
  home_.run();
  EXPECT_EQ(home_.last().received, "x");
}

TEST_F(shared_rings, the_kernel_is_asked_rarely_only_while_all_clients_are_polled) {
  home_.transport.offer_rings(large_budget_);
  std::unique_ptr<support::ring_client> second;
  pass_quiet_time();
  EXPECT_EQ(time_until_accepted(second), poll_pace::rare_interval_max);
  home_.run();
  second->read_socket();
  ASSERT_TRUE(second->has_rings);

  pass_quiet_time();  // the second ring is not polled any more
  second->out.writable(1)[0] = 'q';
  second->publish(1);
  EXPECT_EQ(time_until([&] { return home_.last().received == "q"; }), poll_pace::interval_max);

  home_.last().wire().abort(home_.now());  // while its ring is polled
  pass_quiet_time();
  ASSERT_TRUE(home_.last().ended());
  EXPECT_EQ(time_until_accepted(second), poll_pace::rare_interval_max);
}

TEST_F(shared_rings, a_client_on_a_socket_keeps_the_polls_frequent) {
  client other = home_.connect();
  pass_quiet_time();
  ASSERT_EQ(other.write("s"), 1U);
  ASSERT_TRUE(other.await_acknowledged());
  EXPECT_EQ(time_until([&] { return home_.last().received == "s"; }), poll_pace::interval_max);
}

TEST_F(shared_rings, pages_are_mapped_before_messages_reach_them) {
  const auto page_bytes = static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
  const auto exists = [&](const protocol::shm::ring& ring, std::size_t offset) {
    unsigned char state = 0;
    EXPECT_EQ(mincore(ring.data + offset / page_bytes * page_bytes, 1, &state), 0);
    return (state & 1U) != 0;
  };
  const std::string text(1000, 'x');
  const auto check = [&](const protocol::shm::ring& ring, const auto& send) {
    for (std::size_t used = 0; used + 2 * text.size() < ring_bytes; used += text.size()) {
      ASSERT_TRUE(used <= ring_bytes / 3 || exists(ring, used + text.size())) << used;
      send();
      home_.skip(std::chrono::milliseconds(1));
      home_.run(3);
    }
  };
  check(peer_->memory.to_server(), [&] { write(text); });
  become_idle();  // the ring of a client that only receives is not polled
  check(peer_->memory.to_client(), [&] { home_.last().say(text); });
}

TEST_F(shared_rings, a_spinning_worker_keeps_the_rings_that_became_quiet_last) {
  constexpr std::size_t kept = ring_poller::quiet_rings_max;
  peer_.reset();
  become_idle();
  home_.transport.keep_polling_quiet_rings();
  home_.transport.offer_rings(large_budget_);
  std::vector<std::unique_ptr<support::ring_client>> peers;
  const auto needs_wake_up = [this](support::ring_client& peer) {
    peer.out.writable(1)[0] = 'x';
    peer.out.commit(1);
    const bool is_needed = peer.out.publish();
    if (is_needed) protocol::shm::wake_peer(peer.socket.get());
    home_.skip(std::chrono::milliseconds(1));
    home_.run();
    home_.skip(std::chrono::milliseconds(1));
    become_idle();
    return is_needed;
  };
  for (std::size_t i = 0; i <= kept; ++i) {
    peers.push_back(
        std::make_unique<support::ring_client>(std::string(folder_.path()) + "/socket"));
    become_idle();
    peers.back()->read_socket();
    ASSERT_TRUE(peers.back()->has_rings);
  }
  for (std::size_t i = kept; i > 0; --i) EXPECT_FALSE(needs_wake_up(*peers[i])) << i;
  EXPECT_TRUE(needs_wake_up(*peers[0]));
  EXPECT_FALSE(needs_wake_up(*peers[0]));
  EXPECT_FALSE(needs_wake_up(*peers[1]));
  EXPECT_TRUE(needs_wake_up(*peers[kept])) << "its ring had been quiet for longest";
}

TEST_F(shared_rings, a_worker_does_not_sleep_past_new_bytes) {
  write("before");
  EXPECT_FALSE(home_.transport.prepare_to_sleep());
  home_.run();
  EXPECT_TRUE(home_.transport.prepare_to_sleep());
  peer_->out.commit(1);
  EXPECT_TRUE(peer_->out.publish());
}

TEST_F(shared_rings, full_rings_continue_after_both_sides_have_slept) {
  const std::string text = pattern(5 * ring_bytes + 7);
  home_.last().say(text);
  std::string arrived;
  std::size_t written = 0;
  for (std::size_t round = 1; round <= 5; ++round) {
    written += write(std::string_view(text).substr(written));
    arrived += read();
    ASSERT_TRUE(round % 2 == 0 ? peer_->in.prepare_wait() : peer_->out.prepare_wait());
    become_idle();
    peer_->read_socket();
    EXPECT_EQ(peer_->wake_ups.size(), round);
  }
  write(std::string_view(text).substr(written));
  home_.run();
  EXPECT_TRUE(arrived + read() == text);
  EXPECT_TRUE(home_.last().received == text);
}

TEST_F(shared_rings, bytes_of_a_client_that_has_left_outlast_a_pause) {
  home_.last().wire().pause_reading();
  write("last words");
  peer_.reset();
  become_idle();
  ASSERT_FALSE(home_.last().ended());
  home_.last().wire().resume_reading();
  home_.run();
  EXPECT_EQ(home_.last().received, "last words");
  EXPECT_EQ(home_.last().ends_of_stream, 1U);
}

TEST_F(shared_rings, nothing_follows_the_end_of_the_stream) {
  shutdown(peer_->socket.get(), SHUT_WR);
  become_idle();
  write("late");
  peer_.reset();
  become_idle();
  EXPECT_EQ(home_.last().ends_of_stream, 1U);
  EXPECT_EQ(home_.last().received, "");
}

TEST_F(shared_rings, output_does_not_wait_for_a_dead_client) {
  home_.last().say(pattern(2 * ring_bytes));
  become_idle();
  EXPECT_EQ(budget_.available(), 0U);
  peer_.reset();
  become_idle();
  EXPECT_TRUE(home_.last().ended());
  EXPECT_EQ(budget_.available(), 1U);
}

TEST_F(shared_rings, bytes_that_the_handler_has_seen_cannot_change) {
  recorder& session = home_.last();
  session.reader = [&session](slice_queue&) { session.wire().pause_reading(); };
  write("allowed");
  home_.run();
  peer_->memory.to_server().data[0] = '!';
  session.reader = nullptr;
  session.wire().resume_reading();
  home_.run();
  EXPECT_EQ(session.received, "allowed");
}

TEST(kernel_polling, slows_down_while_sockets_are_quiet) {
  using std::chrono::microseconds;
  const instant now(std::chrono::hours(1));
  poll_pace pace;
  pace.on_poll(now);
  EXPECT_FALSE(pace.is_due(now + microseconds(4), true));
  EXPECT_TRUE(pace.is_due(now + microseconds(5), true));
  EXPECT_FALSE(pace.is_due(now + microseconds(99), false));
  EXPECT_TRUE(pace.is_due(now + microseconds(100), false));
  pace.request_poll();
  EXPECT_TRUE(pace.is_due(now, true));
  pace.on_poll(now);
  EXPECT_FALSE(pace.is_due(now + microseconds(1), true));
  pace.on_activity(now);
  EXPECT_TRUE(pace.is_due(now + microseconds(1), false));
}

TEST(kernel_polling, leaves_sockets_to_the_watcher_unless_events_are_frequent) {
  instant now(std::chrono::hours(1));
  poll_pace pace;
  EXPECT_FALSE(pace.is_due_beside_nic(now, true));
  EXPECT_TRUE(pace.is_due_beside_nic(now, false));
  for (int i = 0; i < 1000; ++i) pace.on_activity(now += poll_pace::event_gap * 2);
  EXPECT_TRUE(pace.is_quiet(now));
  for (int i = 0; i < 100; ++i) pace.on_activity(now += poll_pace::event_gap / 2);
  EXPECT_FALSE(pace.is_quiet(now + poll_pace::event_gap));
  EXPECT_TRUE(pace.is_quiet(now + poll_pace::event_gap * 3));
}

}  // namespace
}  // namespace wirebird::sockets
