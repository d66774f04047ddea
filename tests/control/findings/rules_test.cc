#include "control/daemon/findings/rules.hh"

#include "protocol/json_access.hh"

#include <chrono>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::control::findings {
namespace {

using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using texts = std::vector<std::string>;

class judging : public testing::Test {
 protected:
  /// Reviews what the rules have observed one second later. returns: `kind: text` of what is
  /// active.
  texts review() {
    book_.review(std::exchange(seen_, {}), now_);
    texts all;
    for (const finding& each : book_.listed()) {
      protocol::json_text out;
      add_finding(out, each, now_.wall_ns);
      const boost::json::value written = json_or_null(std::move(out).take());
      EXPECT_EQ(read_finding(written).value().since_ns, each.since_ns);
      if (each.is_active) all.push_back(each.kind + ": " + text_at(written, "/text"));
    }
    pass(seconds(1));
    return all;
  }
  void pass(std::chrono::nanoseconds time) {
    now_.steady += time;
    now_.wall_ns += time.count();
  }
  texts with_status(std::string_view json, std::uint64_t slow_consumers = 0) {
    const node_report report{
        .node = n1_, .slow_consumers = slow_consumers, .status = json_or_null(json)};
    judge_node(seen_, report, rises_, now_);
    judge_dialled_links(seen_, report, now_);
    return review();
  }
  texts with_rates(std::uint64_t of_client, std::uint64_t of_other_node) {
    const std::vector<node_report> all{
        {.node = n1_,
         .in_msgs_per_sec = of_client,
         .traffic = json_or_null(R"({"publishers":[{"cid":7,"name":"job","msgs_per_sec":)" +
                                 std::to_string(of_client) + "}]}")},
        {.node = n2_, .in_msgs_per_sec = of_other_node}};
    judge_publishers(seen_, all, book_);
    return review();
  }
  /// Each element is the figures of one instance, which is on a node of its own.
  texts with_instances(const texts& figures, const std::string& queue = "q") {
    std::vector<node_report> all;
    for (const std::string& each : figures) {
      const std::string name = "n" + std::to_string(all.size() + 1);
      std::string page =
          R"({"responders":[{"cid":7,"client":"pricing","subject":"quote","queue":")";
      page.append(queue).append(R"(","responses":{)").append(each).append("}}]}");
      all.push_back({.node = {name, name}, .services = json_or_null(page)});
    }
    judge_services(seen_, all, book_, now_);
    return review();
  }
  texts with_streams(std::string_view of_first, std::string_view of_second) {
    const std::vector<node_report> all{{.node = n1_, .streams = json_or_null(of_first)},
                                       {.node = n2_, .streams = json_or_null(of_second)}};
    book_ = {};
    judge_storage(seen_, all);
    return review();
  }

  const node_name n1_{"id1", "n1"};
  const node_name n2_{"id2", "n2"};
  tier::moment now_{std::chrono::steady_clock::time_point(seconds(1000)),
                    1'800'000'000'123'456'789};
  observations seen_;
  book book_;
  counter_rises rises_;
};

TEST_F(judging, a_finding_outlasts_gaps_and_is_then_listed_as_resolved) {
  constexpr std::string_view stalled = R"({"stalled_workers":1})";
  const std::int64_t began_ns = now_.wall_ns;
  for (int i = 0; i < 40; ++i)
    EXPECT_THAT(with_status(i % 10 == 0 ? stalled : "{}"),
                ElementsAre("worker_stalled: Node n1 has 1 stalled worker."));
  EXPECT_THAT(with_status("{}"), IsEmpty());
  ASSERT_EQ(book_.listed().size(), 1U);
  EXPECT_EQ(book_.listed()[0].since_ns, began_ns);
  const std::int64_t returned_ns = now_.wall_ns;
  EXPECT_EQ(with_status(stalled).size(), 1U);
  EXPECT_EQ(book_.listed()[0].since_ns, returned_ns);
  pass(book::resolved_time);
  review();
  EXPECT_THAT(book_.listed(), IsEmpty());
}

TEST_F(judging, a_link_that_returns_at_once_is_no_finding) {
  constexpr std::string_view down = R"({"configured_links":[{"kind":"gateway","name":"west",
      "state":"down","was_connected":true,"error":"Connection refused"},
      {"kind":"route","state":"self"}]})";
  for (const std::string_view each : {down, down, down, std::string_view("{}"), down, down, down}) {
    EXPECT_THAT(with_status(each), IsEmpty());
    EXPECT_EQ(book_.has_pending(), each == down);
  }
  EXPECT_THAT(
      with_status(down),
      ElementsAre(
          "gateway_down: The gateway from n1 to the cluster west is down: Connection refused."));
}

TEST_F(judging, changing_subjects_keep_the_list_short_and_the_rest_is_counted) {
  for (int round = 0; round < 50; ++round) {
    for (int i = 0; i < 25; ++i) seen_.add("no_subscriber", n1_, std::to_string(100 * round + i));
    seen_.add("flood", n1_);
    review();
  }
  EXPECT_EQ(book_.listed().size(), 2 * book::listed_max + 1);
  EXPECT_EQ(book_.omitted(), (omissions{{{"no_subscriber", "id1"}, 15}}));
}

TEST_F(judging, each_fault_in_the_status_of_a_node_has_a_sentence) {
  EXPECT_THAT(
      with_status(R"({"ring_overflow":{"worker":3,"dropped_frames":7},
      "links_with_refused_interest":{"route":0,"leaf":2,"engine":1},
      "warnings":["no gateway block"],
      "discovery":[{"source":"dns"},{"source":"etcd","error":"no answer"}],
      "unjoined_links":["eth1"],
      "silent_gateways":[{"ip":"10.0.0.1","device":"wire"}],
      "engine":{"ready":true,"disk_full":true},
      "lossy_clients":[{"cid":4,"ip":"10.0.0.9","behind_gap_percent":2.6}],
      "total_lossy_clients":12,
      "stalling_subscribers":[{"cid":5,"name":"tap","stalled_ms":12000}]})"),
      ElementsAre(
          "bond_member_unjoined: NIC eth1 of n1 has a link but has not joined its bond.",
          "cluster_misconfigured: n1: no gateway block.",
          "discovery_failing: Discovery on n1 fails: etcd: no answer",
          "disk_full: The storage engine of n1 has a full disk, and refuses messages.",
          HasSubstr("on 1 storage engine link, so streams and consumers can miss messages"),
          HasSubstr("n1 has ignored subscriptions on 2 leaf connections"),
          "ip_gateway_silent: Gateway 10.0.0.1 of n1 has not answered on wire.",
          "packet_loss: client 4 (10.0.0.9) on n1 loses packets: 3 % of its data arrives behind a "
          "gap.",
          HasSubstr("tap on n1 reads slowly and has stalled its publishers for 12 s"),
          HasSubstr("ring of worker 3 on n1 overflows: the NIC has just dropped 7 frames")));
  EXPECT_EQ(book_.omitted(), (omissions{{{"packet_loss", "id1"}, 11}}));
}

TEST_F(judging, a_worker_that_routes_saturate_gets_their_advice) {
  const auto status = [](int worker, int count) {
    return R"({"imbalance":{"idle_workers":2,"saturated_worker":)" + std::to_string(worker) +
           R"(},"route_saturations":[9,)" + std::to_string(count) + "]}";
  };
  for (int i = 0; i < 9; ++i) with_status(status(1, i));
  EXPECT_THAT(with_status(status(1, 9)),
              ElementsAre(HasSubstr("Routes have saturated worker 1 on n1")));
  for (int i = 0; i < 5; ++i) with_status(status(0, 9));
  EXPECT_THAT(with_status(status(0, 9)),
              ElementsAre(HasSubstr("Routes"),
                          HasSubstr("Worker 0 on n1 is saturated while 2 workers are idle")));
}

TEST_F(judging, only_a_recent_rise_of_a_counter_is_a_finding) {
  EXPECT_THAT(with_status(R"({"dropped_msgs":5})", 5), IsEmpty());
  pass(seconds(100));
  EXPECT_THAT(with_status(R"({"dropped_msgs":6})", 6), IsEmpty());
  EXPECT_THAT(with_status(R"({"dropped_msgs":7})", 7),
              ElementsAre(HasSubstr("has dropped messages"), HasSubstr("has had a slow consumer")));
  pass(seconds(70));
  EXPECT_THAT(with_status(R"({"closed_slow_consumers":[{"cid":3,"reason":"Slow"}]})", 7),
              ElementsAre(HasSubstr("client 3 on n1 was closed")));
  EXPECT_EQ(with_status(R"({"closed_slow_consumers":[{"cid":3}]})", 8).size(), 1U);
  EXPECT_EQ(with_status("{}", 8).size(), 1U);
}

TEST_F(judging, a_flood_is_a_share_of_the_tier_and_is_steady_at_its_threshold) {
  EXPECT_THAT(with_rates(990, 0), IsEmpty());
  EXPECT_THAT(with_rates(2500, 3000), IsEmpty());
  EXPECT_THAT(with_rates(1000, 250),
              ElementsAre("flood: job on n1 publishes 1,000 messages a second to several subjects: "
                          "80 % of the tier's traffic."));
  for (int i = 0; i < 30; ++i) EXPECT_EQ(with_rates(900, 0).size(), 1U);
  pass(book::hold);
  EXPECT_THAT(with_rates(500, 0), IsEmpty());
}

TEST_F(judging, subjects_without_a_subscriber_rank_by_their_count) {
  const auto row = [](const std::string& subject, int count, const std::string& time) {
    return boost::json::value{{"subject", subject},
                              {"msgs", count},
                              {"cid", 17},
                              {"client", "job"},
                              {"last_seen", "2027-01-09T10:" + time + "Z"}};
  };
  boost::json::array rows{row("old", 99, "00:30"), row("_INBOX.>", 99, "01:59"),
                          row("$JS.x", 99, "01:59"), row("served", 99, "01:50.5")};
  for (int i = 0; i < 12; ++i) rows.push_back(row("new" + std::to_string(i), 1, "01:59.25"));
  rows.push_back(row("ordres", 50, "01:20"));
  const boost::json::array published{row("served", 1, "01:58"), row("ordres", 1, "01:20")};
  judge_subjects(seen_, {.node = n1_,
                         .traffic = boost::json::object{{"now", "2027-01-09T10:02:00Z"},
                                                        {"no_subscriber", rows},
                                                        {"subjects", published}}});
  EXPECT_EQ(seen_.list.size(), 13U);
  EXPECT_EQ(
      review().back(),
      "no_subscriber: Messages to ordres find no subscriber on n1: 50 so far, the last from job.");
}

TEST_F(judging, an_instance_is_slow_only_beside_fast_members_of_its_group) {
  const std::string fast = R"("samples":9,"median_ms":2)";
  const std::string slow = R"("samples":9,"median_ms":900.4,"p99_ms":1200)";
  EXPECT_THAT(with_instances({slow}), IsEmpty());
  EXPECT_THAT(with_instances({slow, slow}), IsEmpty());
  EXPECT_THAT(with_instances({fast, slow}, ""), IsEmpty());
  EXPECT_THAT(
      with_instances({fast, R"("samples":9,"median_ms":80)", R"("samples":2,"median_ms":900)"}),
      IsEmpty());
  EXPECT_THAT(
      with_instances({fast, slow, fast}),
      ElementsAre("service_slow: pricing on n2 answers requests to quote in 900 ms (99th "
                  "percentile: 1,200 ms), far slower than the other instances, which take 2 ms."));
  EXPECT_EQ(with_instances({fast, slow, slow}).size(), 2U);
}

TEST_F(judging, an_instance_is_silent_only_if_its_answers_are_needed) {
  const std::string answering = R"("recent_answered":9)";
  const std::string silent = R"("unanswered_in_a_row":4,"recent_unanswered":4)";
  const std::string mute = silent + R"(,"has_answered":false)";
  EXPECT_THAT(with_instances({mute, mute}), IsEmpty());
  EXPECT_THAT(with_instances({answering, silent}, ""), IsEmpty());
  EXPECT_THAT(with_instances({answering, mute}),
              ElementsAre("service_silent: pricing on n2 has stopped answering requests to quote: "
                          "4 in a row have no reply."));
  EXPECT_EQ(with_instances({silent}, "").size(), 2U);
}

TEST_F(judging, the_leader_of_a_quorum_knows_best) {
  constexpr std::string_view minority = R"({"meta":{"has_quorum":false},
      "streams":[{"account":"A","stream":"S","state":"no_quorum"}],
      "consumers":[{"account":"A","stream":"S","consumer":"c","state":"no_quorum"}]})";
  constexpr std::string_view leader = R"({"meta":{"has_quorum":true},
      "streams":[{"account":"A","stream":"S","state":"degraded","is_leader":true,
                  "details":{"replicas":[{"name":"n1"},{"name":"n3","reachable":true}]}}],
      "consumers":[{"account":"A","stream":"S","consumer":"c","state":"behind","pending":40,
                    "details":{"oldest_waiting_seconds":52}}]})";
  EXPECT_THAT(with_streams(minority, "null"),
              ElementsAre(HasSubstr("JetStream has lost its quorum"),
                          HasSubstr("Stream S in A has lost its quorum")));
  EXPECT_THAT(with_streams(minority, leader),
              ElementsAre("consumer_behind: Consumer c of S in A is falling behind: 40 messages "
                          "wait, the oldest for at least 52 s.",
                          "stream_degraded: Stream S in A lacks its replica on n1."));
}

TEST_F(judging, a_stream_is_unavailable_only_if_no_other_server_can_have_it) {
  constexpr std::string_view dead = R"({"stale":true,"meta":{},"streams":[
      {"account":"$G","stream":"ONE"},
      {"account":"$G","stream":"MANY","details":{"replicas":[{}]}}]})";
  EXPECT_EQ(with_streams(dead, "null").size(), 2U);
  EXPECT_THAT(with_streams(dead, R"({"total_streams":500})"),
              ElementsAre("stream_unavailable: Stream ONE is unavailable: n1 does not serve it."));
}

}  // namespace
}  // namespace wirebird::control::findings
