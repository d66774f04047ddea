#include "tests/mqtt/unit/fake_broker.hh"

namespace wirebird::mqtt::test {
namespace {

struct storage : testing::Test {
  void append(const std::string& topic) {
    store.append({message_stream.subject(topic), "x"},
                 [this](const api_response& response) { outcomes.push_back(response.error); });
  }

  fake_worker worker;
  mqtt_service service{worker};
  mqtt_store& store = service.store_of(0);
  std::vector<api_error> outcomes;
};

TEST_F(storage, a_request_times_out_once_and_its_late_response_is_ignored) {
  worker.is_stopped = true;
  append("a");
  worker.run(worker.settings->api_timeout - 1ms);
  EXPECT_TRUE(outcomes.empty());
  EXPECT_TRUE(store.is_stalled());
  worker.run(1ms);
  worker.release_requests();
  EXPECT_EQ(outcomes, std::vector{api_error::timeout});
}

TEST_F(storage, the_time_of_a_request_starts_with_the_response_to_its_predecessor) {
  worker.is_stopped = true;
  append("a");
  append("b");
  worker.run(4s);
  worker.held.pop_back();
  worker.release_requests();
  worker.run(4s);
  EXPECT_EQ(outcomes, std::vector{api_error::none});
  worker.run(1s);
  EXPECT_EQ(outcomes, (std::vector{api_error::none, api_error::timeout}));
}

TEST_F(storage, only_a_response_with_a_sequence_proves_storage) {
  worker.is_stopped = true;
  append("a");
  worker.run();
  for (const char* const stranger : {"hello", "{}"})
    worker.route({worker.held.at(0).reply, stranger});
  EXPECT_TRUE(outcomes.empty());
  worker.release_requests();
  EXPECT_EQ(outcomes, std::vector{api_error::none});
}

TEST_F(storage, work_waits_while_too_many_requests_are_open) {
  worker.is_stopped = true;
  while (!store.is_busy()) append("a");
  bool has_run = false;
  store.when_free([&] { has_run = true; });
  worker.run(1s);
  EXPECT_FALSE(has_run);
  worker.held.erase(worker.held.begin() + 1, worker.held.end());
  worker.release_requests();
  worker.run();
  EXPECT_TRUE(has_run);
}

TEST_F(storage, the_deletion_of_a_consumer_is_repeated_after_an_outage) {
  worker.jetstream.consumers["old"] = "nowhere";
  worker.is_stopped = true;
  store.delete_consumer("old");
  worker.run(worker.settings->api_timeout);
  worker.held.clear();
  worker.is_stopped = false;
  worker.run(2s);
  EXPECT_TRUE(worker.jetstream.consumers.empty());
}

TEST_F(storage, a_message_that_was_not_stored_is_repeated_only_in_its_own_cluster) {
  store.client().connect();
  store.post({"unstored", live_envelope, "all"}, {"far", "x", {}, "other"});
  store.post({"unstored", live_envelope, "all"}, {"near", "x", {}, store.cluster_tag()});
  worker.run();
  ASSERT_EQ(worker.published.size(), 1U);
  EXPECT_EQ(worker.published[0].subject, "near");
  EXPECT_EQ(worker.published[0].reply, "");
}

}  // namespace
}  // namespace wirebird::mqtt::test
