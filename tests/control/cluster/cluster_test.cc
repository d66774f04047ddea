#include "control/daemon/cluster/cluster.hh"

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::control {
namespace {

using std::chrono::seconds;

/// One server that notes its orders, and peers made of what the test says.
class cluster_of_one : public testing::Test, private cluster_actions {
 protected:
  static cluster_settings settings() {
    cluster_settings made;
    made.server_id = "M";
    made.server_name = "we";
    made.name = "c1";
    made.listen = {"10.0.0.1", 6222};
    made.client_urls = {"10.0.0.1:4222"};
    return made;
  }
  void start(const cluster_settings& with) {
    cluster_.emplace(static_cast<cluster_actions&>(*this), with, 1, 100);
    cluster_->start(now_);
  }
  void begin(const cluster_settings& with) {
    start(with);
    cluster_->on_state_end(now_);
    cluster_->on_time(now_);
  }
  static protocol::route_info peer(const std::string& id) {
    protocol::route_info made;
    made.server_id = id;
    made.server_name = "name of " + id;
    made.host = "10.0.0." + std::to_string(id.size() + 1);
    made.port = 6222;
    made.cluster = "c1";
    made.connect_urls = {id + ":4222"};
    return made;
  }
  void accept(std::uint64_t route, const protocol::route_info& info) {
    cluster_->on_opened(route, 0, {"10.0.0.9", 40'000}, false, false, now_);
    cluster_->on_info(route, info, now_);
    cluster_->on_time(now_);
  }
  std::vector<std::string> take() { return std::exchange(orders_, {}); }

  instant now_{std::chrono::hours(1)};
  std::optional<cluster> cluster_;
  std::vector<std::string> orders_;
  std::vector<dial_attempt> dials_;
  std::vector<std::string> others_;
  int url_orders_ = 0;

 private:
  void set_info(const protocol::route_info&) override {}
  void dial(const dial_attempt& one) override {
    dials_.push_back(one);
    orders_.push_back("dial " + one.address.text());
  }
  void resolve(const std::string& host, bool) override { orders_.push_back("resolve " + host); }
  void register_route(std::uint64_t route, const protocol::route_info& info,
                      const protocol::route_connect*) override {
    orders_.push_back("register " + std::to_string(route) + " " + info.server_id);
  }
  void send_info(std::uint64_t route, const protocol::route_info& info, bool is_gossip) override {
    orders_.push_back((is_gossip ? "tell " : "send ") + std::to_string(route) + " " +
                      info.server_id + " " + info.ip);
  }
  void close_route(std::uint64_t route, std::string_view error, std::string_view reason) override {
    orders_.push_back("close " + std::to_string(route) + " " + std::string(reason) +
                      (error.empty() ? "" : ": " + std::string(error)));
  }
  void set_client_urls(const std::string&, const url_lists& plain, const url_lists&) override {
    others_ = plain.others;
    ++url_orders_;
  }
  void log(std::string_view) override {}
};

using lines = std::vector<std::string>;

TEST_F(cluster_of_one, newcomer_is_registered_and_announced_to_others) {
  begin(settings());
  accept(1, peer("A"));
  EXPECT_EQ(take(), (lines{"register 1 A"}));
  accept(2, peer("BB"));
  EXPECT_EQ(take(), (lines{"register 2 BB", "tell 1 BB nats-route://10.0.0.9:6222/"}));
  EXPECT_EQ(others_, (lines{"A:4222", "BB:4222"}));
}

TEST_F(cluster_of_one, announced_server_is_dialled_at_its_address) {
  begin(settings());
  accept(1, peer("A"));
  take();
  protocol::route_info told = peer("CCC");
  told.ip = "nats-route://10.7.7.7:6333/";
  cluster_->on_info(1, told, now_);
  cluster_->on_time(now_);
  EXPECT_EQ(take(), (lines{"dial 10.7.7.7:6333"}));
  told = peer("DDDD");
  told.cluster = "other";
  cluster_->on_info(1, told, now_);
  cluster_->on_info(1, protocol::route_info{}, now_);
  cluster_->on_time(now_);
  EXPECT_TRUE(take().empty());
}

TEST_F(cluster_of_one, peer_that_closes_its_new_route_is_not_dialled_at_once) {
  begin(settings());
  accept(1, peer("A"));
  protocol::route_info told = peer("CCC");
  told.ip = "nats-route://10.7.7.7:6333/";
  cluster_->on_info(1, told, now_);
  const auto dials_after = [this](duration pause) {
    now_ += pause;
    take();
    cluster_->on_time(now_);
    return take() == lines{"dial 10.7.7.7:6333"};
  };
  const auto connect = [&](std::uint64_t route, duration length) {
    const std::uint64_t dial = dials_.back().dial;
    cluster_->on_opened(route, dial, {"10.7.7.7", 6333}, false, false, now_);
    cluster_->on_info(route, told, now_);
    now_ += length;
    cluster_->on_closed(route, now_);
  };
  ASSERT_TRUE(dials_after({}));
  connect(2, std::chrono::milliseconds(10));
  EXPECT_FALSE(dials_after(seconds(1)));
  ASSERT_TRUE(dials_after(seconds(1)));
  connect(3, seconds(10));
  EXPECT_TRUE(dials_after(dial_plan::jitter));
}

TEST_F(cluster_of_one, wrong_peers_are_closed_with_nats_servers_answers) {
  begin(settings());
  protocol::route_info other = peer("A");
  other.cluster = "other";
  accept(1, other);
  accept(2, peer("M"));
  protocol::route_info namesake = peer("A");
  namesake.server_name = "we";
  accept(3, namesake);
  protocol::route_info for_account = peer("A");
  for_account.route_account = "$SYS";
  accept(4, for_account);
  EXPECT_EQ(take(), (lines{"close 1 Cluster Name Conflict", "close 2 Duplicate Route",
                           "close 3 Duplicate Server Name", "close 4 Protocol Violation"}));
  cluster_->on_opened(5, 0, {"10.0.0.9", 1}, false, false, now_);
  protocol::route_connect connect;
  connect.cluster = "other";
  cluster_->on_connect(5, connect, now_);
  cluster_->on_opened(6, 0, {"10.0.0.9", 1}, false, false, now_);
  connect.lang = "go";
  cluster_->on_connect(6, connect, now_);
  EXPECT_EQ(take(),
            (lines{"close 5 Cluster Name Conflict: Rejecting connection, cluster name \"other\" "
                   "does not match \"c1\"",
                   "close 6 Incorrect Port: attempted to connect to route port"}));
}

TEST_F(cluster_of_one, second_connection_waits_for_nats_server_to_close_one) {
  begin(settings());
  accept(1, peer("A"));
  accept(2, peer("A"));
  EXPECT_EQ(take(), (lines{"register 1 A"}));
  cluster_->on_closed(1, now_);
  EXPECT_EQ(take(), (lines{"register 2 A"})) << "it has closed the first";
  accept(3, peer("A"));
  now_ += seconds(1);
  cluster_->on_time(now_);
  EXPECT_EQ(take(), (lines{"close 3 Duplicate Route"})) << "it closes neither of two new ones";
  now_ += seconds(10);
  accept(4, peer("A"));
  now_ += seconds(1);
  cluster_->on_time(now_);
  EXPECT_EQ(take(), (lines{"close 2 Duplicate Route", "register 4 A"})) << "it has only the last";
}

TEST_F(cluster_of_one, wirebird_peer_that_lost_its_route_gets_another) {
  begin(settings());
  protocol::route_info greater = peer("Z");  // so this server decides
  greater.wirebird = "1";
  accept(1, greater);
  accept(2, greater);
  EXPECT_EQ(take(), (lines{"register 1 Z", "close 2 Duplicate Route"})) << "both dialled at once";
  cluster_->on_closed(2, now_);
  now_ += seconds(10);
  accept(3, greater);
  EXPECT_TRUE(take().empty()) << "the peer closes it if it has the first";
  now_ += seconds(1);
  cluster_->on_time(now_);
  EXPECT_EQ(take(), (lines{"close 1 Duplicate Route", "register 3 Z"}));
}

TEST_F(cluster_of_one, route_that_a_reload_removes_ends) {
  cluster_settings with_route = settings();
  with_route.routes = {{"10.0.0.2", 6222}};
  begin(with_route);
  const std::uint64_t dial = dials_.at(0).dial;
  cluster_->on_opened(1, dial, {"10.0.0.2", 6222}, false, true, now_);
  cluster_->on_info(1, peer("A"), now_);
  take();
  cluster_->configure(settings(), now_);
  EXPECT_EQ(take(), (lines{"close 1 Route Removed"}));
  cluster_->on_closed(1, now_);
  now_ += seconds(60);
  cluster_->on_time(now_);
  EXPECT_TRUE(take().empty());
}

TEST_F(cluster_of_one, urls_of_a_peer_go_when_it_enters_lame_duck_or_closes) {
  begin(settings());
  accept(1, peer("A"));
  accept(2, peer("BB"));
  protocol::route_info leaving = peer("A");
  leaving.ldm = true;
  cluster_->on_info(1, leaving, now_);
  EXPECT_EQ(others_, (lines{"BB:4222"}));
  cluster_->on_closed(2, now_);
  EXPECT_TRUE(others_.empty());
  EXPECT_EQ(cluster_->view().client_urls, (lines{"10.0.0.1:4222"})) << "its own";
}

// Its INFO comes first, and would give clients an INFO at every attempt.
TEST_F(cluster_of_one, clients_hear_nothing_of_a_peer_that_refuses_the_login) {
  cluster_settings with_route = settings();
  with_route.routes = {{"10.0.0.2", 6222}};
  begin(with_route);
  protocol::route_info strict = peer("A");
  strict.auth_required = true;
  const auto connect = [&](std::uint64_t route) {
    cluster_->on_opened(route, dials_.back().dial, {"10.0.0.2", 6222}, false, true, now_);
    cluster_->on_info(route, strict, now_);
    cluster_->on_time(now_);
  };
  const int before = url_orders_;
  connect(1);
  cluster_->on_closed(1, now_);
  EXPECT_EQ(url_orders_, before);
  while (dials_.size() < 2) cluster_->on_time(now_ = cluster_->next_time());
  connect(2);
  EXPECT_TRUE(others_.empty());
  cluster_->on_time(now_ += cluster::trial);
  EXPECT_EQ(others_, (lines{"A:4222"})) << "it did not refuse";
}

TEST_F(cluster_of_one, no_advertise_hides_urls_both_ways) {
  cluster_settings silent = settings();
  silent.no_advertise = true;
  begin(silent);
  accept(1, peer("A"));
  EXPECT_TRUE(others_.empty());
}

TEST_F(cluster_of_one, routes_survive_a_restart_of_control) {
  cluster_settings with_route = settings();
  with_route.routes = {{"10.0.0.2", 6222}};
  start(with_route);
  cluster_->on_opened(1, 7, {"10.0.0.2", 6222}, true, true, now_);
  cluster_->on_info(1, peer("A"), now_);
  cluster_->on_opened(2, 0, {"10.0.0.9", 40'000}, true, false, now_);
  cluster_->on_info(2, peer("BB"), now_);
  EXPECT_EQ(url_orders_, 0) << "clients know these peers";
  cluster_->on_state_end(now_);
  cluster_->on_time(now_);
  EXPECT_TRUE(take().empty());
  EXPECT_EQ(others_, (lines{"A:4222", "BB:4222"}));
  EXPECT_EQ(url_orders_, 1);
  EXPECT_TRUE(cluster_->routes().at(1).is_configured);
  accept(3, peer("CCC"));
  EXPECT_EQ(take().size(), 3U) << "the routes count as registered";
}

TEST_F(cluster_of_one, drawn_name_gives_way_to_a_configured_one) {
  cluster_settings drawn = settings();
  drawn.name = "zzz";
  drawn.is_dynamic = true;
  drawn.routes = {{"10.0.0.2", 6222}};
  begin(drawn);
  ASSERT_EQ(take(), (lines{"dial 10.0.0.2:6222"}));
  cluster_->on_opened(1, dials_.back().dial, {"10.0.0.2", 6222}, false, false, now_);
  cluster_->on_info(1, peer("A"), now_);
  EXPECT_EQ(take(), (lines{"register 1 A"}));
  cluster_->on_closed(1, now_);
  now_ += std::chrono::milliseconds(1101);
  cluster_->on_time(now_);
  ASSERT_EQ(take(), (lines{"dial 10.0.0.2:6222"}));
  EXPECT_EQ(dials_.back().connect.cluster, "c1") << "the peer has refused the old name";
}

}  // namespace
}  // namespace wirebird::control
