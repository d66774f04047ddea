#include "tests/mqtt/unit/sessions.hh"

namespace wirebird::mqtt::test {
namespace {

TEST_F(sessions, skipped_jobs_that_other_members_take_over_leave_the_window) {
  worker.settings->max_ack_pending = 64;
  const device client = connect(false);
  client.subscribe(1, "$share/g/t");
  for (std::uint16_t id = 1; id <= 40; ++id) {
    deliver(id, "job");
    ASSERT_EQ(client.send(), publish({1}, id, "job"));
    if (id % 2 == 0) client.send(ack_packet(packet_type::puback, id), 20s);
  }
}

/// A member of a group that has more jobs than it may hold.
struct busy_group : sessions {
  busy_group() {
    client.subscribe(1, "$share/g/t");
    for (unsigned sequence = 1; sequence <= 1500; ++sequence) deliver(sequence, "job");
  }

  /// returns: how many jobs the client holds after it has acknowledged so many at once, and waited.
  std::size_t held_after(std::size_t count, duration wait = 100ms) {
    std::string packets;
    for (; count > 0; --count) packets += ack_packet(packet_type::puback, ++acknowledged);
    received += client.send(packets, wait).size() / publish({1}, 1, "job").size();
    return received - acknowledged;
  }

  const device client = connect(false);
  std::size_t received = 0;
  std::uint16_t acknowledged = 0;
};

TEST_F(busy_group, a_member_that_works_steadily_leaves_the_backlog_to_later_ones) {
  EXPECT_EQ(held_after(0, 5s), 64U);
  for (int i = 0; i < 64; ++i) ASSERT_EQ(held_after(1, 50ms), 64U);
  // A larger window shows that the member does not run its jobs in parallel.
  for (int i = 0; i < 500; ++i) ASSERT_LE(held_after(1, 50ms), 128U);
}

TEST_F(busy_group, a_member_that_runs_long_jobs_in_parallel_gets_as_many_as_it_can_run) {
  constexpr std::size_t threads = 200;
  std::vector<int> ends_at;  // of the running jobs, in steps of 100 ms
  std::size_t held = held_after(0);
  unsigned started = 0;
  for (int step = 0; step < 420; ++step) {
    while (ends_at.size() < std::min(held, threads))
      ends_at.push_back(step + 10 + static_cast<int>(++started * 61 % 80));
    held = held_after(std::erase(ends_at, step));
  }
  EXPECT_GE(held, threads);
  EXPECT_LE(held, 2 * threads);
}

TEST_F(busy_group, the_window_follows_the_batches_of_a_member) {
  EXPECT_EQ(held_after(0), 64U);
  EXPECT_EQ(held_after(64, 2s), 256U);
  EXPECT_EQ(held_after(256, 2s), 512U);
  for (int i = 0; i < 50; ++i) held_after(10, 500ms);
  EXPECT_LE(held_after(10), 128U) << "the member has become slow";
}

TEST_F(busy_group, a_member_that_awaits_a_larger_batch_gets_it_when_a_job_is_repeated) {
  EXPECT_EQ(held_after(0), 64U);
  deliver(1, "job", 2);
  EXPECT_EQ(held_after(0), 512U + 1);
}

TEST_F(busy_group, the_window_of_a_member_grows_as_the_others_leave) {
  std::vector<std::string>& others = worker.announced["members"];
  for (int i = 0; i < 40; ++i) others.push_back("store." + std::to_string(i) + ".0");
  held_after(0);
  held_after(64);
  held_after(64);
  for (const auto& [count, window] : {std::pair(40U, 64U), {6U, 128U}, {1U, 341U}, {0U, 512U}}) {
    others.resize(count);
    EXPECT_EQ(held_after(0), window);
  }
}

TEST_F(busy_group, beside_a_hung_member_the_window_is_half_of_the_rest) {
  worker.announced["members"] = {"store.1.512"};
  EXPECT_EQ(held_after(0), 64U);
  EXPECT_EQ(held_after(64), 256U);
  EXPECT_EQ(held_after(256), 256U);
}

TEST_F(sessions, passes_between_members_do_not_use_up_ack_wait) {
  /// Returns each job to its sender, with or without its age.
  struct busy_member final : broker::local_client::listener {
    void on_message(std::uint64_t, const internal_message& job) override {
      const envelope passed = *read_envelope(job.subject);
      const std::string_view tag =
          keeps_age ? passed.tag : passed.tag.substr(0, passed.tag.find('-'));
      const kept_message kept({passed.subject, job.payload, job.headers, passed.reply});
      store->worker.after(delay, [this, kept, text = std::string(tag)] {
        store->post({store->id(), stored_envelope, text}, kept.view());
      });
      ++passes;
    }
    mqtt_store* store = nullptr;
    bool keeps_age = true;
    duration delay{};
    int passes = 0;
  } other;
  worker.settings->max_ack_pending = 2;
  const device client = connect(false);
  client.subscribe(1, "$share/g/t");
  other.store = &service.store_of(0);
  const auto connection = worker.make_client(other);
  connection->subscribe("$MQTT.JSA.other.>", 1, {});
  const std::uint64_t listener = worker.sid_of(worker.jetstream.consumers.begin()->second);
  worker.announced["idle"] = {"other." + std::to_string(listener)};
  deliver(1, "fills the window");
  deliver(2, "passed");
  worker.run(10s);
  const std::ptrdiff_t extensions = extensions_of(2);
  EXPECT_GE(extensions, 10);
  EXPECT_LT(extensions, other.passes / 4);
  other.keeps_age = false;
  worker.run(2s);
  EXPECT_GT(extensions_of(2), extensions);
  other.keeps_age = true;
  other.delay = 5s;
  worker.jetstream.acknowledgements.clear();
  worker.run(26s);
  EXPECT_GE(extensions_of(2), 5) << "the time on the way counts too";
}

}  // namespace
}  // namespace wirebird::mqtt::test
