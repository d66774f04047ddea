#include "tests/support/http.hh"
#include "tests/support/machine.hh"
#include "tests/support/payload.hh"
#include "tests/support/raw_client.hh"
#include "tests/system/kernel_socket.hh"
#include "tests/system/system_test.hh"

#include <array>
#include <cstdlib>
#include <iostream>
#include <memory>
#include <sstream>

#include <gmock/gmock.h>
#include <netinet/tcp.h>
#include <signal.h>

namespace wirebird::system_tests {
namespace {

using testing::HasSubstr;

/// Tests that tell the broker what to do with its device.
class with_device : public testing::TestWithParam<transport> {
 protected:
  void SetUp() override {
    if (const auto reason = why_not(GetParam())) GTEST_SKIP() << "important: " << *reason;
    system_test::end_kept_broker();
  }
  void TearDown() override {
    if (broker_ != nullptr && HasFailure()) std::cerr << log();
  }

  /// `options`: what follows the device in `--nic`.
  void start(const std::string& options, const std::vector<std::string>& more = {}) {
    broker_setting setting = setting_for(GetParam());
    setting.arguments.at(1) += options;
    broker_ = std::make_unique<broker_process>(GetParam(), setting, more);
  }
  [[nodiscard]] std::string log() const { return broker_->child().output(); }
  /// Of a broker that has ended.
  [[nodiscard]] std::uint64_t port_counter(const std::string& wanted) const {
    for (const auto& [name, number] : figures_of(log(), "Port:"))
      if (name == wanted) return number;
    return 0;
  }

  [[nodiscard]] raw_client subscriber() const {
    raw_client made(broker_->host(), broker_->port());
    made.connect(R"({"verbose":false})");
    made.send("SUB news 1\r\n");
    return made;
  }
  static void expect_echo_of_a_large_message(raw_client& client) {
    std::string payload;
    fill_payload(payload, 1, 300'000);
    client.send("PUB news 300000\r\n" + payload + "\r\n");
    const std::string wanted = "MSG news 1 300000\r\n" + payload + "\r\n";
    EXPECT_TRUE(client.read_bytes(wanted.size()) == wanted);
  }
  static void expect_jumbo_frames(raw_client& client) {
    expect_echo_of_a_large_message(client);
    tcp_info seen{};
    socklen_t size = sizeof seen;
    ASSERT_EQ(getsockopt(client.descriptor(), IPPROTO_TCP, TCP_INFO, &seen, &size), 0);
    const bool is_ipv6 = host_address(GetParam()).find(':') != std::string::npos;
    EXPECT_EQ(seen.tcpi_snd_mss, 9000U - (is_ipv6 ? 72 : 52));  // IP, TCP and timestamps
    EXPECT_GT(seen.tcpi_rcv_mss, 2048U);
  }

  std::unique_ptr<broker_process> broker_;
};

class tap_port : public with_device {};

TEST_P(tap_port, moves_large_segments_in_both_directions_unless_told_otherwise) {
  for (const bool offloads : {true, false}) {
    start(offloads ? "" : ",no_offloads");
    EXPECT_THAT(log(), HasSubstr(offloads ? "offloads: rx tx tso" : "offloads: none"));
    raw_client one = subscriber();
    expect_echo_of_a_large_message(one);
    one.reset();
    expect_clean_end(*broker_);
    EXPECT_EQ(port_counter("sent_large") > 0, offloads);
    EXPECT_EQ(port_counter("received_large") > 0, offloads);
  }
}

TEST_P(tap_port, carries_jumbo_frames) {
  start(",mtu=9000");
  raw_client one = subscriber();
  expect_jumbo_frames(one);
  one.reset();
  expect_clean_end(*broker_);
}

INSTANTIATE_TEST_SUITE_P(on, tap_port, testing::Values(transport::tap), name_of);

/// What only network cards have: drivers, cables, slots. The broker runs in a virtual machine.
class card : public with_device {
 protected:
  static const emulated_card& here() { return *card_of(GetParam()); }
  static std::string inside(const std::string& command) { return machine::running().run(command); }
  static void set_link(const char* state) {
    machine::running().tell_monitor(std::string("set_link ") + here().device + " " + state);
  }
  static void outside(const std::string& command) {
    ASSERT_EQ(std::system(command.c_str()), 0) << command;
  }
  static void set_mtu_outside(int bytes) {
    outside(std::string("ip link set dev ") + here().device + " mtu " + std::to_string(bytes));
  }
  /// As `dpdk-devbind.py --bind` does.
  static void bind_to(const std::string& driver, const emulated_card& which = here()) {
    inside(std::string("card=") + which.pci + "; cd /sys/bus/pci/devices/$card; echo " + driver +
           " >driver_override; echo $card >driver/unbind; echo $card >/sys/bus/pci/drivers_probe");
  }
  void kill_broker() {
    broker_->child().expect_kill();
    inside("killall -9 wirebird");
    EXPECT_EQ(broker_->child().wait(5 * patience), (exit_status{.code = -1, .signal = SIGKILL}));
  }
};

TEST_P(card, carries_jumbo_frames_over_a_pulled_cable_and_has_its_offloads_after_a_kill) {
  start(",mtu=9000");
  set_mtu_outside(9000);
  raw_client one = subscriber();
  expect_jumbo_frames(one);

  set_link("off");
  one.send("PUB news 4\r\nlate\r\n");
  EXPECT_FALSE(can_connect(broker_->host(), broker_->port(), milliseconds(300)));
  set_link("on");
  EXPECT_EQ(one.read_through("late\r\n"), "MSG news 1 4\r\nlate\r\n");

  kill_broker();
  start("");
  const bool has_tso = GetParam() != transport::e1000e;  // DPDK's driver offers none
  EXPECT_THAT(log(),
              HasSubstr(std::string("MTU 1500, offloads: rx tx") + (has_tso ? " tso" : "\n")));
  raw_client next = subscriber();
  expect_echo_of_a_large_message(next);
  next.reset();
  expect_clean_end(*broker_);
  EXPECT_EQ(port_counter("sent_large") > 0, has_tso);
  set_mtu_outside(1500);
}

WIREBIRD_ON_EVERY_CARD(card);

/// The client is in the virtual machine, whose kernel has VLANs for certain. It drives another
/// card, which a bridge out here connects with the broker's device.
class vlan : public card {
 protected:
  /// `device`: the end of the broker's wire out here. returns: the broker's log.
  static std::string echo_through(const std::string& binary, const std::string& nic,
                                  const std::string& device) {
    process broker({binary, "-D", "--nic", nic + ",vlan=5", "--ip", "10.227.0.2/24", "--workers",
                    "1", "--cores", "any", "--idle", "adaptive"});
    require_eventually(
        "the broker", [&] { return broker.output().find("Server is ready") != std::string::npos; },
        5 * patience);
    const emulated_card& peer =
        GetParam() == transport::virtio ? virtio_card_with_2_queues : virtio_card;
    bind_to("virtio-pci", peer);
    // The bridge cuts and sums as the broker has asked, so the client sees if it has asked wrongly.
    outside("ip link add trunk up type bridge && ip link set " + device +
            " master trunk && ip link set " + peer.device + " master trunk && ethtool -K " +
            peer.device + " tx off >/dev/null");
    raw_client client = machine::running().shell();
    client.send(
        "ip link set eth1 up; vconfig add eth1 5; ip link set eth1.5 up; "
        "ip address add 10.227.0.1/24 dev eth1.5; ip address add 10.227.0.9/32 dev eth1; "
        // The broker also announces itself, and eth1 sees that: only an answer to .9 counts.
        "until arping -q -c 1 -w 1 -I eth1.5 10.227.0.2; do :; done; "
        "arping -c 1 -w 1 -s 10.227.0.9 -I eth1 10.227.0.2; exec nc 10.227.0.2 4222\n");
    EXPECT_THAT(client.read_through("INFO"), HasSubstr("Received 0 ")) << "without a tag";
    client.connect(R"({"verbose":false})");
    client.send("SUB news 1\r\n");
    expect_echo_of_a_large_message(client);
    broker.signal(SIGINT);
    EXPECT_EQ(broker.wait(5 * patience), (exit_status{.code = 0, .signal = 0}));
    outside("ip link del trunk");
    bind_to("vfio-pci", peer);
    return broker.output();
  }
};

TEST_P(vlan, carries_large_segments_and_nothing_untagged) {
  static_cast<void>(machine::running());
  EXPECT_THAT(
      echo_through(machine::broker_inside(), std::string("pci:") + here().pci, here().device),
      testing::ContainsRegex("received_other_vlan=[1-9]"));
  if (GetParam() != transport::virtio) return;
  EXPECT_THAT(echo_through(setting_for(transport::tap).binary, "tap:tagged", "tagged"),
              testing::ContainsRegex("received_large=[1-9]"));
}

WIREBIRD_ON_EVERY_CARD(vlan);

/// The machine's only card, with one address for its kernel and for two workers.
class shared_card : public card {
 protected:
  static raw_client shell_session() {
    constexpr std::uint16_t shell_port = 7;
    return {here().inside(), shell_port, pings::shown, greeting::left};
  }

  /// A session as with SSH, a name that the machine looks up, and a ping that it answers.
  static void expect_services(raw_client& session, std::uint16_t round) {
    const kernel_socket names(SOCK_DGRAM, 0);
    names.bind(socket_address(here().outside().c_str(), 53));
    session.send("nslookup -type=a -timeout=30 -retry=6 wirebird.test " + here().outside() +
                 "; echo done\n");
    auto [message, asker] = names.receive();
    // The question becomes a response with one address record (RFC 1035 4.1).
    message.at(2) = '\x81';
    message.at(7) = 1;
    message.append("\xc0\x0c\0\1\0\1\0\0\0\0\0\4\xc0\0\2\7", 16);
    names.send_to(asker, message);
    EXPECT_THAT(session.read_through("done\n"), HasSubstr("192.0.2.7"));
    ping(kernel_socket(SOCK_RAW, IPPROTO_ICMP), here().inside().c_str(), round);
  }

  /// A hash chooses the worker, so this many connections reach both.
  static void expect_every_listener_on_every_worker() {
    for (int i = 0; i < 16; ++i) {
      EXPECT_THAT(raw_client(here().inside(), 4222).info(), HasSubstr("client_id"));
      EXPECT_TRUE(can_connect(here().inside(), 6222, patience));
      EXPECT_EQ(http_get(here().inside(), 8222, "/").status, 503)
          << "no wirebird-control is inside";
    }
  }
};

TEST_P(shared_card, host_keeps_its_services_beside_load_and_gets_the_card_back_after_a_kill) {
  start(",host=lan0", {"-m", "8222", "--cluster", "nats://0.0.0.0:6222", "--cluster_name", "one"});
  EXPECT_THAT(log(), HasSubstr("2 queues for 2 workers"));
  raw_client session = shell_session();
  raw_client client = subscriber();
  const std::string payload = std::string(1000, 'x') + "\r\n";
  std::string burst;
  for (int i = 0; i < 50; ++i) burst += "PUB news 1000\r\n" + payload;
  constexpr std::uint16_t rounds = 5;
  for (std::uint16_t round = 1; round <= rounds; ++round) {
    client.send(burst);
    expect_services(session, round);
  }
  for (int i = 0; i < rounds * 50; ++i)
    ASSERT_EQ(client.read_through(payload), "MSG news 1 1000\r\n" + payload);

  expect_every_listener_on_every_worker();
  session.send("exec nc " + here().inside() + " 4222\n");  // a program of the machine itself
  EXPECT_THAT(session.read_through("\r\n"), HasSubstr("client_id"));

  kill_broker();
  bind_to("virtio-pci");
  inside("ip address add " + here().inside() + "/24 dev eth1; ip link set eth1 up");
  require_eventually("the kernel's driver", [] { return can_connect(here().inside(), 7); });
  raw_client afterwards = shell_session();
  expect_services(afterwards, rounds + 1);
  bind_to("vfio-pci");
}

INSTANTIATE_TEST_SUITE_P(through, shared_card, testing::Values(transport::virtio_2_queues),
                         name_of);

/// The machine has two NUMA nodes with one CPU each.
class two_nodes : public card {
 protected:
  void start_on(const emulated_card& on, const std::vector<std::string>& placement) {
    broker_setting setting = setting_for(GetParam());
    setting.host = on.inside();
    setting.arguments = {
        "--nic", std::string("pci:") + on.pci, "--ip", on.inside() + "/24", "--idle", "adaptive"};
    broker_ = std::make_unique<broker_process>(GetParam(), setting, placement);
    EXPECT_THAT(log(), testing::Not(testing::ContainsRegex("WRN[^\n]*(NUMA|huge)")));
  }

  /// Pages on each node, in the broker's mappings that match this pattern (numa(7)).
  static std::array<unsigned long, 2> pages_of(const std::string& pattern) {
    std::istringstream words(inside("grep -E '" + pattern + "' /proc/$(pidof wirebird)/numa_maps"));
    std::array<unsigned long, 2> pages{};
    for (std::string word; words >> word;)
      if (word[0] == 'N') pages.at(std::stoul(word.substr(1))) += std::stoul(word.substr(3));
    return pages;
  }
  static constexpr const char* frames = " huge ";
  static constexpr const char* tables =
      "(local|default) anon=([5-9]|[0-9]{2,})[0-9]{2} ";  // 2 MB and more

  void expect_end_without_card() {
    EXPECT_EQ(broker_->child().wait(5 * patience), (exit_status{.code = 69, .signal = 0}));
    EXPECT_THAT(log(), HasSubstr("is gone"));
  }
};

TEST_P(two_nodes, each_worker_has_frames_and_tables_on_its_node_until_the_driver_is_unbound) {
  start_on(here(), {"--workers", "2", "--cores", "0,1"});
  EXPECT_THAT(pages_of(frames), testing::Each(testing::Ge(10U))) << "a pool takes 20 MiB and more";
  EXPECT_THAT(pages_of(tables), testing::Each(testing::Ge(500U)));
  bind_to("vfio-pci");
  expect_end_without_card();
}

TEST_P(two_nodes, worker_is_on_the_node_of_its_card_until_that_is_unplugged) {
  const std::string address = card_on_node_1.pci;
  const std::string plan =
      inside("wirebird --topology --workers 1 --ip 10.226.5.2/24 --nic pci:" + address);
  EXPECT_THAT(plan, HasSubstr("Worker 0: CPU 1, core 1, node 1"));
  EXPECT_THAT(plan, HasSubstr("the NIC is on node 1"));

  start_on(card_on_node_1, {"--workers", "1"});
  EXPECT_THAT(inside("cat /proc/$(pidof wirebird)/task/*/status"),
              HasSubstr("Cpus_allowed_list:\t1\n"));
  EXPECT_THAT(pages_of(frames), testing::ElementsAre(0U, testing::Ge(10U)));
  EXPECT_GE(pages_of(tables)[1], 500U);

  const raw_client connected = subscriber();
  machine::running().tell_monitor(std::string("device_del ") + card_on_node_1.device + "-card");
  expect_end_without_card();
  EXPECT_TRUE(eventually(
      [&] { return inside("ls /sys/bus/pci/devices").find(address) == std::string::npos; }));
}

INSTANTIATE_TEST_SUITE_P(through, two_nodes, testing::Values(transport::virtio), name_of);

}  // namespace
}  // namespace wirebird::system_tests
