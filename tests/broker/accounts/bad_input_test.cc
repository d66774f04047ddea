// What one account's clients cannot do to others: forge an identity, or use up what all share.
#include "dataplane/base/heap.hh"
#include "dataplane/broker/limits.hh"
#include "tests/broker/accounts/placed.hh"

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

namespace wirebird::broker {
namespace {

class forged_identity : public placed {
 protected:
  forged_identity() {
    cluster["S"].stream_exports = {{"ev"}};
    cluster["S"].service_exports = {{"svc"}};
    cluster["A"].stream_imports = {import_of("S", "ev")};
    cluster["A"].service_imports = {import_of("S", "svc")};
    cluster.reload();
  }
  const std::string forged = "NATS/1.0\r\nNats-Request-Info: {\"acc\":\"B\"}\r\nKept: 1\r\n\r\n";
  const std::string clean = "NATS/1.0\r\nKept: 1\r\n\r\n";
};

TEST_P(forged_identity, is_removed_from_direct_and_imported_messages) {
  auto direct = cluster.connect("S");
  auto imported = importer();
  auto sender = exporter();
  direct.send("SUB ev 1\r\n");
  imported.send("SUB ev 1\r\n");
  for (const std::string& payload :
       {std::string("Nats-Request-Info: 1"), std::string(200'000, 'x')})
    for (const std::string headers : {
             "NATS/1.0\r\nNats-Request-Info: 1\r\nKept: 1\r\n\r\n",
             "NATS/1.0\r\nnats-request-info:1\r\nKept: 1\r\nNATS-REQUEST-INFO: 2\r\n\r\n",
             "NATS/1.0\r\nKept: 1\r\n \tNats-Request-Info\t : 1\r\n\r\n",
             "NATS/1.0\r\nX: 1\nNats-Request-Info: 1\r\nKept: 1\r\n\r\n",
             "NATS/1.0 Nats-Request-Info: 1\r\nKept: 1\r\n\r\n",
             "Nats-Request-Info: 1\r\nKept: 1\r\n\r\n",
             "NATS/1.0\r\nKept: 1\r\n\r\nNats-Request-Info",
         }) {
      sender.publish("ev", payload, "inbox", headers);
      for (const received& got : {direct.message(), imported.message()}) {
        EXPECT_EQ(got.headers, clean) << headers;
        EXPECT_EQ(got.reply, "inbox");
        EXPECT_TRUE(got.payload == payload);
      }
    }
}

TEST_P(forged_identity, is_removed_within_a_run_and_leaves_its_neighbours_unchanged) {
  auto reader = importer();
  reader.send("SUB ev 1\r\n");
  const std::string similar = "NATS/1.0\r\nNats-Request-Id:  qQ\r\n\r\n";
  std::string run;
  for (const std::string& headers : {similar, forged, forged, similar}) {
    const std::string size = std::to_string(headers.size());
    run.append("HPUB ev ").append(size).append(" ").append(size).append("\r\n" + headers + "\r\n");
  }
  exporter().send(run);
  std::vector<std::string> got;
  for (const received& each : reader.messages()) got.push_back(each.headers);
  EXPECT_THAT(got, testing::ElementsAre(similar, clean, clean, similar));
}

TEST_P(forged_identity, is_removed_from_a_response_while_the_request_keeps_the_real_one) {
  auto responder = exporter();
  auto requester = importer();
  responder.send("SUB svc 1\r\n");
  requester.send("SUB inbox 1\r\n");
  requester.publish("svc", "q", "inbox", forged);
  const received request = responder.message();
  EXPECT_EQ(request.headers,
            "NATS/1.0\r\nKept: 1\r\nNats-Request-Info: {\"acc\":\"A\",\"rtt\":1000}\r\n\r\n");
  responder.publish(request.reply, "a", "", forged);
  EXPECT_EQ(requester.message().headers, clean);
}

INSTANTIATE_TEST_SUITE_P(accounts, forged_identity, all_places);

TEST(account_shares, a_flood_of_responses_drops_none_of_another_account) {
  tenancy cluster(1, 3);
  cluster["S"].service_exports = {{"svc"}};
  cluster["S"].service_exports.front().responses = accounts::response_type::streamed;
  for (const char* name : {"A", "B"}) cluster[name].service_imports = {import_of("S", "svc")};
  cluster.reload();
  auto responder = cluster.connect("S", 1);
  responder.send("SUB svc 1\r\n");
  const auto ask = [&](const std::string& account, const std::string& inbox) {
    cluster.connect(account).publish("svc", "q", inbox);
    return "PUB " + responder.message().reply + " 1\r\n";
  };
  auto flooded = cluster.connect("A", 2);
  auto distant = cluster.connect("B", 2);
  auto local = cluster.connect("B");
  flooded.send("SUB far 1\r\n");
  distant.send("SUB far 1\r\n");
  local.send("SUB near 1\r\n");
  const std::string to_flooded = ask("A", "far");
  const std::string to_distant = ask("B", "far");
  const std::string to_local = ask("B", "near");

  constexpr std::size_t flood_size = 32 * 1024;
  // The responses pass worker 0 on their way to worker 2, which does not read its lane.
  std::string flood;
  for (std::size_t i = 0; i < flood_size; ++i) flood += to_flooded + "x\r\n";
  responder.on_wire().send(flood + to_local + "3\r\n" + to_distant + "1\r\n" + to_distant +
                           "2\r\n");
  std::string at_once;
  for (int i = 0; i < 1000 && at_once.empty(); ++i) {
    cluster.worker(1).step();
    cluster.worker(0).step();
    at_once = local.take();
  }
  EXPECT_EQ(at_once, "MSG near 1 1\r\n3\r\n");
  for (int i = 0; i < 4; ++i) cluster.worker(i % 2 == 0 ? 1 : 0).step();
  cluster.settle();
  EXPECT_EQ(distant.take(), "MSG far 1 1\r\n1\r\nMSG far 1 1\r\n2\r\n");
  const std::size_t lost = cluster.worker(0).counts().import_messages_lost.value();
  EXPECT_GT(lost, 0U);
  EXPECT_EQ(flooded.messages().size(), flood_size - lost);
}

constexpr std::size_t tenant_heap_bytes = std::size_t{16} * 1024 * 1024;

/// Connects clients of `A` to both workers, and lets each subscribe until it is refused.
std::vector<tenancy::member> fill_heap(tenancy& cluster) {
  cluster.rules.heap_bytes_max = heap_bytes() + tenant_heap_bytes;
  cluster.reload();
  std::vector<tenancy::member> all;
  all.reserve(16);
  for (std::size_t i = 0; i < 16; ++i) all.push_back(cluster.connect("A", i % 2));
  std::size_t count = 0;
  for (tenancy::member& each : all) {
    std::string answer;
    while (answer.empty() && count < 10'000) {
      const std::string number = std::to_string(++count);
      each.send(std::string("SUB ").append(3000, 'x').append(number).append(" " + number + "\r\n"));
      answer = each.take();
    }
    EXPECT_EQ(answer, "-ERR 'maximum subscriptions exceeded'\r\n");
  }
  return all;
}

TEST(account_shares, many_clients_of_one_account_leave_heap_for_another_account) {
  tenancy cluster(1, 2);
  cluster["A"];
  cluster["B"];
  std::vector<tenancy::member> greedy = fill_heap(cluster);
  EXPECT_LT(heap_bytes(), cluster.rules.heap_bytes_max - tenant_heap_bytes / 4);
  bool is_refused = false;
  for (int i = 0; i < 200 && !is_refused; ++i) {
    greedy.push_back(cluster.connect("A"));
    is_refused = !greedy.back().is_open();
  }
  EXPECT_TRUE(is_refused);
  auto other = cluster.connect("B");
  other.send("SUB " + std::string(3000, 'y') + " 1\r\nPING\r\n");
  EXPECT_EQ(other.take(), "PONG\r\n");

  for (tenancy::member& each : greedy) each.on_wire().reset();
  cluster.settle();
  const accounts::account_table& table = cluster.table();
  EXPECT_EQ(table.record(table.id_of("A").value_or(0)).heap_bytes.load(), 0U);
  EXPECT_TRUE(cluster.connect("A").is_open());
}

TEST(account_shares, the_only_client_account_of_a_server_without_links_may_use_the_whole_heap) {
  tenancy cluster(1, 2);
  cluster.rules.is_standalone = true;
  cluster["A"];
  static_cast<void>(fill_heap(cluster));
  EXPECT_GT(heap_bytes(), cluster.rules.heap_bytes_max - tenant_heap_bytes / 4);
}

TEST(stream_import, a_repeated_wildcard_reaches_only_matching_subscriptions) {
  tenancy cluster(1, 1);
  cluster["S"].stream_exports = {{"f.*"}};
  cluster["A"].stream_imports = {import_of("S", "f.*", "e.$1.$1")};
  cluster.reload();
  auto reader = cluster.connect("A");
  reader.send("SUB e.x.y 1\r\nSUB e.x.x 2\r\nSUB e.*.y 3\r\nSUB e.x.* 4\r\nSUB e.> 5\r\n");
  cluster.connect("S").send("PUB f.x 0\r\n\r\nPUB f.y 0\r\n\r\n");
  std::vector<std::string> got;
  for (const received& each : reader.messages()) got.push_back(each.subject + " " + each.sid);
  std::ranges::sort(got);
  EXPECT_THAT(got, testing::ElementsAre("e.x.x 2", "e.x.x 4", "e.x.x 5", "e.y.y 3", "e.y.y 5"));
}

}  // namespace
}  // namespace wirebird::broker
