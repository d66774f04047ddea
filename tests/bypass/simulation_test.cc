// Two hosts with the real port, IP and TCP on NICs in memory. The wire loses, reorders, repeats and
// damages frames; the NICs hold packets for long; connections close and are reset at any moment.
#include "dataplane/net/link.hh"
#include "dataplane/port/eal.hh"
#include "dataplane/tcp/stack.hh"
#include "tests/bypass/hardware.hh"
#include "tests/bypass/transfer.hh"
#include "tests/sim/work_clock.hh"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <string>
#include <tuple>

#include <gtest/gtest.h>

namespace wirebird::bypass {
namespace {

using nic_options = bench::memory_nic::options;

constexpr std::size_t host_arena_bytes = std::size_t{8} << 20;
constexpr std::size_t host_frames = 4096;

struct device {
  const char* name;
  nic_options options;
};

const auto devices = std::to_array<device>({
    {"zero_copy", {.limits = {.external_buffers = true}}},
    {"late_with_vlan_and_lro",
     {.limits = {.lro = true, .external_buffers = true}, .frees_late = true, .vlan = 5}},
    {"tight_limits",
     {.limits = {.tso_buffers_max = 6,
                 .segment_buffers_max = 4,
                 .buffer_bytes_max = 4000,
                 .tso_bytes_max = 12'000,
                 .external_buffers = true},
      .transmit_ring = 32}},
    {"copies_without_ipv6_offloads", {.limits = {.ipv6_checksums = false}, .vlan = 7}},
    {"checksums_only", {.limits = {.tso_mss_min = 2000}, .transmit_ring = 16}},
    {"silent_refusal", {.limits = {.tso_buffers_max = 64}, .silent_buffers_max = 3}},
    {"refusal_in_prepare", {.prepared_buffers_max = 3}},
    {"no_offloads", {.offloads = false, .transmit_ring = 16, .vlan = 9}},
});

nic_options options_of(nic_options options, std::uint8_t number) {
  options.mac = {{2, 0, 0, 0, 0, number}};
  options.frames = host_frames;
  return options;
}

struct host final : stream::acceptor {
  host(std::uint8_t number, const nic_options& device, bool is_ipv6, instant start)
      : address(parse_ip((is_ipv6 ? "fd00::" : "10.0.0.") + std::to_string(number)).value()),
        dice(number),
        timers(start),
        nic(number, options_of(device, number), memory),
        chip(nic, device),
        link({.address = {address, static_cast<std::uint8_t>(is_ipv6 ? 64 : 24)}, .gateway = {}},
             nic.queue(), timers, dice),
        stack({.connections_max = 64}, nic.queue().frames(), memory, link, timers, {1, number},
              dice, nic.queue().capabilities(), tasks) {}

  stream::handler* on_accepted(stream::connection& accepted, instant) override {
    if (end->link != nullptr || end->has_ended) return nullptr;
    end->link = &accepted;
    return &*end;
  }

  void iterate(instant now) {
    std::array<frame, burst_frames> burst;
    stack.on_burst(std::span(burst).first(nic.queue().receive(burst)), link, now);
    tasks.iterate(now);
    timers.advance(now);
    end->write_some(now);
    stack.flush(now);
    static_cast<void>(link.flush());
    chip.observe();
    overwrite_free_blocks();
  }

  /// The arena hands out the blocks first that came back last.
  void overwrite_free_blocks() {
    std::vector<slice> taken;
    for (std::uint32_t size = arena::block_bytes_min; size <= arena::block_bytes_max; size *= 2)
      if (buffer* const block = memory.take(size)) {
        std::memset(block->bytes, 0xee, size);
        taken.emplace_back(*block, block->bytes, size);
      }
  }

  [[nodiscard]] bool has_lent_blocks() const { return chip.reads_from(whole_arena); }

  ip_address address;
  random dice;
  arena memory{host_arena_bytes};
  byte_view whole_arena = memory.prefer_front(host_arena_bytes);
  timer_wheel timers;
  bench::memory_nic nic;
  hardware chip;
  std::optional<transfer> end;
  net::link link;
  sim::scheduler tasks;
  tcp::stack stack;
  instant paused_until{};  ///< its NIC sends nothing before then
};

class simulation : public ::testing::TestWithParam<std::tuple<device, bool>> {
 protected:
  enum class ending : std::uint8_t { close, abort, peer_aborts };

  static void SetUpTestSuite() {
    port::eal_options options;
    options.no_huge = true;
    options.ordinary_bytes = std::size_t{64} << 20;
    eal = port::eal::start(options).value_or(nullptr);
    ASSERT_NE(eal, nullptr);
  }
  static void TearDownTestSuite() { eal.reset(); }

  void carry(host& from, host& to) {
    if (now_ < from.paused_until) return;
    std::vector<octets> arriving;
    for (octets& one : from.chip.transmit(dice_.below(40))) {
      if (dice_.chance(1, 100)) continue;
      if (one.size() > 200 && dice_.chance(1, 200)) ++one.back();
      if (dice_.chance(1, 200)) arriving.push_back(one);
      arriving.push_back(std::move(one));
      if (dice_.chance(1, 50)) std::swap(arriving.back(), arriving[dice_.below(arriving.size())]);
    }
    to.chip.receive(arriving, dice_.chance(1, 2));
  }

  void turn() {
    const bool is_quiet = sender_.nic.pending() + receiver_.nic.pending() == 0;
    const bool is_paused = now_ < sender_.paused_until;
    now_ += std::chrono::microseconds(is_paused ? 10'000 : is_quiet ? 2000 : 100);
    sender_.iterate(now_);
    receiver_.iterate(now_);
    carry(sender_, receiver_);
    carry(receiver_, sender_);
  }

  template <typename Condition>
  void run_until(Condition holds) {
    for (int turns = 0; !holds() && !HasFailure(); ++turns) {
      ASSERT_LT(turns, 200'000) << "no progress";
      turn();
    }
  }

  /// Stops the sender's NIC at a moment when it holds payload, for longer than a timeout of TCP.
  void pause_with_payload_in_the_nic() {
    const bool lends = options_.limits.external_buffers;
    run_until([&] {
      return sender_.end->has_written_all() ||
             (lends ? sender_.has_lent_blocks() : sender_.nic.pending() > 0);
    });
    sender_.paused_until = now_ + std::chrono::milliseconds(600);
  }

  void converse(ending how, std::uint16_t port) {
    const std::size_t size = 400'000 + dice_.below(400'000);
    transfer& sending = sender_.end.emplace(sender_.memory, dice_, size);
    const transfer& receiving = receiver_.end.emplace(receiver_.memory, dice_, 20'000);
    ASSERT_TRUE(receiver_.stack.listen({receiver_.address, port}, receiver_));
    sending.link =
        sender_.stack.connect({sender_.address, 0}, {receiver_.address, port}, sending, now_);
    run_until([&] { return receiving.read > 20'000 && sending.read == 20'000; });
    pause_with_payload_in_the_nic();
    if (HasFailure()) return;
    if (how == ending::close) {
      run_until(
          [&] { return sending.has_written_all() && sending.link->output().size() < 30'000; });
      if (HasFailure()) return;
      sending.link->close(now_);
      run_until([&] { return receiving.has_end_of_stream; });
      EXPECT_EQ(receiving.read, size);
    } else {
      (how == ending::abort ? sending : receiving).link->abort(now_);
      run_until([&] { return sending.has_ended; });
      if (sender_.has_lent_blocks()) {
        ++ended_with_loans_;
        EXPECT_GT(sender_.memory.used_bytes(), 0U) << "lent blocks count as used";
      }
    }
    if (receiving.link != nullptr) receiving.link->close(now_);
    run_until([&] { return sending.has_ended && receiving.has_ended; });
  }

  static inline std::unique_ptr<port::eal> eal;
  const nic_options options_ = std::get<device>(GetParam()).options;
  const bool is_ipv6_ = std::get<bool>(GetParam());
  random dice_{static_cast<std::uint64_t>(GTEST_FLAG_GET(random_seed))};
  instant now_ = instant{} + std::chrono::hours(1);
  host sender_{1, options_, is_ipv6_, now_};
  host receiver_{2, options_, is_ipv6_, now_};
  unsigned ended_with_loans_ = 0;
};

TEST_P(simulation, delivers_every_byte_and_returns_every_block) {
  std::uint16_t port = 4000;
  for (int round = 0; round < 3 && !HasFailure(); ++round)
    for (const ending how : {ending::close, ending::abort, ending::peer_aborts})
      if (!HasFailure()) converse(how, ++port);
  // An idle queue reclaims its blocks without sending anything.
  run_until([&] { return sender_.memory.used_bytes() + receiver_.memory.used_bytes() == 0; });

  const port::offload_limits& limits = options_.limits;
  const port::counters& sent = sender_.nic.queue().counts();
  const port::counters& received = receiver_.nic.queue().counts();
  const bool refuses = std::min(options_.silent_buffers_max, options_.prepared_buffers_max) < 10;
  const bool has_tso =
      options_.offloads && limits.tso_mss_min < 1400 && (!is_ipv6_ || limits.ipv6_checksums);
  EXPECT_EQ(sent.sent_large.value() > 0, has_tso);
  EXPECT_TRUE(sent.sent_segmented.value() > 0 || (has_tso && !refuses));
  EXPECT_TRUE(sent.send_refused.value() > 0 || !refuses);
  EXPECT_EQ(sent.sent_zero_copy_bytes.value() > 0, limits.external_buffers);
  EXPECT_EQ(ended_with_loans_ > 0, limits.external_buffers);
  EXPECT_EQ(received.received_large.value() > 0, limits.lro);
  EXPECT_TRUE(received.received_coalesced.value() > 0 || limits.lro);
  EXPECT_EQ(received.received_too_long.value() + received.received_other_vlan.value(), 0U);
  EXPECT_GT(sender_.stack.counts().retransmitted.value(), 0U);
  EXPECT_GT(receiver_.stack.counts().checksum_wrong.value(), 0U);
}

INSTANTIATE_TEST_SUITE_P(on, simulation,
                         ::testing::Combine(::testing::ValuesIn(devices), ::testing::Bool()),
                         [](const auto& test) {
                           return std::get<device>(test.param).name +
                                  std::string(std::get<bool>(test.param) ? "_ipv6" : "_ipv4");
                         });

}  // namespace
}  // namespace wirebird::bypass
