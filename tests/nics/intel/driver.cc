// Debian ships the drivers without their headers. The offsets in this file are those of DPDK
// 22.11.11 on x86-64, as offsetof() gives them in its sources.
#include "tests/nics/intel/driver.hh"

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <initializer_list>

#include <rte_memzone.h>

namespace wirebird::fake::intel {

/// struct rte_eth_dev_data
struct port_data {
  std::array<char, RTE_ETH_NAME_MAX_LEN> name;
  void** receive_queues;
  void** send_queues;
  std::uint16_t receive_queue_count;
  std::uint16_t send_queue_count;
  std::array<std::byte, 8> sriov;
  void* adapter;
  rte_eth_link link;
  rte_eth_conf conf;
  std::uint16_t mtu;
  std::array<std::byte, 4096> rest;
};
static_assert(offsetof(port_data, adapter) == 96 && offsetof(port_data, mtu) == 2384);

/// struct rte_eth_dev
struct ethernet_port {
  eth_rx_burst_t receive;
  eth_tx_burst_t send;
  eth_tx_prep_t prepare;
  std::array<void*, 3> status_functions;
  port_data* data;
  void* process_private;
  const void* operations;
  std::array<std::byte, 0x4080> rest;
};
static_assert(offsetof(ethernet_port, operations) == 64);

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
port_data the_data;
std::array<void*, queues_max> receive_queues;
std::array<void*, queues_max> send_queues;
std::array<std::uint32_t, 0x200000> registers;
alignas(RTE_CACHE_LINE_SIZE) std::array<std::byte, 0x50000> adapter;
/// The main VSI of i40e and ice, or the resources that the PF grants to iavf.
alignas(RTE_CACHE_LINE_SIZE) std::array<std::byte, 0x1000> vsi;
/// The zone that the driver has reserved last.
const rte_memzone* newest_zone = nullptr;

std::uint32_t& register_of(register_array kind, std::size_t queue) {
  return registers.at((kind.first + queue * kind.step) / sizeof(std::uint32_t));
}

template <typename Value>
void put(std::span<std::byte> structure, std::size_t offset, Value value) {
  std::memcpy(&structure[offset], &value, sizeof(Value));
}

void put_address(std::span<std::byte> structure, std::size_t offset, const void* address) {
  put(structure, offset, reinterpret_cast<std::uintptr_t>(address));
}

/// Sets flags such as rx_vec_allowed, which each driver clears if a queue rules its fast path out.
void allow(std::initializer_list<std::size_t> offsets) {
  for (const std::size_t each : offsets) put(adapter, each, true);
}

int for_each_queue(queue_function* function) {
  for (std::uint16_t queue = 0; queue < the_data.send_queue_count; ++queue)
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
  static std::array<int (*)(), 25> operations{};
  operations.back() = firmware_agrees;
  the_port->operations = operations.data();
  put(adapter, 688, 2U);  // hw.mac.type: ixgbe_mac_82599EB
  allow({30388, 30389});
}

int start_ixgbe() {
  const int error = ixgbe_dev_rx_init(the_port);
  return error != 0 ? error : start_queues(ixgbe_dev_rx_queue_start, ixgbe_dev_tx_queue_start);
}

void probe_i40e() {
  put(adapter, 612, 5U);                     // hw.func_caps.rx_buf_chain_len
  put_address(adapter, 1720, vsi.data());    // pf.main_vsi
  put_address(adapter, 3488, &the_data);     // pf.dev_data
  put_address(vsi, 0, adapter.data());       // adapter
  put(vsi, 928, std::uint16_t{queues_max});  // nb_qps
  allow({8968, 8969, 8970, 8971});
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
  alignas(RTE_CACHE_LINE_SIZE) static std::array<std::byte, 0x1000> port_info;
  put_address(adapter, 24, port_info.data());  // hw.port_info
  put_address(adapter, 12392, vsi.data());     // pf.main_vsi
  put_address(adapter, 12472, &the_data);      // pf.dev_data
  put(adapter, 20272, flexible_profile);       // pf.supported_rxdid
  put_address(vsi, 0, adapter.data());         // adapter
  allow({20408, 20411});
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
  the_port->prepare = iavf_prep_pkts;
  put_address(adapter, 408, &the_data);       // dev_data
  put_address(adapter, 432, vsi.data());      // vf.vf_res
  put(adapter, 488, flexible_profile);        // vf.supported_rxdid
  put_address(adapter, 928, adapter.data());  // vf.vsi.adapter
  put(vsi, 8, 0x400'0000U);                   // vf_cap_flags: VIRTCHNL_VF_OFFLOAD_RX_FLEX_DESC
  allow({4008, 4009, 4010});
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
  the_port->data = &the_data;
  the_data.receive_queues = receive_queues.data();
  the_data.send_queues = send_queues.data();
  the_data.receive_queue_count = the_data.send_queue_count = queues;
  the_data.adapter = adapter.data();
  the_data.conf = conf;
  if (conf.rxmode.mq_mode == RTE_ETH_MQ_RX_RSS)
    the_data.conf.rxmode.offloads |= RTE_ETH_RX_OFFLOAD_RSS_HASH;  // DRIVER_dev_configure
  the_data.mtu = mtu;
  put_address(adapter, 0, registers.data());  // hw.hw_addr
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
  return the_port->receive(receive_queues[queue], into.data(), count_of(into));
}

std::uint16_t driver::prepare(std::size_t queue, std::span<rte_mbuf*> packets) const {
  if (the_port->prepare == nullptr) return count_of(packets);
  return the_port->prepare(send_queues[queue], packets.data(), count_of(packets));
}

std::uint16_t driver::send(std::size_t queue, std::span<rte_mbuf*> packets) const {
  return the_port->send(send_queues[queue], packets.data(), count_of(packets));
}

int driver::clean_up(std::size_t queue, std::uint32_t packets_max) const {
  return entry_.clean_up(send_queues[queue], packets_max);
}

}  // namespace wirebird::fake::intel
