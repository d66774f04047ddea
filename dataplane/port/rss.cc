#include "dataplane/port/rss.hh"

#include "dataplane/base/result.hh"
#include "dataplane/port/mbuf_layout.hh"
#include "dataplane/port/offload/headers.hh"

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <utility>
#include <vector>

#include <rte_ethdev.h>
#include <rte_version.h>

namespace wirebird::port {

namespace {

constexpr std::uint64_t four_tuples = RTE_ETH_RSS_NONFRAG_IPV4_TCP | RTE_ETH_RSS_NONFRAG_IPV6_TCP;
/// Larger tables than any device of DPDK 22.11 has would not fit its own array either.
constexpr std::uint16_t table_entries_max = RTE_ETH_RSS_RETA_SIZE_512;
/// A device may write as much key as it has. DPDK passes the length in 8 bits.
constexpr std::uint8_t key_bytes_max = 255;

/// Drivers that do not say have the usual length.
std::uint8_t key_bytes_of(const rte_eth_dev_info& info) noexcept {
  constexpr std::uint8_t usual = 40;
  return info.hash_key_size == 0 ? usual : info.hash_key_size;
}

using table = std::vector<rte_eth_rss_reta_entry64>;

constexpr std::size_t group_entries = RTE_ETH_RETA_GROUP_SIZE;

table empty_table(std::size_t entries) {
  table made((entries + group_entries - 1) / group_entries);
  for (std::size_t entry = 0; entry < entries; ++entry)
    made[entry / group_entries].mask |= std::uint64_t{1} << (entry % group_entries);
  return made;
}

std::uint16_t& queue_in(table& all, std::size_t entry) {
  return all[entry / group_entries].reta[entry % group_entries];
}

}  // namespace

bool ask_for_rss(rte_eth_conf& wanted, const rte_eth_dev_info& can, const rss_key& key) noexcept {
  const std::uint64_t hashes = can.flow_type_rss_offloads & four_tuples;
  if ((hashes & RTE_ETH_RSS_NONFRAG_IPV4_TCP) == 0) return false;
  wanted.rxmode.mq_mode = RTE_ETH_MQ_RX_RSS;
  wanted.rx_adv_conf.rss_conf.rss_hf = hashes;
  if (key_bytes_of(can) > key.size()) return true;  // the device keeps its own
  // DPDK does not write to it.
  wanted.rx_adv_conf.rss_conf.rss_key = const_cast<std::uint8_t*>(key.data());
  // From 23.11 on DPDK accepts only the length that the driver names, even if that is 0.
  wanted.rx_adv_conf.rss_conf.rss_key_len = can.hash_key_size;
  return true;
}

namespace {

/// Once more, for drivers that do not look at what they are configured with.
void set_hash(std::uint16_t device, const rte_eth_dev_info& info, const rss_key& key) {
  rte_eth_conf wanted{};
  if (!ask_for_rss(wanted, info, key)) return;
  rte_eth_rss_conf& hash = wanted.rx_adv_conf.rss_conf;
  // A driver that names no length may take 0 for no key. Newer DPDKs refuse the real length.
  constexpr bool accepts_any_length = RTE_VERSION < RTE_VERSION_NUM(23, 11, 0, 0);
  if (accepts_any_length && hash.rss_key != nullptr) hash.rss_key_len = key_bytes_of(info);
  static_cast<void>(rte_eth_dev_rss_hash_update(device, &hash));
}

std::vector<std::uint16_t> even_table(std::size_t entries, unsigned workers) {
  std::vector<std::uint16_t> made(entries);
  for (std::size_t entry = 0; entry < entries; ++entry)
    made[entry] = static_cast<std::uint16_t>(entry % workers);
  return made;
}

/// The key that the started device uses, which need not be ours.
result<rss_key> read_key(std::uint16_t device) {
  std::array<std::uint8_t, key_bytes_max> kept{};
  rte_eth_rss_conf hash{};
  hash.rss_key = kept.data();
  hash.rss_key_len = key_bytes_max;
  if (rte_eth_dev_rss_hash_conf_get(device, &hash) != 0)
    return std::unexpected("the device does not say how it hashes");
  if ((hash.rss_hf & RTE_ETH_RSS_NONFRAG_IPV4_TCP) == 0)
    return std::unexpected("the device does not hash TCP over IPv4 although it says that it can");
  rss_key key{};
  std::copy_n(kept.begin(), key.size(), key.begin());
  return key;
}

}  // namespace

bool write_rss_table(std::uint16_t device, std::span<const std::uint16_t> queues) {
  const auto entries = static_cast<std::uint16_t>(queues.size());
  table wanted = empty_table(entries);
  for (std::size_t entry = 0; entry < entries; ++entry) queue_in(wanted, entry) = queues[entry];
  return rte_eth_dev_rss_reta_update(device, wanted.data(), entries) == 0;
}

spread spread_over_queues(std::uint16_t device, std::uint16_t queues, unsigned workers,
                          const rss_key& key) {
  rte_eth_dev_info info{};
  if (rte_eth_dev_info_get(device, &info) != 0) return {{}, "the device does not describe itself"};
  const std::uint16_t entries = std::min(info.reta_size, table_entries_max);
  if (entries == 0) return {};  // no table to fill: the device spreads by itself
  // gve refuses every call for its table until it has a key.
  set_hash(device, info, key);
  std::vector<std::uint16_t> wanted = even_table(entries, workers);
  for (std::uint16_t& entry : wanted) entry %= queues;
  const bool is_written = write_rss_table(device, wanted);
  table taken = empty_table(entries);
  if (rte_eth_dev_rss_reta_query(device, taken.data(), entries) != 0)
    return {{}, "the device does not show the table of its queues"};
  const result<rss_key> used = read_key(device);
  if (!used) return {{}, used.error()};
  if (!std::has_single_bit(entries)) return {};
  rss_layout layout{*used, even_table(entries, workers), is_written};
  for (std::size_t entry = 0; entry < entries; ++entry) {
    if (queue_in(taken, entry) == wanted[entry]) continue;
    layout.table[entry] = queue_in(taken, entry);
    layout.is_writable = false;
  }
  return {std::move(layout), {}};
}

rss_layout layout_of_flow_rules(std::uint16_t device, unsigned queues, const rss_key& key) {
  rte_eth_dev_info info{};
  if (rte_eth_dev_info_get(device, &info) != 0 || !std::has_single_bit(info.reta_size)) return {};
  return {key, even_table(std::min(info.reta_size, table_entries_max), queues)};
}

std::optional<std::uint32_t> device_hash_of(frame& received) noexcept {
  const rte_mbuf& packet = mbuf_behind(received);
  if ((packet.ol_flags & RTE_MBUF_F_RX_RSS_HASH) == 0 || plain_tcp_at(received.bytes()) == 0)
    return std::nullopt;
  return packet.hash.rss;
}

}  // namespace wirebird::port
