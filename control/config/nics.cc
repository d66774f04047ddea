#include "control/config/nics.hh"

#include "control/config/cpu_list.hh"
#include "control/config/file/value.hh"

#include <algorithm>
#include <utility>

namespace wirebird::config {

namespace {

/// Whether two addresses have their first `bits` bits in common.
bool share_prefix(const ip_address& one, const ip_address& other, unsigned bits) {
  if (one.is_v4() != other.is_v4()) return false;
  const unsigned start = one.is_v4() ? 96 : 0;
  for (unsigned bit = start; bit < start + bits; ++bit)
    if (((one.octets[bit / 8] ^ other.octets[bit / 8]) >> (7 - bit % 8) & 1) != 0) return false;
  return true;
}

result<> check_gateway(const nic_options& device, const ip_address& gateway) {
  const std::string start = "--gateway " + to_string(gateway) + " is ";
  const bool is_link_local = share_prefix(gateway, *parse_ip("fe80::"), 10);
  std::vector<interface_address> ours{*device.interface};
  ours.insert(ours.end(), device.more_addresses.begin(), device.more_addresses.end());
  std::string networks;
  bool is_near = false;
  for (const auto& [address, length] : ours) {
    if (gateway == address) return std::unexpected(start + "our own address");
    // An address with a full-length prefix has no network, so any gateway lies outside it.
    const bool may_be_outside = is_link_local || length == (address.is_v4() ? 32 : 128);
    is_near = is_near || share_prefix(gateway, address, may_be_outside ? 0U : length);
    networks += (networks.empty() ? "" : ",") + to_string(address) + "/" + std::to_string(length);
  }
  if (is_near) return {};
  return std::unexpected(start + "not in the network of --ip " + networks);
}

result<> check_addresses(const nic_options& device) {
  const bool is_xdp = device.nic.starts_with("af_xdp:");
  if (device.dhcp && is_xdp)
    return std::unexpected(
        "--ip dhcp does not work with af_xdp: let the kernel obtain the lease, and omit --ip");
  if (!device.interface) return {};
  for (const auto& gateway : {device.gateway, device.other_gateway})
    if (auto checked = gateway ? check_gateway(device, *gateway) : result<>(); !checked)
      return checked;
  return {};
}

result<> add_nic_address(std::string_view text, nic_options& device) {
  const bool is_first = !device.interface && !device.dhcp;
  if (text == "dhcp") {
    device.dhcp = true;
    return is_first ? result<>() : std::unexpected("only the first address can be dhcp");
  }
  const auto address = parse_interface_address(text);
  if (!address)
    return std::unexpected("ip " + quoted(text) + " is not of the form ADDRESS/LENGTH, or dhcp");
  if (is_first)
    device.interface = address;
  else
    device.more_addresses.push_back(*address);
  return {};
}

result<> add_nic_gateway(std::string_view text, nic_options& device) {
  const auto address = parse_ip(text);
  if (!address) return std::unexpected("gateway " + quoted(text) + " is not an address");
  if (device.other_gateway || (device.gateway && device.gateway->is_v4() == address->is_v4()))
    return std::unexpected("gateway takes one address of IPv4 and one of IPv6");
  device.other_gateway = address;
  if (!device.gateway || address->is_v4()) std::swap(device.gateway, device.other_gateway);
  return {};
}

/// `parameter` begins with its comma. The parameters of the driver stay in `device.nic`.
result<> read_nic_parameter(std::string_view parameter, nic_options& device) {
  const std::string_view content = parameter.substr(parameter.find('=') + 1);
  if (parameter.starts_with(",ip=")) return add_nic_address(content, device);
  if (parameter.starts_with(",gateway=")) return add_nic_gateway(content, device);
  if (!parameter.starts_with(",node=")) {
    device.nic += parameter;
    return {};
  }
  const auto nodes = parse_cpu_list(content);
  if (!nodes || nodes->size() != 1) return std::unexpected("node is the number of a NUMA node");
  device.node = nodes->front();
  return {};
}

result<> read_nic_parameters(std::string_view text, nic_options& device) {
  while (!text.empty()) {
    const std::string_view parameter = text.substr(0, text.find(',', 1));
    if (auto read = read_nic_parameter(parameter, device); !read) return read;
    text.remove_prefix(parameter.size());
  }
  return {};
}

/// The options `ip` and `gateway` belong to the first device.
result<> apply_address_options(const options& run, nic_options& first) {
  if (run.interface || run.dhcp) {
    if (first.interface || first.dhcp) return std::unexpected("use either ip= or --ip");
    first.interface = run.interface;
    first.dhcp = run.dhcp;
    first.more_addresses = run.more_addresses;
  }
  if (run.gateway) {
    if (first.gateway) return std::unexpected("use either gateway= or --gateway");
    first.gateway = run.gateway;
    first.other_gateway = run.other_gateway;
  }
  return {};
}

result<> add_nic(const std::string& text, options& run) {
  const std::string prefix = "--nic " + text + ": ";
  const bool is_alone = run.more_nics.empty();
  nic_options& device = run.nics.emplace_back();
  device.virtual_addresses = run.virtual_addresses;
  result<> read = read_nic_parameters(text, device);
  if (read && run.nics.size() == 1) read = apply_address_options(run, device);
  if (!read) return std::unexpected(prefix + read.error());
  // AF_XDP can take the address of its interface.
  if (!device.interface && !device.dhcp && !text.starts_with("af_xdp:"))
    return std::unexpected(is_alone
                               ? "--nic needs --ip ADDRESS/LENGTH: our own address on that port"
                               : prefix + "each device needs an address: add ip=ADDRESS/LENGTH");
  if (const auto checked = check_addresses(device); !checked)
    return std::unexpected((is_alone ? "" : prefix) + checked.error());
  return {};
}

/// A link-local address is unique only on its link, so several devices may have the same one.
result<> check_distinct_addresses(const std::vector<nic_options>& all) {
  std::vector<ip_address> earlier;
  for (const nic_options& device : all) {
    std::vector<interface_address> own = device.more_addresses;
    if (device.interface) own.push_back(*device.interface);
    for (const interface_address& one : own)
      if (std::ranges::count(earlier, one.address) > 0)
        return std::unexpected("--nic: two devices have the address " + to_string(one.address));
    for (const interface_address& one : own)
      if (!share_prefix(one.address, *parse_ip("fe80::"), 10)) earlier.push_back(one.address);
  }
  return {};
}

}  // namespace

result<> settle_nics(options& run) {
  if (run.nic.empty()) {
    const char* const given = run.interface || run.dhcp        ? "--ip"
                              : run.gateway                    ? "--gateway"
                              : !run.virtual_addresses.empty() ? "--virtual_ip"
                                                               : nullptr;
    if (given == nullptr) return {};
    return std::unexpected(std::string(given) +
                           " needs --nic: without a port of our own the kernel has the addresses");
  }
  if (auto added = add_nic(run.nic, run); !added) return added;
  for (const std::string& text : run.more_nics)
    if (auto added = add_nic(text, run); !added) return added;
  const std::size_t workers = run.cores.empty() ? run.workers.value_or(0) : run.cores.size();
  if (workers != 0 && workers < run.nics.size())
    return std::unexpected("--nic: " + std::to_string(run.nics.size()) +
                           " devices need at least as many workers, not " +
                           std::to_string(workers));
  return check_distinct_addresses(run.nics);
}

}  // namespace wirebird::config
