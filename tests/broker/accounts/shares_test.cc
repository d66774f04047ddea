// An account that takes all the memory it can get leaves enough for the others.
#include "dataplane/base/heap.hh"
#include "dataplane/broker/types/link_census.hh"
#include "tests/broker/accounts/tenancy.hh"

#include <algorithm>
#include <string>
#include <vector>

namespace wirebird::broker {
namespace {

constexpr std::size_t kib = 1024;

/// Each worker has an arena of 16 MiB: 8 MiB for output, 6 MiB for messages and 1 MiB for lines.
class memory_of_accounts : public testing::Test {
 protected:
  explicit memory_of_accounts(std::size_t server_count = 1, unsigned workers = 1)
      : cluster(server_count, workers) {
    static_cast<void>(cluster["GREEDY"]);
    static_cast<void>(cluster["MODEST"]);
    cluster.reload();
  }
  std::vector<tenancy::member> connect_many(const std::string& account, std::size_t count) {
    std::vector<tenancy::member> all;
    all.reserve(count);
    for (std::size_t i = 0; i < count; ++i) all.push_back(cluster.connect(account));
    return all;
  }
  static void stall_on(tenancy::member& reader, const std::string& subject) {
    reader.send("SUB " + subject + " 1\r\n");
    reader.on_wire().stalled = true;
  }
  static std::size_t count_open(const std::vector<tenancy::member>& all) {
    return static_cast<std::size_t>(std::ranges::count_if(all, &tenancy::member::is_open));
  }
  std::size_t heap_of(const std::string& account) {
    return cluster.table().record(cluster.table().id_of(account).value_or(0)).heap_bytes;
  }
  const counters& counts() { return cluster.worker(0).counts(); }

  tenancy cluster;
};

TEST_F(memory_of_accounts, output_of_one_account_closes_only_its_own_clients) {
  auto behind = cluster.connect("MODEST");
  stall_on(behind, "a");
  auto modest = cluster.connect("MODEST");
  for (int i = 0; i < 10; ++i) modest.publish("a", std::string(60 * kib, 'm'));
  auto readers = connect_many("GREEDY", 64);
  for (std::size_t i = 0; i < readers.size(); ++i) stall_on(readers[i], std::to_string(i));
  auto greedy = cluster.connect("GREEDY");
  std::size_t most = 0;
  for (std::size_t i = 0; i < 4 * readers.size(); ++i) {
    greedy.publish(std::to_string(i % readers.size()), std::string(60 * kib, 'g'));
    most = std::max(most, cluster.worker(0).memory.used_bytes());
  }
  EXPECT_LT(count_open(readers), readers.size());
  EXPECT_LT(most, 4 * kib * kib);
  ASSERT_TRUE(behind.is_open()) << "although it has the largest backlog";
  behind.on_wire().drain();
  EXPECT_EQ(behind.messages().size(), 10U);
}

TEST_F(memory_of_accounts, a_payload_that_many_clients_share_counts_once) {
  auto readers = connect_many("MODEST", 64);
  for (auto& each : readers) stall_on(each, "a");
  cluster.connect("MODEST").publish("a", std::string(200 * kib, 'm'));
  cluster.advance(1s);
  EXPECT_EQ(count_open(readers), readers.size());
}

TEST_F(memory_of_accounts, unfinished_input_of_one_account_delays_and_closes_no_other) {
  auto slow = cluster.connect("MODEST");
  slow.send("SUB a 1\r\nPUB a 2\r\nx");
  auto modest = cluster.connect("MODEST");
  auto payloads = connect_many("GREEDY", 16);
  auto lines = connect_many("GREEDY", 300);
  for (auto& each : payloads) each.send("PUB a 1000000\r\n" + std::string(900 * kib, 'g'));
  for (auto& each : lines) each.send("SUB unfinished");
  EXPECT_GT(counts().reads_paused_no_memory.value(), 0U);
  modest.send("PUB a");
  modest.send(" 500000\r\n" + std::string(500'000, 'm') + "\r\n");
  EXPECT_EQ(slow.messages().size(), 1U);
  cluster.advance(5100ms);
  EXPECT_GT(counts().partial_messages_evicted.value(), 0U);
  EXPECT_TRUE(slow.is_open());
}

TEST_F(memory_of_accounts, reply_permits_count_against_their_account) {
  auth::user& responder = cluster.logins(0).add("responder");
  responder.account = "GREEDY";
  responder.may = auth::permissions{};
  responder.may->responses = auth::response_permission{};
  auto readers = connect_many("responder", 32);
  for (auto& each : readers) each.send("SUB a 1\r\n");
  auto greedy = cluster.connect("GREEDY");
  const auto& held = cluster.table().record(*cluster.table().id_of("GREEDY")).reply_bytes;
  cluster.rules.heap_bytes_max = heap_bytes() + 2 * kib * kib;
  cluster.reload();
  for (int i = 0; i < 40; ++i) {
    std::string requests;
    for (int k = 0; k < 50; ++k) requests += "PUB a r" + std::to_string(50 * i + k) + " 0\r\n\r\n";
    greedy.send(requests);
    for (auto& each : readers) static_cast<void>(each.take());
  }
  EXPECT_GT(counts().reply_permissions_dropped.value(), 0U);
  EXPECT_GT(held, 64 * kib);
  EXPECT_LT(held, 256 * kib);
  auto modest = cluster.connect("MODEST");
  modest.send("SUB a 1\r\nPING\r\n");
  EXPECT_EQ(modest.take(), "PONG\r\n");
  for (auto& each : readers) each.on_wire().reset();
  for (int i = 0; i < 10; ++i) cluster.advance(1ms);
  EXPECT_LT(held, 8 * kib);
}

class memory_of_accounts_of_routes : public memory_of_accounts {
 protected:
  memory_of_accounts_of_routes() : memory_of_accounts(2, 1) {}
};

TEST_F(memory_of_accounts_of_routes, interest_beyond_the_share_is_ignored_and_the_route_stays) {
  cluster.rules.heap_bytes_max = heap_bytes() + 8 * kib * kib;
  cluster.apply_on(0);
  auto greedy = cluster.connect("GREEDY", 1);
  const std::string tail(2000, 'x');
  for (int i = 0; i < 5000 && counts().route_interest_refused.value() == 0; ++i)
    greedy.send("SUB " + std::to_string(i) + tail + " " + std::to_string(i) + "\r\n");
  EXPECT_GT(counts().route_interest_refused.value(), 0U);
  auto modest = cluster.connect("MODEST", 1);
  modest.send("SUB a 1\r\n");
  cluster.connect("MODEST", 0).publish("a", "x");
  EXPECT_EQ(modest.message().payload, "x");
  EXPECT_GT(heap_of("GREEDY"), kib * kib);
  greedy.on_wire().reset();
  cluster.settle();
  EXPECT_EQ(heap_of("GREEDY"), 0U);
}

/// The first server's own clients use up the account's share, and the other servers subscribe then.
class full_share : public memory_of_accounts {
 protected:
  full_share() : memory_of_accounts(2, 1) {
    remote.send("SUB jobs workers 1\r\nSUB plain 2\r\n");
    cluster.rules.heap_bytes_max = heap_bytes() + 16 * kib * kib;
    cluster.apply_on(0);
    for (int i = 0; counts().subscriptions_no_memory.value() == 0; ++i)
      local.send("SUB " + long_subject("local", i) + " " + std::to_string(i) + "\r\n");
    // The steps in which the heap is counted must not give the account space again.
    cluster.rules.heap_bytes_max -= 4 * heap_step_bytes;
    cluster.apply_on(0);
  }
  static std::string long_subject(const std::string& prefix, int number) {
    return prefix + std::to_string(number) + std::string(2000, 'x');
  }
  /// Subscribes on the second server until the first refuses. returns: the bytes that it admitted.
  std::size_t exhaust_excess() {
    const std::size_t before = heap_of("GREEDY");
    for (int i = 10; i < 5000 && refused() == 0; ++i)
      remote.send("SUB " + long_subject("remote", i) + " " + std::to_string(i) + "\r\n");
    return heap_of("GREEDY") - before;
  }
  std::uint64_t refused() { return counts().route_interest_refused.value(); }
  std::size_t refusing_routes() {
    return cluster.worker(0).broker_->links_with_refused_interest().routes;
  }

  tenancy::member local = cluster.connect("GREEDY", 0);
  tenancy::member remote = cluster.connect("GREEDY", 1);
};

TEST_F(full_share, a_route_may_exceed_it_a_little_and_is_counted_once_when_it_refuses) {
  remote.send("SUB service 3\r\n");
  local.publish("service", "x");
  EXPECT_EQ(remote.messages().size(), 1U);
  EXPECT_EQ(refusing_routes(), 0U);
  const std::size_t admitted = exhaust_excess();
  EXPECT_GT(admitted, 0U);
  EXPECT_LE(admitted, heap_of("GREEDY") / 32);
  remote.send("SUB " + long_subject("more", 0) + " 4\r\n");
  EXPECT_EQ(refused(), 2U);
  EXPECT_EQ(refusing_routes(), 1U);
}

TEST_F(full_share, no_link_exceeds_it_once_the_account_has_four_sevenths) {
  for (const std::size_t free_percent : {80U, 70U}) {
    cluster.rules.heap_bytes_max = committed_heap_bytes() + heap_of("GREEDY") * free_percent / 100;
    cluster.apply_on(0);
    remote.send("SUB service" + std::to_string(free_percent) + " " + std::to_string(free_percent) +
                "\r\n");
    EXPECT_EQ(refused(), free_percent < 75 ? 1U : 0U);
  }
}

TEST_F(full_share, a_change_of_held_interest_is_not_refused) {
  static_cast<void>(exhaust_excess());
  for (int i = 0; refused() < 2; ++i)
    remote.send("SUB " + std::to_string(i) + " short" + std::to_string(i) + "\r\n");
  remote.send("SUB jobs workers 3\r\nSUB jobs workers 4\r\nUNSUB 3\r\n");
  EXPECT_EQ(refused(), 2U);
}

class surplus_of_workers : public memory_of_accounts {
 protected:
  surplus_of_workers() : memory_of_accounts(1, 2) {
    for (const std::size_t worker : {0U, 1U, 0U, 1U, 1U, 0U})
      clients.push_back(cluster.connect("GREEDY", worker));
  }
  std::string open_ones() const {
    std::string text;
    for (const tenancy::member& each : clients) text += each.is_open() ? 'o' : '-';
    return text;
  }
  std::vector<tenancy::member> clients;
};

TEST_F(surplus_of_workers, the_newest_clients_of_an_account_go) {
  auto other = cluster.connect("MODEST");
  cluster["GREEDY"].limits.connections = 3;
  cluster.reload();
  EXPECT_EQ(open_ones(), "ooo---");
  EXPECT_TRUE(other.is_open());
}

TEST_F(surplus_of_workers, the_newest_clients_of_the_server_go) {
  cluster.rules.max_connections = 3;
  cluster.reload();
  EXPECT_EQ(open_ones(), "ooo---");
}

TEST_F(surplus_of_workers, the_limit_holds_if_another_worker_does_not_close_its_part) {
  cluster.rules.max_connections = 4;
  world& first = cluster.worker(0);
  first.broker_->apply(cluster.rules, first.identity, false, first.now);
  EXPECT_EQ(open_ones(), "ooooo-");
  cluster.advance(4s);
  EXPECT_EQ(open_ones(), "oo-oo-");
}

}  // namespace
}  // namespace wirebird::broker
