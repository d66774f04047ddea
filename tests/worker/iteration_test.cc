#include "dataplane/base/plain_frame_pool.hh"
#include "dataplane/worker/limits.hh"
#include "dataplane/worker/poll_loop.hh"
#include "tests/sim/packets.hh"
#include "tests/worker/loopback.hh"

#include <algorithm>
#include <cstddef>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::worker {
namespace {

/// A port with so many waiting frames, all of one size and for another host.
class full_ring final : public lone_queue {
 public:
  full_ring(std::size_t frames, std::uint32_t frame_bytes)
      : waiting(frames), frame_bytes_(frame_bytes) {}

  std::size_t receive(std::span<frame> into) noexcept override {
    const std::size_t count = std::min(into.size(), waiting);
    for (frame& next : into.first(count)) {
      next = pool_.take();
      std::ranges::fill(next.append(frame_bytes_), std::uint8_t{0});
    }
    waiting -= count;
    return count;
  }
  std::size_t send(std::span<frame>) noexcept override { return 0; }
  frame_pool& frames() noexcept override { return pool_; }
  mac_address mac() const noexcept override { return {{2, 0, 0, 0, 0, 1}}; }
  const port_capabilities& capabilities() const noexcept override { return capabilities_; }
  void wait(duration) noexcept override {}

  std::size_t waiting;

 private:
  std::uint32_t frame_bytes_;
  plain_frame_pool pool_{receive_frames_max + 64};
  port_capabilities capabilities_;
};

/// How many of them one iteration takes.
std::size_t taken(std::size_t waiting, std::uint32_t frame_bytes) {
  const broker::options rules;
  const protocol::server_info identity;
  counting_ids ids;
  silent_events events;
  full_ring queue(waiting, frame_bytes);
  const instant now(std::chrono::hours(1));
  worker self({std::size_t{64} << 20, {1, 2}, 3, now}, rules, identity, ids, events);
  self.port.emplace(net::link_options{.address = {testing::ip("10.0.0.1"), 24}, .gateway = {}},
                    tcp::options{}, queue, self.memory, self.port_timers, self.choices, self.secret,
                    self.tasks);
  static_cast<void>(iterate(self, now));
  return waiting - queue.waiting;
}

TEST(receiving, goes_on_while_bursts_are_whole) {
  EXPECT_EQ(taken(burst_frames - 1, 60), burst_frames - 1);
  EXPECT_EQ(taken(3 * burst_frames + 5, 60), 3 * burst_frames + 5);
}

TEST(receiving, ends_at_so_many_small_frames_and_reads_as_many_ahead) {
  EXPECT_EQ(taken(10 * receive_frames_max, 60), 2 * receive_frames_max);
}

TEST(receiving, ends_with_the_burst_in_which_so_many_bytes_were_reached) {
  constexpr std::uint32_t large = 1514;
  constexpr std::size_t bursts = receive_bytes_max / (burst_frames * large) + 1;
  EXPECT_EQ(taken(10 * receive_frames_max, large), bursts * burst_frames);
}

TEST(a_port_without_a_link, leaves_its_worker_idle_while_frames_wait_for_it) {
  const broker::options rules;
  const protocol::server_info identity;
  counting_ids ids;
  silent_events events;
  full_ring queue(0, 60);
  const instant now(std::chrono::hours(1));
  worker self({std::size_t{64} << 20, {1, 2}, 3, now}, rules, identity, ids, events);
  self.port.emplace(net::link_options{.address = {testing::ip("10.0.0.1"), 24}, .gateway = {}},
                    tcp::options{}, queue, self.memory, self.port_timers, self.choices, self.secret,
                    self.tasks);
  self.port->link.announce(now);
  EXPECT_FALSE(iterate(self, now));
  EXPECT_TRUE(self.port->link.has_queued());
}

struct counted_timer final : timer {
  void on_timer(instant) override { ++fired; }
  std::size_t fired = 0;
};

TEST(timers, that_are_due_at_once_fire_over_several_iterations) {
  const broker::options rules;
  const protocol::server_info identity;
  counting_ids ids;
  silent_events events;
  const instant now(std::chrono::hours(1));
  worker self({std::size_t{64} << 20, {1, 2}, 3, now}, rules, identity, ids, events);
  std::vector<counted_timer> many(2 * stream::policy::timers_max + 1);
  for (counted_timer& each : many) self.timers.arm(each, now);
  for (const std::size_t expected : {stream::policy::timers_max, 2 * stream::policy::timers_max,
                                     2 * stream::policy::timers_max + 1}) {
    static_cast<void>(iterate(self, now));
    EXPECT_EQ(std::ranges::count(many, 1U, &counted_timer::fired),
              static_cast<std::ptrdiff_t>(expected));
  }
}

// Timers that are due for thousands of clients at once must not delay an ACK.
TEST(timers, of_the_port_do_not_wait_behind_the_others) {
  const broker::options rules;
  const protocol::server_info identity;
  counting_ids ids;
  silent_events events;
  full_ring queue(0, 60);
  const instant now(std::chrono::hours(1));
  worker self({std::size_t{64} << 20, {1, 2}, 3, now}, rules, identity, ids, events);
  self.port.emplace(net::link_options{.address = {testing::ip("10.0.0.1"), 24}, .gateway = {}},
                    tcp::options{}, queue, self.memory, self.port_timers, self.choices, self.secret,
                    self.tasks);
  std::vector<counted_timer> others(10000);
  std::vector<counted_timer> acks(port_timers_max + 1);
  for (counted_timer& each : others) self.timers.arm(each, now);
  for (counted_timer& each : acks) self.port_timers.arm(each, now);
  EXPECT_LE(next_deadline(self), now);
  for (const std::size_t expected : {port_timers_max, port_timers_max + 1}) {
    static_cast<void>(iterate(self, now));
    EXPECT_EQ(std::ranges::count(acks, 1U, &counted_timer::fired),
              static_cast<std::ptrdiff_t>(expected));
  }
}

}  // namespace
}  // namespace wirebird::worker
