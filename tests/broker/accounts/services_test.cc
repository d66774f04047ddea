// Service imports, their reply mappings and latency tracking.
#include "dataplane/base/heap.hh"
#include "dataplane/broker/limits.hh"
#include "tests/broker/accounts/placed.hh"

#include <string>

namespace wirebird::broker {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;
using testing::StartsWith;

class services : public placed {
 protected:
  services() {
    cluster["S"].service_exports = {{"svc.*"}};
    cluster["A"].service_imports = {import_of("S", "svc.*", "ask.*")};
    cluster.reload();
    responder.emplace(exporter());
    responder->send("SUB svc.x 1\r\n");
    requester.emplace(importer());
    requester->send("SUB in.* 9\r\n");
  }
  accounts::export_rule& offer() { return cluster["S"].service_exports.front(); }
  /// returns: the reply subject that the responder sees.
  std::string ask(const std::string& headers = "") {
    requester->publish("ask.x", "q", "in.1", headers);
    return responder->message().reply;
  }
  /// returns: a client that gets the results.
  tenancy::member track(std::uint8_t sampling = 100) {
    offer().latency = accounts::latency_tracking{sampling, "results"};
    cluster.reload();
    auto watcher = exporter();
    watcher.send("SUB results 1\r\n");
    return watcher;
  }
  std::size_t open_responses() { return cluster.statistics("A").open_responses; }

  std::optional<tenancy::member> responder;
  std::optional<tenancy::member> requester;
};

TEST_P(services, a_request_names_its_account_and_gets_one_response) {
  requester->publish("ask.x", "q", "in.1");
  const received request = responder->message();
  EXPECT_EQ(request.headers, "NATS/1.0\r\nNats-Request-Info: {\"acc\":\"A\",\"rtt\":1000}\r\n\r\n");
  EXPECT_EQ(request.payload, "q");
  EXPECT_THAT(request.reply, StartsWith("_R_."));
  responder->publish(request.reply, "1");
  responder->publish(request.reply, "2");
  EXPECT_EQ(requester->take(), "MSG in.1 9 1\r\n1\r\n");
  EXPECT_EQ(open_responses(), 0U);
}

TEST_P(services, only_the_exporter_can_use_a_reply_subject) {
  cluster["T"].service_exports = {{"t"}};
  cluster["A"].service_imports.push_back(import_of("T", "t"));
  cluster.reload();
  auto other = cluster.connect("T", GetParam());
  other.send("SUB t 1\r\n");
  requester->publish("t", "", "in.2");  // so that this worker listens in T as well
  const std::string reply = ask();
  other.publish(reply, "forged");
  responder->publish("in.1", "forged");
  responder->publish(reply + ".x", "forged");
  EXPECT_EQ(requester->take(), "");
  responder->send("SUB " + reply.substr(0, reply.rfind('.')) + ".> 5\r\nUNSUB 5\r\n");
  responder->publish(reply, "real");
  EXPECT_EQ(requester->message().payload, "real");
}

TEST_P(services, runs_of_requests_get_a_reply_subject_each) {
  std::string sent;
  const auto payload = [](std::size_t i) { return std::string(i == 150 ? 200'000 : 21 * i, 'x'); };
  for (std::size_t i = 0; i < 200; ++i)
    sent += "PUB ask.x in." + std::to_string(i) + " " + std::to_string(payload(i).size()) + "\r\n" +
            payload(i) + "\r\n";
  requester->send(sent);
  std::string answers;
  for (const received& each : responder->messages())
    answers += "PUB " + each.reply + " " + std::to_string(each.payload.size()) + "\r\n" +
               each.payload + "\r\n";
  responder->send(answers);
  const std::vector<received> got = requester->messages();
  ASSERT_EQ(got.size(), 200U);
  for (std::size_t i = 0; i < got.size(); ++i) {
    EXPECT_EQ(got[i].subject, "in." + std::to_string(i));
    EXPECT_TRUE(got[i].payload == payload(i)) << i;
  }
}

TEST_P(services, a_streamed_response_ends_with_an_empty_message) {
  offer().responses = accounts::response_type::streamed;
  cluster.reload();
  const std::string reply = ask();
  const std::string one = "PUB " + reply + " 1\r\nx\r\n";
  responder->send(one + one + "HPUB " + reply + " 12 12\r\nNATS/1.0\r\n\r\n\r\nPUB " + reply +
                  " 0\r\n\r\n" + one);
  EXPECT_EQ(requester->messages().size(), 4U);
  EXPECT_EQ(open_responses(), 0U);
}

TEST_P(services, a_mapping_ends_at_its_threshold_which_each_response_renews) {
  offer().responses = accounts::response_type::streamed;
  offer().response_threshold = 300ms;
  cluster.reload();
  const std::string reply = ask();
  for (const duration wait : {200ms, 200ms, 400ms}) {
    cluster.advance(wait);
    responder->publish(reply, "x");
  }
  EXPECT_EQ(requester->messages().size(), 2U);
  EXPECT_EQ(cluster.worker(0).counts().reply_mappings_expired.value(), 1U);
}

TEST_P(services, mappings_end_with_the_subscription_to_their_reply_subject) {
  auto watcher = track();
  requester->send("SUB kept 8\r\n");
  std::string requests;
  for (int i = 0; i < 300; ++i) requests += "PUB ask.x in.1 0\r\n\r\n";
  requester->send(requests + "PUB ask.x kept 0\r\n\r\nUNSUB 9\r\n");
  for (int i = 0; i < 5; ++i) cluster.advance(reply_sweep_pause);
  EXPECT_EQ(open_responses(), 1U);
  const std::vector<received> results = watcher.messages();
  ASSERT_EQ(results.size(), 300U);
  EXPECT_THAT(results.back().payload, HasSubstr(R"("status":408)"));
  responder->publish(responder->messages().back().reply, "a");
  EXPECT_EQ(requester->message().subject, "kept");
}

TEST(late_503, names_the_subject_of_the_importer) {
  tenancy cluster(1, 2);
  cluster["S"].service_exports = {{"svc.*"}};
  cluster["A"].service_imports = {import_of("S", "svc.*", "ask.*")};
  cluster.reload();
  tenancy::member responder = cluster.connect("S", 1);
  tenancy::member requester = cluster.connect("A", 0);
  responder.send("SUB svc.x 1\r\nUNSUB 1 1\r\n");
  requester.send("SUB in.* 9\r\nPUB ask.x in.1 0\r\n\r\nPUB ask.x in.2 0\r\n\r\n");
  EXPECT_EQ(requester.take(), support::no_responders_for("ask.x", "in.2 9"));
}

TEST_P(services, without_a_responder_the_requester_gets_a_503) {
  requester->publish("ask.y", "q", "in.1");
  EXPECT_EQ(requester->take(), support::no_responders_for("ask.y", "in.1 9"));
  EXPECT_EQ(open_responses(), 0U);
  auto local = importer();
  local.send("SUB ask.* 1\r\n");
  requester->publish("ask.y", "q", "in.2");
  EXPECT_EQ(local.message().reply, "in.2");
  EXPECT_EQ(requester->take(), "");
  EXPECT_EQ(open_responses(), 0U);
}

TEST_P(services, a_client_cannot_forge_its_identity) {
  for (const std::string forged :
       {"Nats-Request-Info: {\"acc\":\"B\"}\r\nnats-request-info: 2\r\n",
        "X: Nats-Request-Info: {\"acc\":\"B\"}\r\n", "X: 1\n\n\r\n", "\r\n"}) {
    requester->publish("ask.x", "q", "in.1", "NATS/1.0\r\n" + forged + "Kept: 1\r\n\r\n");
    EXPECT_EQ(responder->message().headers,
              "NATS/1.0\r\nKept: 1\r\nNats-Request-Info: {\"acc\":\"A\",\"rtt\":1000}\r\n\r\n");
  }
}

TEST_P(services, a_shared_import_describes_the_client) {
  cluster["A"].service_imports.front().shares = true;
  cluster.reload();
  requester->publish("ask.x", "q");
  EXPECT_THAT(
      responder->message().headers,
      ContainsRegex(R"("start":"1970-01-01T01:00:00Z","host":"10.0.0.2","id":[0-9]+,"acc":"A",)"
                    R"("user":"A","name":"app","rtt":1000,)"
                    R"("server":"NTEST","kind":"Client","client_type":"nats")"));
}

TEST_P(services, a_chain_names_the_first_account_and_the_last) {
  cluster["A"].service_exports = {{"ask.*"}};
  cluster["B"].service_imports = {import_of("A", "ask.*", "far.*")};
  cluster.reload();
  auto first = cluster.connect("B");
  first.send("SUB inbox 1\r\n");
  first.publish("far.x", "q", "inbox");
  const received request = responder->message();
  EXPECT_THAT(request.headers, HasSubstr(R"({"acc":"B","svc":"A","rtt":1000})"));
  responder->publish(request.reply, "a");
  EXPECT_EQ(first.message().payload, "a");
  first.publish("far.y", "q", "inbox");
  EXPECT_THAT(first.message().headers, HasSubstr("503"));
  EXPECT_EQ(cluster.statistics("B").open_responses, 0U);
}

TEST_P(services, a_cycle_ends_at_the_export_that_it_meets_again) {
  cluster["A"].service_exports = {{"ask.*"}};
  cluster["S"].service_imports = {import_of("A", "ask.*", "svc.*")};
  cluster.reload();
  responder->publish(ask(), "a");
  EXPECT_EQ(requester->message().payload, "a");
  EXPECT_EQ(cluster.worker(0).counts().import_cycles.value(), 1U);
}

TEST_P(services, a_response_with_a_reply_subject_can_be_answered) {
  responder->send("SUB back 2\r\n");
  responder->publish(ask(), "a", "back");
  const std::string reply = requester->message().reply;
  EXPECT_THAT(reply, StartsWith("_R_."));
  requester->publish(reply, "thanks");
  EXPECT_EQ(responder->message().subject, "back");
}

TEST_P(services, a_response_goes_on_to_an_inbox_on_another_server) {
  auto inbox = cluster.connect("A", GetParam());
  inbox.send("SUB elsewhere 1\r\n");
  requester->publish("ask.x", "q", "elsewhere");
  responder->publish(responder->message().reply, "a");
  EXPECT_EQ(inbox.message().payload, "a");
}

TEST_P(services, mappings_of_the_exporter_apply_after_the_import) {
  protocol::subject_mapping one("svc.old");
  EXPECT_EQ(one.add("svc.x", 100, ""), "");
  cluster["S"].mappings = protocol::subject_mappings({one});
  cluster.reload();
  requester->publish("ask.old", "q");
  EXPECT_EQ(responder->message().subject, "svc.x");
}

TEST_P(services, a_request_that_the_exporter_maps_to_too_long_a_subject_counts_as_lost) {
  protocol::subject_mapping one("svc.*");
  EXPECT_EQ(one.add(std::string(control_line_bytes_max - 100, 'x') + ".$1", 100, ""), "");
  cluster["S"].mappings = protocol::subject_mappings({one});
  cluster.reload();
  requester->publish("ask." + std::string(200, 'y'), "q");
  EXPECT_EQ(responder->take(), "");
  EXPECT_EQ(cluster.worker(0).counts().import_messages_lost.value(), 1U);
}

TEST_P(services, a_reload_keeps_open_mappings_and_the_system_imports) {
  const std::string reply = ask();
  cluster["A"].service_imports.clear();
  cluster.reload();
  responder->publish(reply, "a");
  EXPECT_EQ(requester->message().payload, "a");
  requester->publish("ask.x", "q");
  EXPECT_EQ(responder->take(), "");
  auto system = cluster.connect("$SYS", GetParam());
  system.send("SUB $SYS.> 1\r\n");
  requester->publish("$SYS.REQ.ACCOUNT.S.CONNZ", "");  // it may ask only about itself
  requester->publish("$SYS.REQ.ACCOUNT.PING.CONNZ", "");
  EXPECT_EQ(system.message().subject, "$SYS.REQ.ACCOUNT.A.CONNZ");
}

TEST_P(services, a_wide_request_keeps_its_order_and_pauses_its_client) {
  for (std::size_t i = 0; i <= GetParam(); ++i)
    cluster.worker(i).tasks.clock = sim::work_clock(overdue);
  std::string text;
  for (int i = 2; i <= 300; ++i) text += "SUB svc.x " + std::to_string(i) + "\r\n";
  responder->send(text);
  requester->send("SUB ask.x 1\r\nPUB ask.x 1\r\n1\r\nPUB ask.x 2\r\n22\r\nPUB ask.x 1\r\n3\r\n");
  EXPECT_EQ(requester->messages().size(), 3U);
  std::map<std::string, std::string> by_sid;
  for (const received& each : responder->messages()) by_sid[each.sid] += each.payload;
  EXPECT_THAT(by_sid, testing::AllOf(testing::SizeIs(300),
                                     testing::Each(testing::Pair(testing::_, "1223"))));
}

TEST_P(services, latency_is_published_in_the_exporter) {
  auto watcher = track();
  const std::string reply = ask();
  EXPECT_THAT(reply, testing::EndsWith(".T"));
  cluster.advance(5ms);
  responder->publish(reply, "a");
  EXPECT_EQ(requester->message().payload, "a");
  EXPECT_THAT(watcher.message().payload,
              ContainsRegex(R"("status":200,"requestor":."acc":"A","rtt":1000.,)"
                            R"("responder":.*"acc":"S".*)"
                            R"("service":4999000,"system":0,"total":5001000)"));
  EXPECT_EQ(open_responses(), 0U);
}

TEST_P(services, latency_results_tell_of_failures) {
  offer().response_threshold = 100ms;
  auto watcher = track();
  requester->publish("ask.x", "q");
  EXPECT_THAT(watcher.message().payload, HasSubstr(R"("status":400,"description":"Bad Request")"));
  requester->publish("ask.y", "q", "in.1");
  EXPECT_THAT(watcher.message().payload, HasSubstr(R"("status":503)"));
  static_cast<void>(responder->take());
  static_cast<void>(ask());
  cluster.advance(200ms);
  EXPECT_THAT(watcher.message().payload, HasSubstr(R"("status":504)"));
  const std::string reply = ask();
  requester->send("UNSUB 9\r\n");
  responder->publish(reply, "a");
  EXPECT_THAT(watcher.message().payload, HasSubstr(R"("status":408)"));
}

TEST_P(services, tracing_headers_choose_the_samples) {
  auto watcher = track(0);
  for (const auto& [header, is_sampled] :
       std::map<std::string, bool>{{"Other: 1", false},
                                   {"Uber-Trace-Id: a:b:0:1", true},
                                   {"Uber-Trace-Id: a:b:0:2", false},
                                   {"X-B3-Sampled: 1", true},
                                   {"X-B3-Sampled: 0", false},
                                   {"X-B3-TraceId: a", true},
                                   {"B3: a-b-1", true},
                                   {"B3: a-b-0", false},
                                   {"B3: 0", false},
                                   {"traceparent: 00-a-b-01", true},
                                   {"traceparent: 00-a-b-00", false}}) {
    responder->publish(ask("NATS/1.0\r\n" + header + "\r\n\r\n"), "a");
    EXPECT_EQ(watcher.take().find("\"header\":{") != std::string::npos, is_sampled) << header;
  }
}

INSTANTIATE_TEST_SUITE_P(exporter_at, services, all_places);

TEST(service_bounds, a_long_or_branching_chain_of_imports_ends) {
  tenancy cluster(1, 1);
  for (int i = 0; i < 100; ++i) {
    const std::string next = "N" + std::to_string(i + 1);
    cluster[next].service_exports = {{"s"}};
    cluster["N" + std::to_string(i)].service_imports = {import_of(next, "s"), import_of(next, "s")};
  }
  cluster.reload();
  auto requester = cluster.connect("N0");
  requester.send("SUB inbox 1\r\nPUB s inbox 0\r\n\r\n");
  EXPECT_THAT(requester.message().headers, HasSubstr("503"));
  EXPECT_GT(cluster.worker(0).counts().import_cycles.value(), 0U);
  EXPECT_EQ(cluster.statistics("N0").open_responses, 0U);
}

TEST(service_bounds, an_account_with_too_many_open_requests_loses_only_its_own) {
  tenancy cluster(1, 1);
  cluster["S"].service_exports = {{"s"}};
  cluster["A"].service_imports = cluster["B"].service_imports = {import_of("S", "s")};
  cluster.reload();
  auto responder = cluster.connect("S");
  auto modest = cluster.connect("B");
  responder.send("SUB s 1\r\n");
  modest.send("SUB inbox 1\r\nPUB s inbox 0\r\n\r\n");
  const std::string reply = responder.message().reply;
  std::string flood;
  for (std::size_t i = 0; i < 70'000; ++i) flood += "PUB s r 0\r\n\r\n";
  cluster.connect("A").send(flood);
  EXPECT_EQ(cluster.statistics("A").open_responses, 70'000U);
  cluster.rules.heap_bytes_max = heap_bytes();
  cluster.reload();
  cluster.advance(200ms);
  const std::uint64_t evicted = cluster.worker(0).counts().reply_mappings_evicted.value();
  EXPECT_GT(evicted, 0U);
  EXPECT_EQ(cluster.statistics("A").open_responses, 70'000 - evicted);
  responder.publish(reply, "a");
  EXPECT_EQ(modest.message().payload, "a");
}

// The first worker has the mappings, and its lane to the inbox is full for a while.
TEST(service_bounds, responses_that_wait_for_a_lane_keep_their_order) {
  tenancy cluster(1, 3);
  cluster["S"].service_exports = {{.subject = "s", .responses = accounts::response_type::streamed}};
  cluster["A"].service_imports = {import_of("S", "s")};
  cluster.reload();
  auto responder = cluster.connect("S", 1);
  auto inbox = cluster.connect("A", 2);
  responder.send("SUB s 1\r\n");
  inbox.send("SUB inbox 1\r\n");
  cluster.connect("A").publish("s", "", "inbox");
  const std::string reply = responder.message().reply;
  const auto size_of = [](std::size_t i) { return i % 3 == 0 ? 1 + i : 3000 + i % 1000; };
  for (std::size_t i = 0; i < 900; ++i) {
    responder.on_wire().send("PUB " + reply + " " + std::to_string(size_of(i)) + "\r\n" +
                             std::string(size_of(i), 'x') + "\r\n");
    cluster.worker(1).step();
    cluster.worker(0).step();
  }
  EXPECT_GT(cluster.worker(0).counts().worker_queues_full.value(), 0U);
  EXPECT_EQ(cluster.worker(0).counts().worker_messages_received.value(), 900U);
  cluster.settle();
  const std::vector<received> got = inbox.messages();
  ASSERT_EQ(got.size(), 900U);
  for (std::size_t i = 0; i < got.size(); ++i) ASSERT_EQ(got[i].payload.size(), size_of(i)) << i;
}

}  // namespace
}  // namespace wirebird::broker
