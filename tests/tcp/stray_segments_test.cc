#include "tests/tcp/dialogue.hh"

#include <cstdint>

namespace wirebird::tcp {

class stray_segments : public dialogue {
 protected:
  /// Segments of connections that another node had. returns: the number of resets.
  std::uint64_t flood(unsigned count, duration pause) {
    const std::uint64_t before = stack_->counts().resets_out.value();
    for (unsigned i = 0; i < count; ++i) {
      input(to_datagram({.seq = 10, .ack = 77}, static_cast<std::uint16_t>(1 + i % 40'000)));
      clock_.advance(pause);
      said.clear();
      raw_said.clear();
    }
    return stack_->counts().resets_out.value() - before;
  }
};

TEST_F(stray_segments, all_clients_of_a_failed_node_get_their_resets_at_once) {
  start({.send_cost = 10us});  // as on a TAP device
  EXPECT_EQ(flood(15'000, {}), 15'000U);
}

TEST_F(stray_segments, a_lasting_flood_gets_a_quarter_of_the_worker) {
  start({.send_cost = 1ms});
  EXPECT_EQ(flood(1000, {}), 501U);
  EXPECT_EQ(stack_->counts().resets_rate_limited.value(), 499U);
  EXPECT_EQ(flood(4001, 1ms), 1000U);
  establish();
  EXPECT_EQ(accepts, 1U);
}

}  // namespace wirebird::tcp
