// The private structures of DPDK's drivers on x86-64. The script record_layout appends a section
// for each version, and meson.build looks for the first line of that section.
#pragma once

#include <cstddef>

#include <rte_config.h>

namespace wirebird::fake::intel {

/// The bytes of a member within its structure.
struct member {
  std::size_t offset;
  std::size_t size;
};

}  // namespace wirebird::fake::intel

// DPDK 22.11.11
#if RTE_VER_YEAR == 22 && RTE_VER_MONTH == 11 && RTE_VER_MINOR == 11
namespace wirebird::fake::intel {
inline constexpr std::size_t rte_eth_dev_size = 16512;
inline constexpr member rte_eth_dev_rx_pkt_burst{0, 8};
inline constexpr member rte_eth_dev_tx_pkt_burst{8, 8};
inline constexpr member rte_eth_dev_tx_pkt_prepare{16, 8};
inline constexpr member rte_eth_dev_data{48, 8};
inline constexpr member rte_eth_dev_dev_ops{64, 8};
inline constexpr std::size_t rte_eth_dev_data_size = 6144;
inline constexpr member rte_eth_dev_data_rx_queues{64, 8};
inline constexpr member rte_eth_dev_data_tx_queues{72, 8};
inline constexpr member rte_eth_dev_data_nb_rx_queues{80, 2};
inline constexpr member rte_eth_dev_data_nb_tx_queues{82, 2};
inline constexpr member rte_eth_dev_data_dev_private{96, 8};
inline constexpr member rte_eth_dev_data_dev_conf{112, 2272};
inline constexpr member rte_eth_dev_data_mtu{2384, 2};
inline constexpr std::size_t eth_dev_ops_size = 904;
inline constexpr member eth_dev_ops_dev_infos_get{192, 8};
inline constexpr std::size_t ixgbe_adapter_size = 30664;
inline constexpr member ixgbe_adapter_hw_hw_addr{0, 8};
inline constexpr member ixgbe_adapter_hw_mac_type{688, 4};
inline constexpr member ixgbe_adapter_rx_bulk_alloc_allowed{30428, 1};
inline constexpr member ixgbe_adapter_rx_vec_allowed{30429, 1};
inline constexpr std::size_t i40e_adapter_size = 10752;
inline constexpr member i40e_adapter_hw_hw_addr{0, 8};
inline constexpr member i40e_adapter_hw_func_caps_rx_buf_chain_len{612, 1};
inline constexpr member i40e_adapter_pf_main_vsi{1720, 8};
inline constexpr member i40e_adapter_pf_dev_data{3488, 8};
inline constexpr member i40e_adapter_rx_bulk_alloc_allowed{8968, 1};
inline constexpr member i40e_adapter_rx_vec_allowed{8969, 1};
inline constexpr member i40e_adapter_tx_simple_allowed{8970, 1};
inline constexpr member i40e_adapter_tx_vec_allowed{8971, 1};
inline constexpr std::size_t i40e_vsi_size = 1000;
inline constexpr member i40e_vsi_adapter{0, 8};
inline constexpr member i40e_vsi_nb_qps{928, 2};
inline constexpr std::size_t ice_adapter_size = 296192;
inline constexpr member ice_adapter_hw_hw_addr{0, 8};
inline constexpr member ice_adapter_hw_port_info{24, 8};
inline constexpr member ice_adapter_pf_main_vsi{12392, 8};
inline constexpr member ice_adapter_pf_dev_data{12472, 8};
inline constexpr member ice_adapter_pf_supported_rxdid{20272, 8};
inline constexpr member ice_adapter_rx_bulk_alloc_allowed{20408, 1};
inline constexpr member ice_adapter_tx_simple_allowed{20411, 1};
inline constexpr std::size_t ice_vsi_size = 504;
inline constexpr member ice_vsi_adapter{0, 8};
inline constexpr std::size_t ice_port_info_size = 2248;
inline constexpr std::size_t iavf_adapter_size = 10240;
inline constexpr member iavf_adapter_hw_hw_addr{0, 8};
inline constexpr member iavf_adapter_dev_data{408, 8};
inline constexpr member iavf_adapter_vf_vf_res{432, 8};
inline constexpr member iavf_adapter_vf_supported_rxdid{488, 8};
inline constexpr member iavf_adapter_vf_vsi_adapter{928, 8};
inline constexpr member iavf_adapter_rx_bulk_alloc_allowed{4008, 1};
inline constexpr member iavf_adapter_rx_vec_allowed{4009, 1};
inline constexpr member iavf_adapter_tx_vec_allowed{4010, 1};
inline constexpr std::size_t virtchnl_vf_resource_size = 36;
inline constexpr member virtchnl_vf_resource_vf_cap_flags{8, 4};
}  // namespace wirebird::fake::intel
#endif

// DPDK 24.11.8
#if RTE_VER_YEAR == 24 && RTE_VER_MONTH == 11 && RTE_VER_MINOR == 8
namespace wirebird::fake::intel {
inline constexpr std::size_t rte_eth_dev_size = 16576;
inline constexpr member rte_eth_dev_rx_pkt_burst{0, 8};
inline constexpr member rte_eth_dev_tx_pkt_burst{8, 8};
inline constexpr member rte_eth_dev_tx_pkt_prepare{16, 8};
inline constexpr member rte_eth_dev_data{72, 8};
inline constexpr member rte_eth_dev_dev_ops{88, 8};
inline constexpr std::size_t rte_eth_dev_data_size = 6144;
inline constexpr member rte_eth_dev_data_rx_queues{64, 8};
inline constexpr member rte_eth_dev_data_tx_queues{72, 8};
inline constexpr member rte_eth_dev_data_nb_rx_queues{80, 2};
inline constexpr member rte_eth_dev_data_nb_tx_queues{82, 2};
inline constexpr member rte_eth_dev_data_dev_private{96, 8};
inline constexpr member rte_eth_dev_data_dev_conf{112, 2280};
inline constexpr member rte_eth_dev_data_mtu{2392, 2};
inline constexpr std::size_t eth_dev_ops_size = 968;
inline constexpr member eth_dev_ops_dev_infos_get{216, 8};
inline constexpr std::size_t ixgbe_adapter_size = 35424;
inline constexpr member ixgbe_adapter_hw_hw_addr{0, 8};
inline constexpr member ixgbe_adapter_hw_mac_type{720, 4};
inline constexpr member ixgbe_adapter_rx_bulk_alloc_allowed{35188, 1};
inline constexpr member ixgbe_adapter_rx_vec_allowed{35189, 1};
inline constexpr std::size_t i40e_adapter_size = 10752;
inline constexpr member i40e_adapter_hw_hw_addr{0, 8};
inline constexpr member i40e_adapter_hw_func_caps_rx_buf_chain_len{604, 1};
inline constexpr member i40e_adapter_pf_main_vsi{1712, 8};
inline constexpr member i40e_adapter_pf_dev_data{3488, 8};
inline constexpr member i40e_adapter_rx_bulk_alloc_allowed{8968, 1};
inline constexpr member i40e_adapter_rx_vec_allowed{8969, 1};
inline constexpr member i40e_adapter_tx_simple_allowed{8970, 1};
inline constexpr member i40e_adapter_tx_vec_allowed{8971, 1};
inline constexpr std::size_t i40e_vsi_size = 1000;
inline constexpr member i40e_vsi_adapter{0, 8};
inline constexpr member i40e_vsi_nb_qps{928, 2};
inline constexpr std::size_t ice_adapter_size = 295936;
inline constexpr member ice_adapter_hw_hw_addr{0, 8};
inline constexpr member ice_adapter_hw_port_info{24, 8};
inline constexpr member ice_adapter_pf_main_vsi{12360, 8};
inline constexpr member ice_adapter_pf_dev_data{12440, 8};
inline constexpr member ice_adapter_pf_supported_rxdid{20192, 8};
inline constexpr member ice_adapter_rx_bulk_alloc_allowed{20248, 1};
inline constexpr member ice_adapter_tx_simple_allowed{20251, 1};
inline constexpr std::size_t ice_vsi_size = 504;
inline constexpr member ice_vsi_adapter{0, 8};
inline constexpr std::size_t ice_port_info_size = 2248;
inline constexpr std::size_t iavf_adapter_size = 10240;
inline constexpr member iavf_adapter_hw_hw_addr{0, 8};
inline constexpr member iavf_adapter_dev_data{408, 8};
inline constexpr member iavf_adapter_vf_vf_res{432, 8};
inline constexpr member iavf_adapter_vf_supported_rxdid{488, 8};
inline constexpr member iavf_adapter_vf_vsi_adapter{928, 8};
inline constexpr member iavf_adapter_rx_bulk_alloc_allowed{4024, 1};
inline constexpr member iavf_adapter_rx_vec_allowed{4025, 1};
inline constexpr member iavf_adapter_tx_vec_allowed{4026, 1};
inline constexpr std::size_t virtchnl_vf_resource_size = 36;
inline constexpr member virtchnl_vf_resource_vf_cap_flags{8, 4};
}  // namespace wirebird::fake::intel
#endif
