#include "dataplane/base/flow_limits.hh"
#include "tests/tcp/dialogue.hh"

namespace wirebird::tcp {
namespace {

class shared_windows : public dialogue {
 protected:
  static constexpr std::uint32_t ring_frames = 128;
  static constexpr std::uint32_t segment_bytes = 1000;

  shared_windows() { start({.receive_ring_frames = ring_frames}); }

  void join(std::uint16_t source_port, duration round_trip = {}) {
    peer_.port = source_port;
    send({.flags = "S", .mss = segment_bytes, .ws = 7});
    EXPECT_EQ(said.back().win, receive_window_min);
    clock_.advance(round_trip);
    send({.seq = 1, .ack = 1});
  }
  /// Sends without regard to the window. returns: the last window, in bytes.
  std::uint32_t upload(std::uint16_t source_port, std::uint32_t segments) {
    peer_.port = source_port;
    for (std::uint32_t& sent = sent_[source_port]; segments > 0; --segments, sent += segment_bytes)
      send({.seq = 1 + sent, .ack = 1, .text = std::string(segment_bytes, 'x')});
    acknowledged_ = said.back().ack - 1;
    return std::exchange(said, {}).back().win.value() << limits::window_shift;
  }

  std::map<std::uint16_t, std::uint32_t> sent_;
  std::uint32_t acknowledged_ = 0;
};

TEST_F(shared_windows, are_divided_among_the_peers_that_send) {
  join(1);
  const std::uint32_t alone = upload(1, 1500);
  EXPECT_GT(alone, 2 * receive_window_min);
  EXPECT_LT(alone, ring_frames * segment_bytes / 2);
  join(2);
  for (int round = 0; round < 80; ++round) {
    upload(1, 10);
    upload(2, 10);
  }
  EXPECT_NEAR(upload(1, 2), upload(2, 2), 2 * segment_bytes);
  EXPECT_LT(upload(1, 2), alone * 2 / 3);
}

TEST_F(shared_windows, lose_nothing_to_peers_that_hold_theirs_and_never_acknowledge) {
  join(1);
  const std::uint32_t alone = upload(1, 1500);
  for (std::uint16_t holder = 2; holder < 22; ++holder) {
    join(holder);
    upload(holder, 100);
    write("unacknowledged");
  }
  EXPECT_NEAR(upload(1, 1500), alone, segment_bytes);
}

TEST_F(shared_windows, lose_nothing_to_a_paused_peer_that_ignores_its_window) {
  join(1);
  const std::uint32_t alone = upload(1, 1500);
  join(2);
  user.below->pause_reading();
  EXPECT_LE(upload(2, 100), receive_window_min);
  EXPECT_GE(acknowledged_, 99 * segment_bytes);
  EXPECT_EQ(upload(2, 1000), 0U);
  EXPECT_LE(acknowledged_, options{}.receive_buffer_bytes);
  EXPECT_NEAR(upload(1, 40), alone, segment_bytes);
}

TEST_F(shared_windows, close_early_for_paused_peers_while_there_is_much_unread_input) {
  for (std::uint16_t peer = 1; peer <= 80; ++peer) {
    join(peer);
    user.below->pause_reading();
    while (upload(peer, 2) >= 2 * segment_bytes) continue;
    EXPECT_GE(acknowledged_, peer == 1 ? 200'000U : peer <= 20 ? 56'000U : 2 * segment_bytes);
  }
  EXPECT_LE(acknowledged_, 64U * 1024);
  EXPECT_EQ(stack_->counts().receive_dropped.value(), 0U);
}

TEST_F(shared_windows, that_were_open_before_a_pause_leave_memory_to_later_peers) {
  for (std::uint16_t peer = 1; peer <= 25; ++peer) {
    join(peer, 20ms);
    upload(peer, 6);
    user.below->pause_reading();
    upload(peer, 200);
    EXPECT_GE(acknowledged_, 64U * 1024);
  }
  EXPECT_GT(stack_->counts().receive_dropped.value(), 0U);
}

TEST_F(shared_windows, admit_a_message_that_is_larger_than_the_credit) {
  join(1);
  user.takes_at_most = 0;
  EXPECT_GT(upload(1, 200), 0U);
  EXPECT_GE(acknowledged_, 199 * segment_bytes);
}

TEST_F(shared_windows, leave_a_distant_peer_its_whole_buffer) {
  join(1, 20ms);
  EXPECT_LE(upload(1, 2), limits::window_unscaled_max);
  EXPECT_GT(upload(1, 4), options{}.receive_buffer_bytes - 4 * segment_bytes);
}

TEST_F(shared_windows, shrink_for_a_client_that_stays_quiet_and_not_for_a_login) {
  constexpr std::uint32_t credit = ring_frames * 1448 / 3;
  join(1);
  // Large reads make the connection busy.
  for (std::uint32_t& sent = sent_[1]; sent < 40 * segment_bytes; iterate())
    for (int i = 0; i < 4; ++i, sent += segment_bytes)
      input(to_datagram({.seq = 1 + sent, .ack = 1, .text = std::string(segment_bytes, 'x')}, 1));
  join(2);
  upload(2, 4);
  EXPECT_GT(upload(1, 1500), credit * 3 / 4);
  upload(2, 6);
  EXPECT_LT(upload(1, 200), credit / 2);
}

constexpr std::uint32_t usual_ring_frames = 1024;
constexpr std::uint32_t usual_mss = 1448;

/// returns: the sum of all windows after the senders have sent equally for a while.
std::uint32_t all_windows(std::size_t senders, bool has_software_peer, bool has_quiet_clients,
                          std::uint32_t mss = usual_mss) {
  receive_credit credit(
      {.receive_ring_frames = usual_ring_frames, .has_software_peer = has_software_peer});
  std::vector<receive_credit::share> shares(senders);
  for (int round = 0; round < 2000; ++round)
    for (receive_credit::share& each : shares)
      if (each.on_read(8192)) credit.renew(each, {.mss = mss}, has_quiet_clients, {});
  std::uint32_t sum = 0;
  for (const receive_credit::share& each : shares) sum += each.window();
  return sum;
}

TEST(software_peer, gets_larger_windows_only_without_quiet_clients) {
  EXPECT_GT(all_windows(8, true, false), all_windows(8, false, false) * 7 / 4);
  EXPECT_EQ(all_windows(8, true, true), all_windows(8, false, true));
}

TEST(software_peer, cannot_overflow_the_ring_with_its_windows) {
  for (std::size_t senders = 1; senders <= 150; ++senders)
    EXPECT_LT(all_windows(senders, true, false), usual_ring_frames * usual_mss) << senders;
}

TEST(jumbo_frames, give_each_sender_of_a_crowd_two_segments) {
  constexpr std::uint32_t mss = 8948;
  constexpr std::uint32_t senders = 200;
  const std::uint32_t window = all_windows(senders, false, false, mss) / senders;
  EXPECT_EQ((window >> limits::window_shift << limits::window_shift) / mss, 2U);
}

TEST(headroom, grows_while_the_worker_has_time_and_decays_when_it_has_none) {
  constexpr duration round_trip = 1ms;
  constexpr std::uint32_t path_bytes = 500'000;
  receive_credit credit({.receive_ring_frames = usual_ring_frames});
  receive_credit::share own;
  instant now{1s};
  const auto window_after_many_round_trips = [&](bool has_time, bool has_quiet_clients) {
    for (int round = 0; round < 100; ++round) {
      now += round_trip;
      if (has_time) credit.on_input_drained(now);
      if (own.on_read(path_bytes))
        credit.renew(own, {usual_mss, round_trip}, has_quiet_clients, now);
    }
    return own.window();
  };
  const std::uint32_t saturated = window_after_many_round_trips(false, false);
  const auto expected = path_bytes + usual_ring_frames * usual_mss / 3;
  EXPECT_NEAR(saturated, expected, 10'000);
  EXPECT_NEAR(window_after_many_round_trips(true, false), saturated + 3 * path_bytes, 100'000);
  EXPECT_LT(window_after_many_round_trips(true, true), saturated + path_bytes);
  EXPECT_NEAR(window_after_many_round_trips(false, false), saturated, 10'000);
}

}  // namespace
}  // namespace wirebird::tcp
