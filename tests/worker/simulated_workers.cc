#include "tests/worker/simulated_workers.hh"

#include "dataplane/worker/poll_loop.hh"

namespace wirebird::worker {

namespace {

constexpr ip_address server_ipv4(std::uint8_t host) {
  return ip_address::from_v4(0x0a000000U + host);
}
constexpr ip_address server_ipv6(std::uint8_t host) {
  return {{0xfd, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, host}};
}
constexpr std::uint16_t server_port = 4222;

/// A random key, which spreads the connections of each machine over the workers.
steering::toeplitz::key key_of(std::uint64_t seed) {
  random dice(seed);
  steering::toeplitz::key made;
  for (std::uint8_t& each : made) each = static_cast<std::uint8_t>(dice.below(256));
  return made;
}

}  // namespace

endpoint simulated_workers::address_for(const ip_address& client) {
  return {client.is_v4() ? server_ipv4(1) : server_ipv6(1), server_port};
}

simulated_workers::simulated_workers(const options& how, const sim::clock& clock, sim::lan& hub)
    : address_(server_ipv4(how.host)),
      rules_(how.rules),
      work_(std::chrono::microseconds(1 + 30 * (how.seed % 4))),
      between_(how.count, how.lane_bytes),
      director_(key_of(how.seed), {address_, server_ipv6(how.host)}, how.count),
      frames_between_(how.count, 1) {
  const mac_address server_mac{{2, 0, 0, 0, 0, how.host}};
  for (unsigned number = 0; number < how.count; ++number) {
    plain_frame_pool& pool = *pools_.emplace_back(std::make_unique<plain_frame_pool>(how.frames));
    packet_queue* queue = nullptr;
    if (number == 0)
      queue = &hub.attach(pool, server_mac);
    else
      queue = without_queue_.emplace_back(std::make_unique<testing::memory_queue>(pool, server_mac))
                  .get();
    worker_options own{std::size_t{64} << 20, {how.seed, number}, how.seed * 10 + number,
                       clock.now(),           &between_,          number};
    own.clock = &work_;
    worker& made = *workers_.emplace_back(
        std::make_unique<worker>(own, rules_, identity_, ids_, events_of_log_));
    views_.push_back(std::make_unique<steering::steered_queue>(
        number, *queue, made.memory, frames_between_, between_, director_));
    auto& path =
        made.port.emplace(net::link_options{.address = {address_, 24},
                                            .gateway = {},
                                            .more_addresses = {{server_ipv6(how.host), 24}}},
                          tcp::options{}, *views_.back(), made.memory, made.port_timers,
                          made.choices, made.secret, made.tasks);
    EXPECT_TRUE(path.tcp.listen({{}, server_port}, made.listeners.of(listener_kind::client)));
  }
}

bool simulated_workers::iterate(std::size_t at, instant now) {
  const bool busy = wirebird::worker::iterate(*workers_[at], now);
  return workers_[at]->broker.has_news() || busy;
}

void simulated_workers::shut_down(instant now) {
  for (const auto& each : workers_) {
    each->port->tcp.stop_listening();
    each->broker.shutdown(now);
  }
}

void simulated_workers::end() {
  for (const auto& each : workers_) {
    EXPECT_EQ(each->broker.sessions(), 0U);
    EXPECT_TRUE(each->broker.is_settled());
    each->port.reset();
  }
  for (int round = 0; round < 2; ++round)
    for (const auto& each : views_) static_cast<void>(each->give_back());
  for (std::size_t i = 0; i < workers_.size(); ++i) {
    EXPECT_TRUE(views_[i]->give_back());
    EXPECT_EQ(pools_[i]->in_use(), 0U);
    EXPECT_EQ(workers_[i]->memory.blocks_in_use(), 0U);
    EXPECT_EQ(workers_[i]->timers.armed(), 0U);
  }
}

}  // namespace wirebird::worker
