// What back_pressure drops for a storage engine that has stalled.
#include "dataplane/broker/connection/back_pressure/back_pressure.hh"
#include "tests/broker/world.hh"

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

struct stalled_engine_link final : subscriber {
  stalled_engine_link(output_context& shared, wire& over)
      : subscriber(shared, over, subscriber_kind::route, 1, {}) {
    terms_.link = link_class::inner;
    over.stalled = true;
  }
  [[nodiscard]] client_identity identity() const noexcept override { return {}; }
  void retire(subscription&) override {}
  void on_closing(close_reason, instant) override {}
  void on_bytes(slice_queue&, instant) override {}
  void on_end_of_stream(instant) override {}
  void on_ended(stream::end_reason, instant) override {}
};

class engine_backlog : public testing::Test, private remote_publishers {
 protected:
  engine_backlog() {
    flow.elsewhere = this;
    flow.marks.lag = 160'000;
    fill();
  }
  void fill() {
    for (int i = 0; i < 20; ++i)
      EXPECT_TRUE(link.output().append_copy(as_bytes(std::string(50'000, 'x'))));
    link.flush(around.now);
  }
  bool drops(const offered_publishes& next) {
    return link.overflow().drops(next, {.does_not_wait = true}, around.now + 1min);
  }
  void stop_publisher(const publisher_address&, const laggard&, instant) override {}
  void release_publishers(std::uint64_t, std::uint64_t) override {}
  void show_pace(const publisher_address&, std::uint64_t, std::uint64_t, instant) override {}
  [[nodiscard]] std::size_t under_way_max() const noexcept override { return 0; }

  world around;
  const options& rules = around.options_.rules;
  counters counts;
  local_accounts tenants{rules.account_table, rules.limits};
  heap_rules heap{rules};
  output_context flow{{rules, rules.limits, around.memory, around.timers, around.tasks,
                       around.events, counts, tenants, heap},
                      0};
  wire line{around.memory, around.input_memory};
  stalled_engine_link link{flow, line};
};

TEST_F(engine_backlog, replication_and_the_api_are_never_dropped) {
  for (const char* const subject : {"$NRG.AE.x", "$JSC.SYNC.x", "$JS.API.INFO", "$JS.ACK.S.C.1"})
    EXPECT_FALSE(drops({subject, "", 1, 1'000'000})) << subject;
  EXPECT_FALSE(drops({"to.a.source", "$JS.ACK.S.C.1", 1, 1'000'000}));
  EXPECT_TRUE(drops({"orders", "inbox", 1, 1'000'000}));
}

TEST_F(engine_backlog, many_subjects_share_a_reserve_that_progress_renews) {
  std::size_t kept = 0;
  for (int i = 0; i < 10'000; ++i)
    if (!drops({std::to_string(i), "", 1, 1000})) kept += 1000;
  EXPECT_GT(kept, flow.marks.lag / 2);
  EXPECT_LE(kept, flow.marks.lag);

  fill();
  line.read(999'999);
  EXPECT_TRUE(drops({"quiet", "", 1, 2000}));
  line.read(1);
  EXPECT_FALSE(drops({"quiet", "", 1, 2000}));
}

}  // namespace
}  // namespace wirebird::broker
