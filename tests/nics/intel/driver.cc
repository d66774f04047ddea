// Debian ships the drivers without their headers, so their structures are plain bytes here, and
// layouts.hh says where the members are.
#include "tests/nics/intel/driver.hh"

#include "tests/nics/intel/layouts.hh"

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <cstring>

#include <rte_memzone.h>

namespace wirebird::fake::intel {

/// One of DPDK's private structures. It is large enough for each of the given sizes.
template <std::size_t... Sizes>
class alignas(RTE_CACHE_LINE_SIZE) structure {
 public:
  template <member Member, typename Value>
  void set(Value value) {
    // NOLINTNEXTLINE(bugprone-sizeof-expression): many members are pointers
    std::memcpy(address_of<Member, sizeof(Value)>(), &value, Member.size);
  }
  template <member Member, typename Value>
  [[nodiscard]] Value get() {
    Value value;
    std::memcpy(&value, address_of<Member, sizeof(Value)>(), Member.size);
    return value;
  }

 private:
  template <member Member, std::size_t ValueSize>
  std::byte* address_of() {
    static_assert(Member.size == ValueSize, "the member has another type in this version of DPDK");
    return &std::get<Member.offset>(bytes_);
  }

  std::array<std::byte, std::max({Sizes...})> bytes_{};
};

using ethernet_port = structure<rte_eth_dev_size>;

using receive_setup = int(ethernet_port*, std::uint16_t queue, std::uint16_t size, unsigned node,
                          const rte_eth_rxconf*, rte_mempool*);
using send_setup = int(ethernet_port*, std::uint16_t queue, std::uint16_t size, unsigned node,
                       const rte_eth_txconf*);
using send_cleanup = int(void* queue, std::uint32_t packets_max);
using queue_function = int(ethernet_port*, std::uint16_t queue);
using port_function = void(ethernet_port*);

extern "C" {

receive_setup ixgbe_dev_rx_queue_setup, i40e_dev_rx_queue_setup, ice_rx_queue_setup,
    iavf_dev_rx_queue_setup;
send_setup ixgbe_dev_tx_queue_setup, i40e_dev_tx_queue_setup, ice_tx_queue_setup,
    iavf_dev_tx_queue_setup;
send_cleanup ixgbe_dev_tx_done_cleanup, i40e_tx_done_cleanup, ice_tx_done_cleanup,
    iavf_dev_tx_done_cleanup;
queue_function ixgbe_dev_rx_queue_start, ixgbe_dev_tx_queue_start, i40e_dev_rx_queue_start,
    ice_rx_queue_start, ice_tx_queue_start, ice_rx_queue_stop, ice_tx_queue_stop,
    iavf_dev_rx_queue_start, iavf_dev_tx_queue_start;
port_function ixgbe_dev_clear_queues, i40e_dev_clear_queues, iavf_stop_queues, i40e_set_rx_function,
    i40e_set_tx_function, ice_set_rx_function, ice_set_tx_function, iavf_set_rx_function,
    iavf_set_tx_function;
int ixgbe_dev_rx_init(ethernet_port*);
int i40e_rx_queue_init(void* queue);
int i40e_tx_queue_init(void* queue);
std::uint16_t iavf_prep_pkts(void* queue, rte_mbuf** packets, std::uint16_t count);

// Only the linked drivers see the next three definitions.
#pragma GCC visibility push(hidden)

/// The first element of DPDK's array.
ethernet_port rte_eth_devices;

/// Stands for the functions that meson.build lists.
int firmware_agrees() {
  return 0;
}

const rte_memzone* rte_eth_dma_zone_reserve(const ethernet_port*, const char* name,
                                            std::uint16_t queue, std::size_t size,
                                            unsigned alignment, int node);

#pragma GCC visibility pop

}  // extern "C"

/// The registers of one kind, one for each queue.
struct register_array {
  std::size_t first;
  std::size_t step;
};

struct driver_entry {
  std::string_view name;
  family format;
  register_array receive_tails;
  register_array send_tails;
  receive_setup* set_up_receive;
  send_setup* set_up_send;
  send_cleanup* clean_up;
  void (*probe)();  ///< sets the private fields that a probe and a configuration would
  int (*start)();
  void (*stop)();
};

namespace {

constexpr std::size_t queues_max = 16;
constexpr register_array ixgbe_srrctl{0x2100, 4};
constexpr register_array ice_qrx_ctrl{0x120000, 4};

ethernet_port* const the_port = &rte_eth_devices;
structure<rte_eth_dev_data_size> the_data;
std::uint16_t queue_count = 0;
std::array<void*, queues_max> receive_queues;
std::array<void*, queues_max> send_queues;
std::array<std::uint32_t, 0x200000> registers;
structure<ixgbe_adapter_size, i40e_adapter_size, ice_adapter_size, iavf_adapter_size> adapter;
/// The main VSI of i40e and ice, or the resources that the PF grants to iavf.
structure<i40e_vsi_size, ice_vsi_size, virtchnl_vf_resource_size> vsi;
/// The zone that the driver has reserved last.
const rte_memzone* newest_zone = nullptr;

std::uint32_t& register_of(register_array kind, std::size_t queue) {
  return registers.at((kind.first + queue * kind.step) / sizeof(std::uint32_t));
}

/// Sets flags such as rx_vec_allowed, which each driver clears if a queue rules its fast path out.
template <member... Flags>
void allow() {
  (adapter.set<Flags>(true), ...);
}

int for_each_queue(queue_function* function) {
  for (std::uint16_t queue = 0; queue < queue_count; ++queue)
    if (const int error = function(the_port, queue); error != 0) return error;
  return 0;
}

int start_queues(queue_function* receiving, queue_function* sending) {
  const int error = for_each_queue(sending);
  return error != 0 ? error : for_each_queue(receiving);
}

constexpr std::uint64_t flexible_profile = std::uint64_t{1} << 22;  // ICE_RXDID_COMMS_OVS

void probe_ixgbe() {
  // ixgbe_set_rsc asks dev_infos_get for LRO, which the model lacks.
  static structure<eth_dev_ops_size> operations;
  operations.set<eth_dev_ops_dev_infos_get>(firmware_agrees);
  the_port->set<rte_eth_dev_dev_ops>(&operations);
  adapter.set<ixgbe_adapter_hw_hw_addr>(registers.data());
  adapter.set<ixgbe_adapter_hw_mac_type>(2U);  // ixgbe_mac_82599EB
  allow<ixgbe_adapter_rx_bulk_alloc_allowed, ixgbe_adapter_rx_vec_allowed>();
}

int start_ixgbe() {
  const int error = ixgbe_dev_rx_init(the_port);
  return error != 0 ? error : start_queues(ixgbe_dev_rx_queue_start, ixgbe_dev_tx_queue_start);
}

void probe_i40e() {
  adapter.set<i40e_adapter_hw_hw_addr>(registers.data());
  adapter.set<i40e_adapter_hw_func_caps_rx_buf_chain_len>(std::uint8_t{5});
  adapter.set<i40e_adapter_pf_main_vsi>(&vsi);
  adapter.set<i40e_adapter_pf_dev_data>(&the_data);
  vsi.set<i40e_vsi_adapter>(&adapter);
  vsi.set<i40e_vsi_nb_qps>(std::uint16_t{queues_max});
  allow<i40e_adapter_rx_bulk_alloc_allowed, i40e_adapter_rx_vec_allowed,
        i40e_adapter_tx_simple_allowed, i40e_adapter_tx_vec_allowed>();
}

int start_i40e() {
  const int error = start_queues(
      [](ethernet_port*, std::uint16_t queue) { return i40e_rx_queue_init(receive_queues[queue]); },
      [](ethernet_port*, std::uint16_t queue) { return i40e_tx_queue_init(send_queues[queue]); });
  if (error != 0) return error;
  i40e_set_tx_function(the_port);
  i40e_set_rx_function(the_port);
  return for_each_queue(i40e_dev_rx_queue_start);
}

void probe_ice() {
  static structure<ice_port_info_size> port_info;
  adapter.set<ice_adapter_hw_hw_addr>(registers.data());
  adapter.set<ice_adapter_hw_port_info>(&port_info);
  adapter.set<ice_adapter_pf_main_vsi>(&vsi);
  adapter.set<ice_adapter_pf_dev_data>(&the_data);
  adapter.set<ice_adapter_pf_supported_rxdid>(flexible_profile);
  vsi.set<ice_vsi_adapter>(&adapter);
  allow<ice_adapter_rx_bulk_alloc_allowed, ice_adapter_tx_simple_allowed>();
}

/// ice_switch_rx_queue waits for this status.
void report_ice_queues(bool are_enabled) {
  for (std::size_t queue = 0; queue < queues_max; ++queue)
    register_of(ice_qrx_ctrl, queue) = are_enabled ? 4 : 0;
}

int start_ice() {
  report_ice_queues(true);
  if (const int error = start_queues(ice_rx_queue_start, ice_tx_queue_start); error != 0)
    return error;
  ice_set_rx_function(the_port);
  ice_set_tx_function(the_port);
  return 0;
}

void stop_ice() {
  report_ice_queues(false);
  for_each_queue(ice_rx_queue_stop);
  for_each_queue(ice_tx_queue_stop);
}

void probe_iavf() {
  the_port->set<rte_eth_dev_tx_pkt_prepare>(iavf_prep_pkts);
  adapter.set<iavf_adapter_hw_hw_addr>(registers.data());
  adapter.set<iavf_adapter_dev_data>(&the_data);
  adapter.set<iavf_adapter_vf_vf_res>(&vsi);
  adapter.set<iavf_adapter_vf_supported_rxdid>(flexible_profile);
  adapter.set<iavf_adapter_vf_vsi_adapter>(&adapter);
  vsi.set<virtchnl_vf_resource_vf_cap_flags>(0x400'0000U);  // VIRTCHNL_VF_OFFLOAD_RX_FLEX_DESC
  allow<iavf_adapter_rx_bulk_alloc_allowed, iavf_adapter_rx_vec_allowed,
        iavf_adapter_tx_vec_allowed>();
}

int start_iavf() {
  iavf_set_rx_function(the_port);
  iavf_set_tx_function(the_port);
  return start_queues(iavf_dev_rx_queue_start, iavf_dev_tx_queue_start);
}

// clang-format off
constexpr std::array<driver_entry, 4> entries{{
    {"net_ixgbe", family::ixgbe, {0x1018, 0x40}, {0x6018, 0x40},
     ixgbe_dev_rx_queue_setup, ixgbe_dev_tx_queue_setup, ixgbe_dev_tx_done_cleanup,
     probe_ixgbe, start_ixgbe, [] { ixgbe_dev_clear_queues(the_port); }},
    {"net_i40e", family::i40e, {0x128000, 4}, {0x108000, 4},
     i40e_dev_rx_queue_setup, i40e_dev_tx_queue_setup, i40e_tx_done_cleanup,
     probe_i40e, start_i40e, [] { i40e_dev_clear_queues(the_port); }},
    {"net_ice", family::ice, {0x290000, 4}, {0x2c0000, 4},
     ice_rx_queue_setup, ice_tx_queue_setup, ice_tx_done_cleanup,
     probe_ice, start_ice, stop_ice},
    {"net_iavf", family::ice, {0x2000, 4}, {0, 4},
     iavf_dev_rx_queue_setup, iavf_dev_tx_queue_setup, iavf_dev_tx_done_cleanup,
     probe_iavf, start_iavf, [] { iavf_stop_queues(the_port); }}}};
// clang-format on

const driver_entry& entry_named(std::string_view name) {
  const auto* const found = std::ranges::find(entries, name, &driver_entry::name);
  if (found != entries.end()) return *found;
  violation("the rings of this driver are not linked");
  std::abort();
}

std::uint16_t count_of(std::span<rte_mbuf*> packets) {
  return static_cast<std::uint16_t>(packets.size());
}

constexpr auto any_node = static_cast<unsigned>(SOCKET_ID_ANY);

}  // namespace

const rte_memzone* rte_eth_dma_zone_reserve(const ethernet_port*, const char* name,
                                            std::uint16_t queue, std::size_t size,
                                            unsigned alignment, int node) {
  const std::string unique = name + std::to_string(queue);
  return newest_zone = rte_memzone_reserve_aligned(unique.c_str(), size, node, 0, alignment);
}

driver::driver(std::string_view name, const rte_eth_conf& conf, std::uint16_t mtu,
               std::uint16_t queues)
    : entry_(entry_named(name)) {
  if (queues > queues_max) std::abort();
  queue_count = queues;
  the_port->set<rte_eth_dev_data>(&the_data);
  the_data.set<rte_eth_dev_data_rx_queues>(receive_queues.data());
  the_data.set<rte_eth_dev_data_tx_queues>(send_queues.data());
  the_data.set<rte_eth_dev_data_nb_rx_queues>(queues);
  the_data.set<rte_eth_dev_data_nb_tx_queues>(queues);
  the_data.set<rte_eth_dev_data_dev_private>(&adapter);
  rte_eth_conf applied = conf;
  if (conf.rxmode.mq_mode == RTE_ETH_MQ_RX_RSS)
    applied.rxmode.offloads |= RTE_ETH_RX_OFFLOAD_RSS_HASH;  // DRIVER_dev_configure
  the_data.set<rte_eth_dev_data_dev_conf>(applied);
  the_data.set<rte_eth_dev_data_mtu>(mtu);
  entry_.probe();
}

int driver::set_up_receive(std::uint16_t queue, std::uint16_t size, const rte_eth_rxconf& settings,
                           rte_mempool& pool, ring_place& made) {
  const int error = entry_.set_up_receive(the_port, queue, size, any_node, &settings, &pool);
  if (error == 0)
    made = {entry_.format, newest_zone->addr, size, &register_of(entry_.receive_tails, queue)};
  return error;
}

int driver::set_up_send(std::uint16_t queue, std::uint16_t size, const rte_eth_txconf& settings,
                        ring_place& made) {
  const int error = entry_.set_up_send(the_port, queue, size, any_node, &settings);
  if (error == 0)
    made = {entry_.format, newest_zone->addr, size, &register_of(entry_.send_tails, queue)};
  return error;
}

int driver::start() {
  return entry_.start();
}

void driver::stop() {
  entry_.stop();
}

bool driver::drops_when_full(std::uint16_t queue) const {
  constexpr std::uint32_t drop_enable = 1U << 28;
  return entry_.format != family::ixgbe || (register_of(ixgbe_srrctl, queue) & drop_enable) != 0;
}

std::uint16_t driver::receive(std::size_t queue, std::span<rte_mbuf*> into) const {
  const auto burst = the_port->get<rte_eth_dev_rx_pkt_burst, eth_rx_burst_t>();
  return burst(receive_queues[queue], into.data(), count_of(into));
}

std::uint16_t driver::prepare(std::size_t queue, std::span<rte_mbuf*> packets) const {
  const auto burst = the_port->get<rte_eth_dev_tx_pkt_prepare, eth_tx_prep_t>();
  if (burst == nullptr) return count_of(packets);
  return burst(send_queues[queue], packets.data(), count_of(packets));
}

std::uint16_t driver::send(std::size_t queue, std::span<rte_mbuf*> packets) const {
  const auto burst = the_port->get<rte_eth_dev_tx_pkt_burst, eth_tx_burst_t>();
  return burst(send_queues[queue], packets.data(), count_of(packets));
}

int driver::clean_up(std::size_t queue, std::uint32_t packets_max) const {
  return entry_.clean_up(send_queues[queue], packets_max);
}

}  // namespace wirebird::fake::intel
