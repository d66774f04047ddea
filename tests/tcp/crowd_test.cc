#include "dataplane/base/heap.hh"
#include "dataplane/base/plain_frame_pool.hh"
#include "dataplane/tcp/stack.hh"
#include "tests/sim/clock.hh"
#include "tests/sim/work_clock.hh"

#include <cstdlib>
#include <memory>

#include <gtest/gtest.h>

namespace wirebird::tcp {

using namespace std::chrono_literals;

/// A stack and peers without number, of which nothing is remembered but the last answer.
class crowd : public ::testing::Test,
              protected datagram_sink,
              protected stream::acceptor,
              protected stream::handler {
 protected:
  static constexpr std::uint16_t listening_port = 4222;

  crowd() {
    datagram_sink& sink = *this;
    port_capabilities card;
    card.fills_checksums = true;
    under_test = std::make_unique<stack>(options{}, frames_, memory_, sink, wheel_,
                                         siphash_key{1, 2}, dice_, card, tasks);
    EXPECT_TRUE(under_test->listen({ip_address{}, listening_port}, *this));
  }

  void say(const endpoint& from, std::uint8_t flags, sequence seq, sequence ack) {
    segment what;
    what.source_port = from.port;
    what.destination_port = listening_port;
    what.flags = flags;
    what.seq = seq;
    what.ack = ack;
    what.window = 65535;
    if (what.has(flag::syn)) what.mss = 1460;
    frame packet = frames_.take();
    emit(what, packet.append(emitted_bytes(what)));
    packet.marks().checksums_verified = true;
    under_test->on_datagram({from.address, here_, ip_protocol::tcp, std::move(packet)},
                            clock_.now());
  }
  /// returns: the number of the peer's first byte.
  sequence connect(const endpoint& from) {
    const sequence isn{static_cast<std::uint32_t>(dice_.next())};
    say(from, flag::syn, isn, {});
    say(from, flag::ack, isn + 1, answer_.seq + 1);
    iterate();
    return isn + 1;
  }
  void iterate() {
    tasks.iterate(clock_.now());
    wheel_.advance(clock_.now());
    tasks.run([] {});
    under_test->flush(clock_.now());
  }

  sim::scheduler tasks;
  std::unique_ptr<stack> under_test;
  std::uint64_t accepted = 0;
  random dice_{1};
  sim::clock clock_;

 private:
  void output(datagram&& packet, instant) override { answer_ = *parse(packet.payload.bytes()); }
  [[nodiscard]] std::size_t room() const noexcept override { return 1024; }
  [[nodiscard]] std::uint32_t mtu() const noexcept override { return 1500; }
  stream::handler* on_accepted(stream::connection&, instant) override {
    ++accepted;
    return this;
  }
  void on_bytes(slice_queue& unread, instant) override { unread.consume(unread.size()); }
  void on_end_of_stream(instant) override {}
  void on_progress(instant) override {}
  void on_ended(stream::end_reason, instant) override {}

  ip_address here_ = ip_address::from_v4(0x0a000001);
  plain_frame_pool frames_{64};
  arena memory_{std::size_t{16} << 20};
  timer_wheel wheel_{clock_.now()};
  segment answer_;
};

// WIREBIRD_SOAK plays a million of them.
TEST_F(crowd, forged_syns_neither_stop_new_connections_nor_take_memory) {
  const unsigned count = std::getenv("WIREBIRD_SOAK") != nullptr ? 1'000'000 : 30'000;
  const auto flood = [&](unsigned syns) {
    for (unsigned i = 0; i < syns; ++i) {
      const auto address = static_cast<std::uint32_t>(dice_.next());
      say({ip_address::from_v4(address), static_cast<std::uint16_t>(dice_.below(65536))}, flag::syn,
          {static_cast<std::uint32_t>(dice_.next())}, {});
      clock_.advance(5us);
      if (i % 1000 != 0) continue;
      const endpoint client{ip_address::from_v4(0x0b000001), static_cast<std::uint16_t>(i / 1000)};
      const std::uint64_t before = accepted;
      const sequence next = connect(client);
      ASSERT_EQ(accepted, before + 1) << "after " << i;
      say(client, flag::rst, next, {});
      iterate();
    }
  };
  flood(10'000);
  const std::size_t before = heap_bytes();
  flood(count);
  EXPECT_LE(heap_bytes(), before + 2 * heap_step_bytes);
  EXPECT_GT(under_test->counts().syn_cookies_sent.value(), 0U);
}

TEST_F(crowd, an_idle_connection_takes_at_most_two_kibibytes) {
  constexpr std::size_t count = 2000;
  connect({ip_address::from_v4(0x0b000001), 1});
  const std::size_t before = heap_bytes();
  for (std::size_t i = 0; i < count; ++i)
    connect({ip_address::from_v4(0x0b000002), static_cast<std::uint16_t>(1 + i)});
  EXPECT_EQ(accepted, count + 1);
  EXPECT_LE(heap_bytes() - before, count * 2048);
}

}  // namespace wirebird::tcp
