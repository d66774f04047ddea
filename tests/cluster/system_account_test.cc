// Requests to servers: one on any node gets an answer from every node, whatever server that is.
#include "tests/cluster/mesh.hh"
#include "tests/support/raw_client.hh"

#include <regex>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::cluster_tests {
namespace {

constexpr const char* with_operators =
    "accounts { $SYS { users = [{user: sys, password: sys}] } }\n";

/// A client of the system account on one node.
class operator_client {
 public:
  explicit operator_client(const node& at) : client_(at.host(), at.port()) {
    static_cast<void>(client_.connect(
        R"({"verbose":false,"headers":true,"no_responders":true,"user":"sys","pass":"sys"})"));
    static_cast<void>(ask("SUB answers.* 1\r\n"));
  }

  /// Sends one request and waits up to a second. returns: ids of the servers whose answers came, as
  /// many as `expected` if they did.
  std::vector<std::string> servers_that_answer(const std::string& subject, std::size_t expected) {
    const std::string reply = "answers." + std::to_string(++requests_);
    const std::regex answer("MSG " + reply +
                            " [^\r]*\r\n\\{\"server\":\\{[^}]*\"id\":\"(N[A-Z2-7]+)\"");
    std::string text = ask("PUB " + subject + " " + reply + " 0\r\n\r\n");
    std::vector<std::string> ids;
    static_cast<void>(eventually(
        [&] {
          text += ask("");
          ids.clear();
          for (std::sregex_iterator at(text.begin(), text.end(), answer), end; at != end; ++at)
            ids.push_back((*at)[1]);
          return ids.size() >= expected;
        },
        seconds(1)));
    return ids;
  }

 private:
  /// returns: what comes until the PONG behind these operations.
  std::string ask(const std::string& operations) {
    client_.send(operations + "PING\r\n");
    return client_.read_through("PONG\r\n");
  }

  raw_client client_;
  int requests_ = 0;
};

class system_account : public testing::TestWithParam<transport> {
 protected:
  void SetUp() override {
    if (const auto why = why_not(GetParam())) GTEST_SKIP() << "important: " << *why;
    if (const auto why = why_not(transport::oracle)) GTEST_SKIP() << "important: " << *why;
    for (const std::string& binary : peer_binaries())
      nodes_.add(transport::oracle, binary, with_operators);
    nodes_.add(GetParam(), {}, with_operators);
    const bool is_only_one = GetParam() == transport::tap;  // there is one device
    if (!is_only_one) nodes_.add(GetParam(), {}, with_operators);
    nodes_.settle();
  }

  mesh nodes_;
};

TEST_P(system_account, request_on_any_node_is_answered_by_every_node_once) {
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    operator_client client(nodes_[i]);
    for (const char* const subject : {"$SYS.REQ.SERVER.PING", "$SYS.REQ.SERVER.PING.VARZ"}) {
      std::vector<std::string> ids;
      // A node announces its services some time after it has joined.
      EXPECT_TRUE(eventually([&] {
        ids = client.servers_that_answer(subject, nodes_.size());
        return ids.size() >= nodes_.size();
      })) << subject
          << " on node " << i << ": " << ids.size();
      EXPECT_EQ(std::set(ids.begin(), ids.end()).size(), ids.size());
    }
  }
}

TEST_P(system_account, request_to_one_server_is_answered_on_every_node) {
  std::vector<std::string> ids;
  operator_client first(nodes_[0]);
  ASSERT_TRUE(eventually([&] {
    ids = first.servers_that_answer("$SYS.REQ.SERVER.PING", nodes_.size());
    return ids.size() == nodes_.size();
  }));
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    operator_client client(nodes_[i]);
    for (const std::string& id : ids)
      EXPECT_TRUE(eventually([&] {
        return client.servers_that_answer("$SYS.REQ.SERVER." + id + ".HEALTHZ", 1) ==
               std::vector{id};
      })) << "on node "
          << i;
  }
}

INSTANTIATE_TEST_SUITE_P(on, system_account,
                         testing::Values(transport::kernel, transport::tap, transport::oracle),
                         name_of);

}  // namespace
}  // namespace wirebird::cluster_tests
