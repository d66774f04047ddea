#include "dataplane/tcp/limits.hh"
#include "tests/tcp/dialogue.hh"

#include <algorithm>
#include <utility>

namespace wirebird::tcp {

using stream::end_reason;
using kind = path_error::kind;

// RFC 1191.

class path_mtu : public dialogue {
 protected:
  path_mtu() { start({}); }
  static std::string text(std::size_t size) { return std::string(size, 'x'); }
};

TEST_F(path_mtu, what_was_too_big_goes_again_in_smaller_segments) {
  establish({.mss = 1460});
  write(text(2920));
  expect({.seq = 1, .ack = 1, .text = text(1460)});
  expect({.flags = "AP", .seq = 1461, .ack = 1, .text = text(1460)});
  report(kind::too_big, 1, 1280);
  expect({.seq = 1, .ack = 1, .text = text(1240)});
  expect({.seq = 1241, .ack = 1, .text = text(1240)});
  expect({.flags = "AP", .seq = 2481, .ack = 1, .text = text(440)});
  EXPECT_EQ(stack_->counts().path_mtu_lowered.value(), 1U);
  // The second of the first two comes back as well: nothing changes.
  report(kind::too_big, 1461, 1280);
  expect_silence();
  send({.seq = 1, .ack = 2921});
  write(text(1300));
  expect({.seq = 2921, .ack = 1, .text = text(1240)}, "and so it stays");
}

TEST_F(path_mtu, is_known_to_later_connections_of_the_same_host_until_it_ages) {
  establish({.mss = 1460});
  write(text(1460));
  report(kind::too_big, 1, 1280);
  send({.seq = 1, .ack = 1461});
  const auto next_segment_bytes = [&] {
    said.clear();
    ++peer_.port;
    establish({.mss = 1460});
    return user.below->facts().segment_bytes;
  };
  EXPECT_EQ(next_segment_bytes(), 1240U);
  const ip_address known = std::exchange(peer_.address, ip_address::from_v4(0x0a000003));
  EXPECT_EQ(next_segment_bytes(), 1460U);
  peer_.address = known;
  skip_for(limits::path_mtu_ages);
  EXPECT_EQ(next_segment_bytes(), 1460U);
}

TEST_F(path_mtu, timestamps_are_counted) {
  establish({.mss = 1460, .ts = 100});
  write(text(1448));
  expect({.flags = "AP", .seq = 1, .ack = 1, .text = text(1448)});
  report(kind::too_big, 1, 1280);
  expect({.seq = 1, .ack = 1, .text = text(1228)});
  said.clear();
}

TEST_F(path_mtu, never_falls_below_its_floor) {
  establish({.mss = 1460});
  write(text(1460));
  said.clear();
  report(kind::too_big, 1, 68);
  expect({.seq = 1, .ack = 1, .text = text(limits::path_mtu_floor - 40)});
  said.clear();
  report(kind::too_big, 1, 68);
  expect_silence();
}

TEST_F(path_mtu, routers_that_name_no_mtu_make_it_fall_in_steps) {
  establish({.mss = 1460});
  write(text(1460));
  said.clear();
  report(kind::too_big, 1);
  expect({.seq = 1, .ack = 1, .text = text(1452)});
  said.clear();
  report(kind::too_big, 1);
  expect({.seq = 1, .ack = 1, .text = text(1240)});
  said.clear();
}

TEST_F(path_mtu, is_tried_again_after_ten_minutes) {
  establish({.mss = 1460});
  write(text(1460));
  report(kind::too_big, 1, 1280);
  send({.seq = 1, .ack = 1461});
  said.clear();
  skip_for(limits::path_mtu_ages);
  write(text(1460));
  expect({.flags = "AP", .seq = 1461, .ack = 1, .text = text(1460)});
}

/// A path without a word from its routers; the peer acknowledges what arrives.
class silent_path : public path_mtu {
 protected:
  /// Lets `length` pass; what is larger than `carries` bytes of text is lost.
  void run(duration length, std::size_t carries) {
    const instant end = clock_.now() + length;
    while (clock_.now() < end) {
      for (iterate(); !said.empty();) {
        const spoken heard = said.front();
        said.pop_front();
        if (heard.text.empty() || heard.text.size() > carries) continue;
        largest = std::max(largest, heard.text.size());
        if (heard.seq <= arrived) arrived = std::max(arrived, heard.seq + size_of(heard));
        send({.seq = 1, .ack = arrived});
      }
      clock_.advance_to(std::min(end, std::max(next_deadline(), clock_.now() + 1ms)));
    }
  }
  static std::uint32_t size_of(const spoken& what) {
    return static_cast<std::uint32_t>(what.text.size());
  }
  std::uint32_t arrived = 1;
  std::size_t largest = 0;
};

TEST_F(silent_path, that_swallows_large_packets_is_found_and_served_with_smaller_ones) {
  const std::pair<std::uint32_t, std::uint32_t> cases[] = {
      {1400, 1280}, {1280, 1280}, {1200, 1006}, {1006, 1006}, {576, 552}};
  for (const auto& [router, used] : cases) {
    start({});
    arrived = 1;
    largest = 0;
    establish({.mss = 1460});
    write(text(20000));
    run(10s, router - 40);
    EXPECT_EQ(arrived, 20001U) << router;
    EXPECT_EQ(largest, used - 40);
    EXPECT_EQ(stack_->counts().path_mtu_black_holes.value(), 1U);
    const std::uint64_t timeouts = stack_->counts().timeouts.value();
    write(text(20000));
    run(1s, router - 40);
    EXPECT_EQ(arrived, 40001U) << "at once: " << router;
    EXPECT_EQ(stack_->counts().timeouts.value(), timeouts);
  }
}

TEST_F(silent_path, that_was_down_for_a_while_is_no_black_hole) {
  for (const auto dark : {250ms, 300ms, 700ms, 1500ms, 3000ms, 10000ms}) {
    start({});
    arrived = 1;
    establish({.mss = 1460});
    write(text(20000));
    run(dark, 0);
    run(20s, 1460);
    EXPECT_EQ(arrived, 20001U);
    EXPECT_EQ(stack_->counts().path_mtu_black_holes.value(), 0U) << dark / 1ms << " ms";
    largest = 0;
    write(text(2920));
    run(100ms, 1460);
    EXPECT_EQ(largest, 1460U);
  }
}

TEST_F(silent_path, whose_acknowledgements_are_late_is_no_black_hole) {
  establish({.mss = 1460});
  write(text(14600));
  skip_for(700ms);
  for (std::uint32_t ack = 1461; ack <= 14601; ack += 1460) {
    send({.seq = 1, .ack = ack});
    skip_for(100ms);
  }
  write(text(1460));
  expect({.flags = "AP", .seq = 14601, .ack = 1, .text = text(1460)});
  EXPECT_EQ(stack_->counts().path_mtu_black_holes.value(), 0U);
}

TEST_F(silent_path, an_error_that_comes_late_counts_while_smaller_packets_are_tried) {
  establish({.mss = 1460});
  write(text(1460));
  run(650ms, 0);
  report(kind::too_big, 1, 1400);
  expect({.seq = 1, .ack = 1, .text = text(1360)});
  said.clear();
}

TEST_F(path_mtu, small_segments_that_time_out_say_nothing_about_size) {
  establish({.mss = 1460});
  write(text(1000));
  skip_for(2s);
  EXPECT_GE(stack_->counts().timeouts.value(), 3U);
  EXPECT_EQ(stack_->counts().path_mtu_black_holes.value(), 0U);
}

// RFC 5927.

TEST_F(path_mtu, errors_about_what_is_not_in_flight_are_ignored) {
  establish({.mss = 1460});
  write(text(1460));
  said.clear();
  for (const std::uint32_t seq : {0U, 1461U, 100000U, 0x80000000U}) {
    report(kind::too_big, seq, 1280);
    expect_silence();
  }
  EXPECT_EQ(stack_->counts().path_errors_ignored.value(), 4U);
  send({.seq = 1, .ack = 1461});
  report(kind::too_big, 1, 1280);
  expect_silence();
  EXPECT_EQ(stack_->counts().path_mtu_lowered.value(), 0U);
}

TEST_F(path_mtu, errors_about_other_connections_are_ignored) {
  report(kind::too_big, 1, 1280);
  send({.flags = "S"});
  report(kind::refused, 0);
  EXPECT_EQ(stack_->half_open_connections(), 1U);
  EXPECT_EQ(stack_->counts().path_errors_ignored.value(), 2U);
}

TEST_F(path_mtu, no_error_ends_an_established_connection) {
  establish({.mss = 1460});
  write(text(100));
  said.clear();
  report(kind::refused, 1);
  report(kind::unreachable, 1);
  iterate();
  EXPECT_FALSE(user.ended);
  EXPECT_EQ(stack_->counts().path_errors_soft.value(), 2U);
  send({.seq = 1, .ack = 101});
  EXPECT_EQ(user.progress, 1U);
}

TEST_F(path_mtu, a_hard_error_ends_an_active_open) {
  open_connection = stack_->connect(here_, peer_, user, clock_.now());
  user.below = open_connection;
  iterate();
  report(kind::refused, 5);
  EXPECT_FALSE(user.ended) << "not about our SYN";
  report(kind::unreachable, 0);
  EXPECT_FALSE(user.ended) << "a soft one";
  report(kind::refused, 0);
  EXPECT_EQ(user.ended, end_reason::unreachable);
  EXPECT_EQ(stack_->connections(), 0U);
  EXPECT_EQ(stack_->counts().ended_unreachable.value(), 1U);
  said.clear();
}

}  // namespace wirebird::tcp
