// Two nodes behind HAProxy, which asks them for /varz.
#include "tests/cluster/mesh.hh"
#include "tests/support/http.hh"
#include "tests/support/raw_client.hh"

#include <csignal>
#include <fstream>
#include <memory>
#include <set>
#include <string>

#include <gtest/gtest.h>
#include <unistd.h>

namespace wirebird::cluster_tests {
namespace {

constexpr const char* haproxy = "/usr/sbin/haproxy";

class balancer : public testing::TestWithParam<transport> {
 protected:
  void SetUp() override {
    if (const auto why = why_not(GetParam())) GTEST_SKIP() << "important: " << *why;
    if (::access(haproxy, X_OK) != 0) GTEST_SKIP() << "important: no " << haproxy;
    for (const std::uint16_t port : monitors_)
      nodes_.add(GetParam(), {}, "http: \"127.0.0.1:" + std::to_string(port) + "\"\n");
    start_proxy();
    nodes_.settle();
    require_eventually("both nodes behind the balancer", [&] { return ids_seen().size() == 2; });
  }

  void start_proxy() {
    const std::string file = folder_.path() / "haproxy.cfg";
    std::ofstream(file) << "defaults\n mode tcp\n balance roundrobin\n option httpchk GET /varz\n"
                           " timeout connect 1s\n timeout client 60s\n timeout server 60s\n"
                           " timeout check 30s\n"  // otherwise an answer may take only 100 ms
                           " default-server check inter 100ms rise 5 fall 3\n"
                        << place("clients", clients_, {nodes_[0].port(), nodes_[1].port()})
                        << place("monitoring", monitoring_, {monitors_[0], monitors_[1]});
    proxy_ = std::make_unique<process>(std::vector<std::string>{haproxy, "-db", "-f", file});
    require_eventually("HAProxy", [&] { return can_connect("127.0.0.1", clients_); });
  }
  [[nodiscard]] std::string place(const std::string& name, std::uint16_t port,
                                  const std::array<std::uint16_t, 2>& to) const {
    std::string text = "listen " + name + "\n bind 127.0.0.1:" + std::to_string(port) + "\n";
    for (std::size_t i = 0; i < to.size(); ++i)
      text += " server n" + std::to_string(i) + " 127.0.0.1:" + std::to_string(to[i]) +
              " check port " + std::to_string(monitors_[i]) + "\n";
    return text;
  }

  [[nodiscard]] std::string page(std::size_t of, const std::string& target) const {
    return http_get("127.0.0.1", monitors_[of], target).body;
  }
  /// The servers that answer six requests through the balancer.
  [[nodiscard]] std::set<std::string> ids_seen() const {
    std::set<std::string> ids;
    for (int i = 0; i < 6; ++i)
      ids.insert(string_in(http_get("127.0.0.1", monitoring_, "/varz").body, "server_id"));
    return ids;
  }
  [[nodiscard]] std::string url() const { return "nats://127.0.0.1:" + std::to_string(clients_); }
  static std::string server_of(nats_client& client) {
    char id[64] = "";
    require_ok(natsConnection_GetConnectedServerId(client.handle(), id, sizeof id), "server");
    return id;
  }

  const std::array<std::uint16_t, 2> monitors_{free_port(), free_port()};
  const std::uint16_t clients_ = free_port();
  const std::uint16_t monitoring_ = free_port();
  scratch_folder folder_;
  mesh nodes_;
  std::unique_ptr<process> proxy_;
};

TEST_P(balancer, clients_on_different_nodes_reach_each_other) {
  for (std::size_t i = 0; i < 2; ++i) EXPECT_EQ(number_in(page(i, "/routez"), "num_routes"), 1);
  nats_client publisher(url());
  auto reader = std::make_unique<nats_client>(url());
  while (server_of(*reader) == server_of(publisher)) reader = std::make_unique<nats_client>(url());
  subscription news(*reader, "news");
  nodes_.settle();
  publisher.publish("news", "hi");
  EXPECT_EQ(data_of(news.next().get()), "hi");

  const std::size_t there = string_in(page(0, "/varz"), "server_id") == server_of(*reader) ? 0 : 1;
  const auto before = number_in(page(there, "/subsz"), "num_subscriptions");
  const subscription second(*reader, "more");
  EXPECT_TRUE(eventually(
      [&] { return number_in(page(there, "/subsz"), "num_subscriptions") == *before + 1; }));
  EXPECT_EQ(number_in(page(there, "/connz"), "num_connections"), 1);
}

TEST_P(balancer, node_that_is_down_gets_no_connections_until_it_is_back) {
  nodes_[0].stop(SIGINT);
  EXPECT_TRUE(eventually([&] {
    const auto ids = ids_seen();
    return ids.size() == 1 && !ids.contains("");
  }));
  nats_client client(url());
  client.flush();
  nodes_[0].start();
  EXPECT_TRUE(eventually([&] { return ids_seen().size() == 2; }));
  nodes_.settle();
}

INSTANTIATE_TEST_SUITE_P(on, balancer, testing::Values(transport::kernel, transport::oracle),
                         name_of);

}  // namespace
}  // namespace wirebird::cluster_tests
