// A leak of subscriptions closes no link, spares other subjects, and leaves no gap behind.
#include "dataplane/accounts/account_table.hh"
#include "dataplane/base/heap.hh"
#include "dataplane/broker/types/link_census.hh"
#include "protocol/route/wirebird_peer.hh"
#include "tests/broker/route/route_peers.hh"

#include <memory>
#include <string>
#include <vector>

namespace wirebird::broker {
namespace {

class leaks : public route {
 protected:
  /// Their subjects take twice the heap that is free at the start.
  static constexpr int leaked_lines = 8000;

  leaks() {
    rules.heap_bytes_max = committed_heap_bytes() + std::size_t{8} * 1024 * 1024;
    rules.ping_max = 1000;
    apply();
  }
  void apply() { around.broker_->apply(rules, around.identity, false, around.now); }
  void define_accounts(const std::vector<std::string>& names) {
    accounts::account_list list;
    for (const std::string& name : names)
      list.push_back(std::make_shared<const accounts::account>(accounts::account{.name = name}));
    rules.account_table =
        std::make_shared<const accounts::account_table>(list, "$SYS", rules.account_table.get());
    apply();
  }
  /// returns: a peer that has answered the first PING.
  client join_peer(bool repeats_interest) {
    client peer{around, accept_route(around)};
    peer.send(R"(INFO {"server_id":"PEER","wirebird_repeats_interest":)" +
              std::string(repeats_interest ? "true" : "false") + "}\r\n");
    control.register_all();
    around.advance(2s);
    peer.send("PONG\r\n");
    static_cast<void>(peer.take());
    return peer;
  }
  static std::string inbox(int number) {
    return "_INBOX." + std::to_string(number) + std::string(2000, 'x');
  }
  /// `front`: the verb and the account.
  static void send_leak(client& peer, const std::string& front) {
    for (int i = 0; i < leaked_lines; ++i) peer.send(front + " " + inbox(i) + "\r\n");
  }
  /// The leak ends, but one subscription of its family that was refused meanwhile stays.
  void leak_over_a_subscription(client& peer, const std::string& account) {
    send_leak(peer, "RS+ " + account);
    const std::uint64_t before = refused();
    peer.send("RS+ " + account + " " + inbox(leaked_lines) + std::string(500, 'y') + "\r\n");
    EXPECT_EQ(refused(), before + 1);
    send_leak(peer, "RS- " + account);
  }
  bool is_forwarded(client& peer, const std::string& subject) {
    around.connect_quiet().send("PUB " + subject + " 0\r\n\r\n");
    return peer.take().contains("RMSG $G " + subject);
  }
  static bool is_asked(client& peer) { return peer.take().contains(protocol::interest_request); }
  std::uint64_t refused() const { return around.counts().route_interest_refused.value(); }
  std::size_t gauge() const { return around.broker_->links_with_refused_interest().routes; }
  /// Twenty clients subscribe in turn until one is refused. returns: the part of the heap left.
  double free_after_replicas_leak(bool share_subjects) {
    std::vector<client> replicas;
    while (replicas.size() < 20) replicas.push_back(around.connect_quiet());
    for (int i = 0; around.counts().subscriptions_no_memory.value() == 0; ++i)
      replicas[static_cast<std::size_t>(i) % replicas.size()].send(
          share_subjects ? "SUB prices " + inbox(i) + "\r\n"
                         : "SUB " + inbox(i) + " " + std::to_string(i) + "\r\n");
    return 1 -
           static_cast<double>(committed_heap_bytes()) / static_cast<double>(rules.heap_bytes_max);
  }

  options rules;
};

TEST_F(leaks, are_refused_at_their_source_while_an_equal_peer_has_room) {
  EXPECT_GT(free_after_replicas_leak(false), 0.25);
  EXPECT_EQ(around.connect_quiet().ask("SUB " + inbox(0) + " 1\r\nPING\r\n"), "PONG\r\n");
}

TEST_F(leaks, need_no_reserve_on_a_server_without_links) {
  rules.is_standalone = true;
  apply();
  EXPECT_LT(free_after_replicas_leak(false), 0.1);
}

TEST_F(leaks, need_no_reserve_if_the_clients_share_their_subjects) {
  EXPECT_LT(free_after_replicas_leak(true), 0.1);
}

TEST_F(leaks, of_a_peer_spare_its_route_its_other_families_and_other_peers) {
  client peer = join_peer(true);
  send_leak(peer, "RS+ $G");
  ASSERT_GT(refused(), 0U);
  EXPECT_EQ(gauge(), 1U);
  peer.send("RS+ $G orders.new\r\nRS+ $G _INBOX.client.*\r\nRS+ $G _INBOX.job workers 1\r\n");
  for (const char* const subject : {"orders.new", "_INBOX.client.1", "_INBOX.job"})
    EXPECT_TRUE(is_forwarded(peer, subject)) << subject;
  EXPECT_FALSE(is_forwarded(peer, "_INBOX.nobody"));
  client other = join_peer(true);
  other.send("RS+ $G " + inbox(leaked_lines) + "\r\n");
  EXPECT_TRUE(is_forwarded(other, inbox(leaked_lines)));
  EXPECT_TRUE(control.closed.empty());
}

TEST_F(leaks, of_further_peers_spare_the_other_families_of_the_first) {
  std::vector<client> peers;
  while (peers.size() < 4) peers.push_back(join_peer(true));
  for (std::size_t each = 0; each < peers.size(); ++each)
    for (int i = 0; i < (each == 0 ? leaked_lines : leaked_lines / 8); ++i)
      peers[each].send("RS+ $G " + inbox(i) + std::to_string(each) + "\r\n");
  EXPECT_EQ(gauge(), peers.size());
  peers[0].send("RS+ $G orders.new\r\n");
  EXPECT_TRUE(is_forwarded(peers[0], "orders.new"));
}

TEST_F(leaks, with_ever_new_families_or_accounts_leave_room_for_other_peers) {
  client peer = join_peer(true);
  for (int i = 0; i < leaked_lines; ++i)
    peer.send("RS+ $G " + std::to_string(i) + "." + inbox(0) + "\r\nRS+ " + std::to_string(i) +
              " " + inbox(0) + "\r\n");
  const std::uint64_t before = refused();
  ASSERT_GT(before, 0U);
  join_peer(true).send("RS+ $G orders\r\n");
  EXPECT_EQ(refused(), before);
  EXPECT_TRUE(peer.is_open());
}

TEST_F(leaks, make_a_new_peer_repeat_its_interest_once_when_they_have_ended) {
  client peer = join_peer(true);
  send_leak(peer, "RS+ $G");
  around.advance(20s);
  EXPECT_FALSE(is_asked(peer));
  send_leak(peer, "RS- $G");
  around.advance(3s);
  EXPECT_TRUE(is_asked(peer));
  EXPECT_EQ(gauge(), 0U);
  around.advance(20s);
  EXPECT_FALSE(is_asked(peer));
  EXPECT_TRUE(peer.is_open());
}

TEST_F(leaks, leave_a_gap_that_is_mended_although_weights_have_inflated_its_size) {
  client peer = join_peer(true);
  for (const char* const weight : {" q 1", " q 2", " q 1", " q 2", " q 1"})
    for (int i = 0; i < leaked_lines; ++i) peer.send("RS+ $G " + inbox(i) + weight + "\r\n");
  for (int i = 0; i < leaked_lines; ++i) peer.send("RS- $G " + inbox(i) + " q\r\n");
  around.advance(3s);
  EXPECT_TRUE(is_asked(peer));
}

TEST_F(leaks, requests_for_the_interest_get_one_list_in_a_second) {
  around.connect_quiet().send("SUB orders 1\r\n");
  client peer = join_peer(true);
  for (int i = 0; i < 10; ++i)
    peer.send("INFO " + std::string(protocol::interest_request) + "\r\n");
  around.advance(5s);
  EXPECT_EQ(peer.take(), "RS+ $G orders\r\n");
  EXPECT_EQ(control.infos.size(), 1U);
}

TEST_F(leaks, that_another_peer_has_withdrawn_completely_close_nothing) {
  client peer = join_peer(false);
  send_leak(peer, "RS+ $G");
  send_leak(peer, "RS- $G");
  around.advance(20s);
  EXPECT_TRUE(peer.is_open());
  EXPECT_FALSE(is_asked(peer));
  EXPECT_EQ(gauge(), 0U);
}

TEST_F(leaks, make_another_peer_reconnect_if_a_line_is_still_missing) {
  for (int round = 0; round < 2; ++round) {
    client peer = join_peer(false);
    leak_over_a_subscription(peer, "$G");
    EXPECT_TRUE(peer.is_open());
    around.advance(20s);
    EXPECT_FALSE(peer.is_open());
    EXPECT_EQ(control.closed.back().second, "Incomplete Interest");
    EXPECT_EQ(gauge(), 0U);
  }
}

TEST_F(leaks, make_another_peer_reconnect_only_when_all_its_lines_fit) {
  client peer = join_peer(false);
  send_leak(peer, "RS+ $G");
  for (int i = 0; i < leaked_lines / 8; ++i) peer.send("RS- $G " + inbox(i) + "\r\n");
  around.advance(20s);
  EXPECT_TRUE(peer.is_open());
  EXPECT_EQ(gauge(), 1U);
}

TEST_F(leaks, of_one_tenant_reconnect_each_route_once_an_hour) {
  define_accounts({"SHOP", "OFFICE"});
  client first = join_peer(false);
  client second = join_peer(false);
  for (client* const each : {&first, &second}) {
    leak_over_a_subscription(*each, "SHOP");
    around.advance(20s);
    EXPECT_FALSE(each->is_open());
  }
  client successor = join_peer(false);
  leak_over_a_subscription(successor, "SHOP");
  around.advance(3500s);
  EXPECT_TRUE(successor.is_open());
  around.advance(100s);
  EXPECT_FALSE(successor.is_open());
}

TEST_F(leaks, in_an_unknown_account_count_when_a_reload_has_added_it) {
  client peer = join_peer(true);
  send_leak(peer, "RS+ SHOP");
  send_leak(peer, "RS- SHOP");
  ASSERT_GT(refused(), 0U);
  around.advance(5s);
  EXPECT_FALSE(is_asked(peer));
  define_accounts({"SHOP"});
  around.advance(3s);
  EXPECT_TRUE(is_asked(peer));
}

}  // namespace
}  // namespace wirebird::broker
