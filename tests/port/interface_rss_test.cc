// No virtual interface has RSS, so this program plays the driver.
#include "dataplane/port/device/interface_rss.hh"

#include "dataplane/port/device/interface_facts.hh"

#include <cstring>

#include <gtest/gtest.h>
#include <linux/ethtool.h>

namespace wirebird::port {

bool ask_ethtool(const std::string& name, void* command) {
  auto& header = *static_cast<ethtool_rxfh*>(command);
  if (header.cmd != ETHTOOL_GRSSH || name == "silent") return false;
  if (header.indir_size == 0) {
    header.indir_size = name == "odd_table" ? 3 : 4;
    header.key_size = name == "no_key" ? 0 : 40;
    return true;
  }
  header.hfunc = name == "crc" ? 4 : 1;
  for (std::uint32_t i = 0; i < header.indir_size; ++i) header.rss_config[i] = 3 - i;
  std::memset(&header.rss_config[header.indir_size], 0xab, header.key_size);
  return true;
}

namespace {

TEST(interface_rss, has_the_key_and_the_table_of_the_driver) {
  const rss_layout layout = rss_of_interface("eth0");
  EXPECT_EQ(layout.table, (std::vector<std::uint16_t>{3, 2, 1, 0}));
  rss_key key{};
  std::memset(key.data(), 0xab, 40);
  EXPECT_EQ(layout.key, key);
}

TEST(interface_rss, is_unknown_unless_we_can_compute_the_same) {
  for (const char* const name : {"silent", "odd_table", "no_key", "crc"})
    EXPECT_TRUE(rss_of_interface(name).table.empty()) << name;
}

}  // namespace
}  // namespace wirebird::port
