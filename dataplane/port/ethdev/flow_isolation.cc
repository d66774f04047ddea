#include "dataplane/port/ethdev/flow_isolation.hh"

#include <array>
#include <bit>
#include <cstring>
#include <numeric>

#include <netinet/in.h>
#include <rte_errno.h>
#include <rte_ethdev.h>
#include <rte_flow.h>

namespace wirebird::port {

namespace {

std::string reason_in(const rte_flow_error& error) {
  return error.message != nullptr ? error.message : rte_strerror(rte_errno);
}

}  // namespace

result<std::unique_ptr<flow_isolation>> flow_isolation::begin(std::uint16_t device,
                                                              const own_traffic& ours) {
  rte_flow_error error{};
  if (rte_flow_isolate(device, 1, &error) != 0) return std::unexpected(reason_in(error));
  return std::unique_ptr<flow_isolation>(new flow_isolation(device, ours));
}

std::string flow_isolation::take_addresses(std::uint16_t queues, const rss_key& key) {
  queues_.resize(queues);
  std::iota(queues_.begin(), queues_.end(), std::uint16_t{0});
  key_ = key;
  for (const ip_address& each : ours_.unshared())
    if (std::string fault = add_rule(each, std::nullopt); !fault.empty()) return fault;
  return {};
}

/// A rule matches by mask, so a range takes one for each aligned block in it.
std::string flow_isolation::take_ports(std::uint16_t first, std::uint16_t last) {
  if (!ours_.is_shared) return {};
  for (unsigned port = first; port <= last;) {
    unsigned size = std::bit_floor(last - port + 1);
    while (port % size != 0) size /= 2;
    const port_block block{static_cast<std::uint16_t>(port),
                           static_cast<std::uint16_t>(~(size - 1))};
    if (std::string fault = add_rule(ours_.address.address, block); !fault.empty()) return fault;
    port += size;
  }
  return {};
}

std::string flow_isolation::add_rule(const ip_address& address, std::optional<port_block> ports) {
  rte_flow_item_ipv4 ipv4{};
  rte_flow_item_ipv4 ipv4_mask{};
  rte_flow_item_ipv6 ipv6{};
  rte_flow_item_ipv6 ipv6_mask{};
  rte_flow_item_tcp tcp{};
  rte_flow_item_tcp tcp_mask{};
  std::array<rte_flow_item, 4> pattern{};  // zero is RTE_FLOW_ITEM_TYPE_END
  pattern[0].type = RTE_FLOW_ITEM_TYPE_ETH;
  if (address.is_v4()) {
    ipv4.hdr.dst_addr = htonl(address.v4());
    ipv4_mask.hdr.dst_addr = UINT32_MAX;
    pattern[1] = {RTE_FLOW_ITEM_TYPE_IPV4, &ipv4, nullptr, &ipv4_mask};
  } else {
    std::memcpy(&ipv6.hdr.dst_addr, address.octets.data(), address.octets.size());
    std::memset(&ipv6_mask.hdr.dst_addr, 0xff, address.octets.size());
    pattern[1] = {RTE_FLOW_ITEM_TYPE_IPV6, &ipv6, nullptr, &ipv6_mask};
  }
  if (ports) {
    tcp.hdr.dst_port = htons(ports->first);
    tcp_mask.hdr.dst_port = htons(ports->mask);
    pattern[2] = {RTE_FLOW_ITEM_TYPE_TCP, &tcp, nullptr, &tcp_mask};
  }

  constexpr std::uint32_t key_bytes = 40;  // mlx5 accepts no other length
  rte_flow_action_rss spread{};
  spread.types = address.is_v4() ? RTE_ETH_RSS_NONFRAG_IPV4_TCP : RTE_ETH_RSS_NONFRAG_IPV6_TCP;
  spread.key = key_.data();
  spread.key_len = key_bytes;
  spread.queue = queues_.data();
  spread.queue_num = static_cast<std::uint32_t>(queues_.size());
  const std::array<rte_flow_action, 2> actions{
      {{RTE_FLOW_ACTION_TYPE_RSS, &spread}, {RTE_FLOW_ACTION_TYPE_END, nullptr}}};
  rte_flow_attr direction{};
  direction.ingress = 1;
  rte_flow_error error{};
  if (rte_flow_create(device_, &direction, pattern.data(), actions.data(), &error) != nullptr)
    return {};
  return reason_in(error);
}

}  // namespace wirebird::port
