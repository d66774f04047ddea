#include "dataplane/port/nic_spec.hh"

#include <array>
#include <string_view>

#include <gtest/gtest.h>

namespace wirebird::port {
namespace {

TEST(nic_spec, turns_the_send_limit_off) {
  EXPECT_TRUE(parse_nic_spec("af_xdp:eth0")->limits_sending);
  EXPECT_FALSE(parse_nic_spec("af_xdp:eth0,no_send_limit")->limits_sending);
}

TEST(nic_spec, tap_with_a_name_is_read) {
  for (const std::string_view name : {"wirebird0", "a", "x.y-z_0", "fifteen-bytes-0"}) {
    const auto result = parse_nic_spec("tap:" + std::string(name));
    ASSERT_TRUE(result) << result.error();
    EXPECT_EQ(result->name, name);
  }
}

TEST(nic_spec, names_that_the_kernel_or_dpdk_would_not_take_as_written_are_refused) {
  for (const std::string_view name :
       {".", "..", "a/b", "a:b", "a b", "wb%d", "a=b", "[a]", "a\tb", "a\x7f", "\xc3\xa4"}) {
    const auto result = parse_nic_spec("tap:" + std::string(name));
    EXPECT_FALSE(result) << name;
    EXPECT_NE(result.error_or("").find("not a name"), std::string::npos) << result.error_or("");
  }
}

TEST(nic_spec, af_xdp_has_an_interface_and_options) {
  const auto plain = parse_nic_spec("af_xdp:eth1");
  ASSERT_TRUE(plain) << plain.error();
  EXPECT_EQ(plain->kind, nic_kind::af_xdp);
  EXPECT_EQ(plain->name, "eth1");
  EXPECT_FALSE(plain->zero_copy);
  EXPECT_FALSE(plain->queues_chosen);
  EXPECT_EQ(plain->busy_budget, 0U);

  const auto all = parse_nic_spec("af_xdp:eth1,queue=3,busy_budget=64,zero_copy");
  ASSERT_TRUE(all) << all.error();
  EXPECT_TRUE(all->zero_copy);
  EXPECT_TRUE(all->queues_chosen);
  EXPECT_EQ(all->first_queue, 3U);
  EXPECT_EQ(all->busy_budget, 64U);
}

TEST(nic_spec, pci_addresses_get_their_domain_and_lower_case) {
  for (const std::string_view text : {"pci:0000:0A:1f.7", "pci:0a:1f.7", "pci:0000:0a:1f.7"}) {
    const auto result = parse_nic_spec(text);
    ASSERT_TRUE(result) << result.error();
    EXPECT_EQ(result->kind, nic_kind::pci);
    EXPECT_EQ(result->name, "0000:0a:1f.7");
  }
}

TEST(nic_spec, pci_device_may_have_an_interface_for_the_host) {
  const auto result = parse_nic_spec("pci:0a:1f.7,host=lan0");
  ASSERT_TRUE(result) << result.error();
  EXPECT_EQ(result->name, "0000:0a:1f.7");
  EXPECT_EQ(result->host, "lan0");
}

TEST(nic_spec, routes_are_limited_and_do_not_reach_the_driver) {
  std::string text = "vdev:net_a,b=[1,2]";
  for (std::size_t i = 0; i < static_routes_max; ++i)
    text += ",route=10.1." + std::to_string(i) + ".0/24@10.0.0.1";
  const auto full = parse_nic_spec(text + ",c=3");
  ASSERT_TRUE(full) << full.error();
  EXPECT_EQ(full->arguments, "b=[1,2],c=3");
  EXPECT_EQ(full->routes.size(), static_routes_max);
  EXPECT_TRUE(
      parse_nic_spec(text + ",route=::/0@fe80::1").error_or("").ends_with("at most 64 routes"));
}

TEST(nic_spec, several_pci_addresses_make_a_bond) {
  const auto plain = parse_nic_spec("pci:01:00.0+0000:01:00.1");
  ASSERT_TRUE(plain) << plain.error();
  EXPECT_EQ(plain->bond, bond_mode::active_backup);
  EXPECT_EQ(plain->pci_addresses, (std::vector<std::string>{"0000:01:00.0", "0000:01:00.1"}));
  EXPECT_EQ(shown(*plain), "bond 0000:01:00.0+0000:01:00.1");

  const auto lacp = parse_nic_spec("pci:01:00.0+01:00.1,bond=lacp");
  ASSERT_TRUE(lacp) << lacp.error();
  EXPECT_EQ(lacp->bond, bond_mode::lacp);
}

TEST(nic_spec, virtual_devices_keep_their_arguments) {
  const auto result = parse_nic_spec("vdev:net_af_packet0,iface=eth1,qpairs=2");
  ASSERT_TRUE(result) << result.error();
  EXPECT_EQ(result->kind, nic_kind::vdev);
  EXPECT_EQ(result->name, "net_af_packet0");
  EXPECT_EQ(result->arguments, "iface=eth1,qpairs=2");
}

TEST(nic_spec, refusals_say_what_is_wrong) {
  struct row {
    std::string_view text;
    std::string_view part;
  };
  for (const row& wanted :
       {row{"", "expected tap:NAME"},
        row{"eth0", "expected tap:NAME"},
        row{"tap:", "the name is missing"},
        row{"af_xdp:,zero_copy", "the name is missing"},
        row{"tap:sixteen-bytes-00", "at most 15 bytes, this one has 16"},
        row{"af_xdp:eth1,queue=-1", "queue is a number of at most 1023"},
        row{"af_xdp:eth1,busy_budget=x", "busy_budget is a number of at most 65535"},
        row{"af_xdp:eth1,copy", "unknown option copy"},
        row{"pci:0000:00:04.8", "not the address of a PCI device"},
        row{"pci:eth1", "not the address of a PCI device"},
        row{"pci:", "not the address"},
        row{"pci:0a:1f.7,host=", "the name is missing"},
        row{"pci:0a:1f.7,queue=1", "driver.KEY=VALUE, vlan=N, host=INTERFACE, route="},
        row{"tap:a,b", "unknown option b; there are vlan=N, route=NETWORK@GATEWAY, ecn, mtu=N"},
        row{"tap:a,vlan=0", "from 1 to 4094"},
        row{"tap:a,vlan=4095", "from 1 to 4094"},
        row{"af_xdp:eth1,vlan=5", "name its VLAN interface"},
        row{"tap:a,mtu=575", "from 576 to 9216"},
        row{"pci:0a:1f.7,mtu=9217", "from 576 to 9216"},
        row{"pci:0a:1f.7+", "not the address of a PCI device"},
        row{"pci:0a:1f.7+0000:0A:1f.7", "0000:0a:1f.7 is named twice"},
        row{"pci:01:00.0+01:00.1+01:00.2+01:00.3+01:00.4", "at most 4 members"},
        row{"pci:0a:1f.7,bond=lacp", "a bond needs several devices"},
        row{"pci:01:00.0+01:00.1,bond=4", "bond is active-backup or lacp"},
        row{"pci:0a:1f.7,large_llq_hdr=1", "driver.KEY=VALUE"},
        row{"pci:0a:1f.7,driver.a", "is driver.KEY=VALUE"},
        row{"pci:0a:1f.7,driver.=1", "is driver.KEY=VALUE"},
        row{"pci:0a:1f.7,driver.a=1/class=eth", "is driver.KEY=VALUE"},
        row{"pci:0a:1f.7,vf=01:00.0", "unknown option vf"},
        row{"pci:0a:1f.7,lro,host=lan0", "lro does not work with host="},
        row{"vmbus:eth1", "not the UUID of a VMBus device"},
        row{"vmbus:f8615163-0001-1000-2000-6045bd00000g", "not the UUID"},
        row{"vmbus:f8615163-0001-1000-2000-6045bd000001,vf=x", "vf is the address"},
        row{"af_xdp:eth1,mtu=9000", "from 576 to 3300"},
        row{"pci:0a:1f.7,rx_ring=1000", "rx_ring is a power of two from 128 to 8192"},
        row{"virtio_user:/a,tx_ring=64", "tx_ring is a power of two"},
        row{"tap:a,rx_ring=512", "unknown option rx_ring"},
        row{"tap:a,route", "is not NETWORK/LENGTH@GATEWAY"},
        row{"tap:a,route=10.1.0.0/33@10.0.0.1", "is not NETWORK/LENGTH@GATEWAY"},
        row{"vdev:net_a,route=10.1.0.0/16", "is not NETWORK/LENGTH@GATEWAY"},
        row{"tap:a,route=10.1.0.0/16@fe80::1", "mixes IPv4 and IPv6"},
        row{"tap:a,route=10.1.3.0/23@10.0.0.1", "its network is 10.1.2.0"},
        row{"tap:a,route=::/0@fe80::1,route=::/0@fe80::2", "repeats the network"},
        row{"pci:0a:1f.7,fec=on", "fec is off, auto, baser or rs"},
        row{"pci:0a:1f.7,speed=25G", "speed is a number of Mbit/s"},
        row{"pci:0a:1f.7,no_autoneg", "no_autoneg needs speed=N"},
        row{"pci:01:00.0+01:00.1,lacp_rate=fast", "lacp_rate needs bond=lacp"},
        row{"pci:01:00.0+01:00.1,bond=lacp,lacp_rate=1", "lacp_rate is fast or slow"},
        row{"pci:0a:1f.7,pause", "pause is off, rx, tx or on"},
        row{"virtio_user:,server", "the path is missing"},
        row{"virtio_user:/a,queues=9", "from 1 to 8"},
        row{"virtio_user:/a,mac=01:00:00:00:00:01", "mac is a unicast address"},
        row{"virtio_user:/a,pause=on", "there are server, queues=N"},
        row{"vdev:net_memif0,id=1,peer_offloads", "is for net_vhost"},
        row{"vdev:eth1", "not a virtual device of DPDK"}}) {
    const auto result = parse_nic_spec(wanted.text);
    EXPECT_FALSE(result) << wanted.text;
    EXPECT_NE(result.error_or("").find(wanted.part), std::string::npos) << result.error_or("");
  }
}

}  // namespace
}  // namespace wirebird::port
