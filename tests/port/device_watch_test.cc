#include "dataplane/port/device/device_watch.hh"

#include "dataplane/port/device/interface_drops.hh"
#include "tests/port/child.hh"
#include "tests/port/kernel_side.hh"
#include "tests/port/open_port.hh"

#include <chrono>
#include <string>

#include <poll.h>

// DPDK's own way to tell that a device on a bus is gone, as its VFIO code calls it; tests see no
// header of DPDK. The event is RTE_DEV_EVENT_REMOVE.
extern "C" void rte_dev_event_callback_process(const char* device, int event);

namespace wirebird::port::testing {
namespace {

using std::chrono::seconds;
using std::chrono::steady_clock;

/// As the main thread waits for it.
bool is_soon_gone(port& open) {
  pollfd watched{open.device_descriptor(), POLLIN, 0};
  const auto deadline = steady_clock::now() + seconds(10);
  while (!open.is_gone() && steady_clock::now() < deadline) poll(&watched, 1, 1000);
  return open.is_gone();
}

/// Times that a worker with nothing to do is back from its sleep within half a second.
int naps_of(packet_queue& queue) {
  int naps = 0;
  const auto end = steady_clock::now() + std::chrono::milliseconds(500);
  for (frame one; steady_clock::now() < end; ++naps) {
    EXPECT_EQ(queue.receive({&one, 1}), 0U);
    queue.wait(std::chrono::milliseconds(10));
  }
  return naps;
}

class device_that_goes : public tap_test {};

TEST_F(device_that_goes, deleted_tap_device_is_noticed_and_no_worker_spins) {
  in_child([] {
    const auto open = open_port(options_for("wbg0"));
    EXPECT_FALSE(open->is_gone());
    ASSERT_TRUE(ip("link del wbg0"));
    EXPECT_TRUE(is_soon_gone(*open));
    EXPECT_LT(naps_of(open->queue(0)), 100);
  });
}

TEST_F(device_that_goes, interface_under_af_xdp_or_af_packet_is_noticed_with_its_peer) {
  for (const std::string nic : {"af_xdp:wbg1", "vdev:net_af_packet0,iface=wbg1"}) {
    ASSERT_TRUE(ip("link add wbg1 type veth peer name wbg2"));
    ASSERT_TRUE(ip("link set wbg1 up"));
    ASSERT_TRUE(ip("link set wbg2 up"));
    in_child([&nic] {
      const auto open = open_port(options_for_nic(nic));
      EXPECT_FALSE(open->is_gone());
      ASSERT_TRUE(ip("link del wbg2"));
      EXPECT_TRUE(is_soon_gone(*open)) << nic;
    });
  }
}

TEST_F(device_that_goes, an_interface_in_another_network_namespace_is_gone) {
  in_child([] {
    const auto open = open_port(options_for("wbg0"));
    const lasting_child elsewhere([] { ASSERT_FALSE(enter_own_network()); });
    ASSERT_TRUE(elsewhere.is_ready());
    ASSERT_TRUE(ip("link set wbg0 netns " + std::to_string(elsewhere.process())));
    EXPECT_TRUE(is_soon_gone(*open));
  });
}

TEST_F(device_that_goes, a_link_that_is_down_a_new_name_and_a_bridge_that_is_left_are_survived) {
  in_child([] {
    const auto open = open_port(options_for("wbg0"));
    ASSERT_TRUE(ip("link set wbg0 down"));
    ASSERT_TRUE(ip("link set wbg0 name wbg9"));
    ASSERT_TRUE(ip("link set wbg9 up"));
    if (ip("link add wbgbr type bridge")) {  // not every kernel has them
      ASSERT_TRUE(ip("link set wbg9 master wbgbr"));
      ASSERT_TRUE(ip("link set wbg9 nomaster"));
      ASSERT_TRUE(ip("link del wbgbr"));
    }
    EXPECT_FALSE(open->is_gone());
    ASSERT_TRUE(ip("link del wbg9"));
    EXPECT_TRUE(is_soon_gone(*open));
  });
}

TEST_F(device_that_goes, removal_from_the_machine_is_noticed_where_dpdk_tells) {
  in_child([] {
    const auto open = open_port(options_for_nic("vdev:net_null0,no-rx=1"));
    EXPECT_FALSE(open->is_gone());
    rte_dev_event_callback_process("net_null0", 1);
    EXPECT_TRUE(is_soon_gone(*open));
  });
}

TEST_F(device_that_goes, packets_that_the_tap_queue_had_no_room_for_are_losses) {
  in_child([] {
    const auto open = open_port(options_for("wbg0"));
    ASSERT_TRUE(ip("addr add 10.222.0.1/24 dev wbg0"));
    ASSERT_TRUE(ip("neigh add 10.222.0.2 dev wbg0 lladdr " + to_string(open->queue(0).mac())));
    const udp_socket sender;
    for (int i = 0; i < 10'000; ++i) static_cast<void>(sender.send_to("10.222.0.2", 4222, "x"));
    EXPECT_GT(open->losses().missed, 0U);
  });
}

TEST(interface_drops, are_read_from_the_line_of_the_interface) {
  const std::string text =
      "Inter-|   Receive                            |  Transmit\n"
      " face |bytes    packets errs drop fifo frame compressed multicast|bytes ...\n"
      "    lo:    1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16\n"
      "  wb10: 1 2 3 4 5 6 7 8 9 10 11 77 13 14 15 16\n"
      "   wb1:1 2 3 4 5 6 7 8 9 10 11 99 13 14 15 16\n"
      "cut: 1 2 3\n";
  EXPECT_EQ(send_drops_in(text, "wb1"), 99U);
  EXPECT_EQ(send_drops_in(text, "wb10"), 77U);
  EXPECT_EQ(send_drops_in(text, "wb"), 0U);
  EXPECT_EQ(send_drops_in(text, "cut"), 0U);
  EXPECT_EQ(send_drops_in("", "wb1"), 0U);
}

}  // namespace
}  // namespace wirebird::port::testing
