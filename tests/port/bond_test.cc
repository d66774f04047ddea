// DPDK's bonding driver, with null devices and tests/nics/harsh_members.cc in place of NICs.
#include "dataplane/port/eal.hh"
#include "dataplane/port/ethdev/nic.hh"
#include "dataplane/port/port_queue.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <thread>

#include <gtest/gtest.h>

namespace wirebird::port {
namespace {

/// Sends until the member has sent a packet. The bond learns of its links on another thread.
bool sends_through(const std::string& member, const driver& bond, port_queue& queue) {
  const auto has_sent = [&member](const nic_statistic& each) {
    return each.device == member && each.name == "tx_good_packets" && each.value > 0;
  };
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  while (std::chrono::steady_clock::now() < deadline) {
    frame one = queue.frames().take();
    std::ranges::fill(one.append(60), std::uint8_t{0xff});
    static_cast<void>(queue.send({&one, 1}));
    if (std::ranges::any_of(bond.statistics(), has_sent)) return true;
    std::this_thread::yield();
  }
  return false;
}

bool all_links_come_up(const driver& bond) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  while (!std::ranges::all_of(bond.links(), &link_state::is_up)) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::yield();
  }
  return true;
}

TEST(bond, continues_until_its_last_member_is_removed) {
  eal_options options;
  options.no_huge = true;
  options.ordinary_bytes = std::size_t{64} << 20;
  const auto dpdk = eal::start(options).value_or(nullptr);
  ASSERT_NE(dpdk, nullptr);
  nic_spec spec;
  spec.kind = nic_kind::pci;
  spec.bond = bond_mode::active_backup;
  spec.pci_addresses = {"net_null0", "net_null1", "net_null2"};
  for (const std::string& name : spec.pci_addresses)
    ASSERT_EQ(rte_eal_hotplug_add("vdev", name.c_str(), "no-rx=1"), 0);
  const std::array pools{frame_pool_dpdk::make(0, {.frames = 8192}, -1).value_or(nullptr)};
  const auto bond = nic::attach(spec, {}, 1, dpdk->log()).value_or(nullptr);
  ASSERT_NE(bond, nullptr);
  ASSERT_EQ(bond->start(pools, {}, dpdk->log()), "");
  ASSERT_TRUE(all_links_come_up(*bond));
  const auto watch = bond->watch();
  port_queue queue({.queue = &bond->queue(0)}, bond->facts(), *pools[0]);

  for (std::size_t i = 0; i < spec.pci_addresses.size(); ++i) {
    const bool is_last = i + 1 == spec.pci_addresses.size();
    ASSERT_TRUE(sends_through(spec.pci_addresses[i], *bond, queue)) << i;
    EXPECT_TRUE(bond->links()[i].is_active);
    rte_dev_event_callback_process(spec.pci_addresses[i].c_str(), RTE_DEV_EVENT_REMOVE);
    EXPECT_EQ(watch->is_gone(), is_last);
    EXPECT_EQ(bond->remove_members(watch->events().failed).has_value(), !is_last);
    EXPECT_TRUE(bond->links()[i].has_failed);
    EXPECT_FALSE(bond->links()[i].is_up);
  }
}

}  // namespace
}  // namespace wirebird::port
