#include "tests/support/process.hh"
#include "tests/support/raw_client.hh"
#include "tests/system/kernel_socket.hh"
#include "tests/system/other_network.hh"
#include "tests/system/system_test.hh"

#include <cstdlib>
#include <optional>
#include <stdexcept>

#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>

namespace wirebird::system_tests {
namespace {

constexpr const char* near_end = "wirebird3";
constexpr const char* far_end = "wirebird4";
constexpr const char* near_address = "10.224.0.1";  // the machine's own address, and the broker's
constexpr const char* far_address = "10.224.0.2";

/// What a machine does over its only card besides the broker: a session as with SSH, a name server
/// that it asks, and pings that it answers.
class host_services {
 public:
  explicit host_services(const other_network& outside)
      : names_(outside.inside([] { return kernel_socket(SOCK_DGRAM, 0); })),
        pinger_(outside.inside([] { return kernel_socket(SOCK_RAW, IPPROTO_ICMP); })) {
    const kernel_socket listener(SOCK_STREAM, 0);
    listener.bind(socket_address(near_address, 22));
    if (::listen(listener.descriptor(), 1) != 0) throw std::runtime_error("listen");
    outside_end_.emplace(
        outside.inside([] { return raw_client(near_address, 22, pings::shown, greeting::left); }));
    host_end_.emplace(::accept4(listener.descriptor(), nullptr, nullptr, SOCK_NONBLOCK),
                      pings::shown);
    names_.bind(socket_address(far_address, 53));
  }

  void expect_all_well(unsigned round) {
    const std::string text = "round " + std::to_string(round) + "\n";
    outside_end_->send(text);
    EXPECT_EQ(host_end_->read_through("\n"), text);
    host_end_->send(text);
    EXPECT_EQ(outside_end_->read_through("\n"), text);

    const kernel_socket resolver(SOCK_DGRAM, 0);
    resolver.send_to(socket_address(far_address, 53), text);
    const auto [question, from] = names_.receive();
    EXPECT_EQ(question, text);
    names_.send_to(from, "answer");
    EXPECT_EQ(resolver.receive().first, "answer");

    ping(pinger_, near_address, static_cast<std::uint16_t>(round));
  }

 private:
  kernel_socket names_;
  kernel_socket pinger_;
  std::optional<raw_client> outside_end_;
  std::optional<raw_client> host_end_;
};

/// A machine with one card and one address, for itself and for the broker.
class shared_address : public testing::TestWithParam<transport> {
 protected:
  void SetUp() override {
    if (const auto reason = why_not(GetParam())) GTEST_SKIP() << "important: " << *reason;
    run(std::string("ip link add ") + near_end + " type veth peer name " + far_end);
    outside_.emplace();
    outside_->take_interface(far_end, std::string(far_address) + "/24");
    run(std::string("ip address add ") + near_address + "/24 dev " + near_end);
    run(std::string("ip link set dev ") + near_end + " up");
    services_.emplace(*outside_);
    broker_setting setting = setting_for(GetParam());
    setting.host = near_address;
    setting.arguments = {"--nic",     std::string("af_xdp:") + near_end,
                         "--ip",      std::string(near_address) + "/24",
                         "--workers", std::to_string(workers_under_test()),
                         "--cores",   "any"};
    broker_.emplace(GetParam(), setting, std::vector<std::string>{});
  }
  void TearDown() override {
    services_.reset();
    broker_.reset();  // a server that loses its NIC exits with an error
    if (outside_) static_cast<void>(std::system((std::string("ip link del ") + near_end).c_str()));
  }

  static void run(const std::string& command) {
    ASSERT_EQ(std::system(command.c_str()), 0) << command;
  }
  [[nodiscard]] raw_client client_outside() const {
    return outside_->inside([this] { return raw_client(near_address, broker_->port()); });
  }

  std::optional<other_network> outside_;
  std::optional<host_services> services_;
  std::optional<broker_process> broker_;
};

TEST_P(shared_address, host_keeps_its_services_while_the_broker_carries_load) {
  raw_client subscriber = client_outside();
  subscriber.connect(R"({"verbose":false})");
  subscriber.send("SUB load 1\r\n");
  subscriber.connect("{}");
  raw_client publisher = client_outside();
  const std::string payload(1000, 'x');
  const std::string message = "load 1000\r\n" + payload + "\r\n";
  constexpr unsigned rounds = 20;
  constexpr unsigned messages = 100;
  std::string burst;
  for (unsigned i = 0; i < messages; ++i) burst += "PUB " + message;
  for (unsigned round = 1; round <= rounds; ++round) {
    publisher.send(burst);
    services_->expect_all_well(round);
  }
  for (unsigned i = 0; i < rounds * messages; ++i)
    ASSERT_EQ(subscriber.read_through(payload + "\r\n"), "MSG load 1 1000\r\n" + payload + "\r\n");
  broker_->child().signal(SIGINT);
  EXPECT_EQ(broker_->child().wait(), (exit_status{.code = 0, .signal = 0}));
  services_->expect_all_well(rounds + 1);
}

TEST_P(shared_address, programs_of_the_host_reach_the_broker_and_its_clients_outside) {
  raw_client outside = client_outside();
  outside.connect(R"({"verbose":false})");
  outside.send("SUB news 1\r\n");
  outside.connect("{}");
  for (const char* const address : {near_address, "127.0.0.1"}) {
    raw_client local(address, broker_->port());
    local.connect(R"({"verbose":false})");
    local.send("PUB news 2\r\nhi\r\n");
    EXPECT_EQ(outside.read_through("hi\r\n"), "MSG news 1 2\r\nhi\r\n");
  }
}

TEST_P(shared_address, killed_broker_leaves_the_card_to_the_host) {
  raw_client client = client_outside();
  broker_->child().signal(SIGKILL);
  ASSERT_TRUE(broker_->child().wait());
  services_->expect_all_well(1);
  // Its kernel tells the broker's clients, so none waits for a timeout.
  client.send("PING\r\n");
  EXPECT_EQ(client.read_until_closed(), "");
  EXPECT_FALSE(outside_->inside([this] { return can_connect(near_address, broker_->port()); }));
}

INSTANTIATE_TEST_SUITE_P(on, shared_address, testing::Values(transport::af_xdp), name_of);

}  // namespace
}  // namespace wirebird::system_tests
