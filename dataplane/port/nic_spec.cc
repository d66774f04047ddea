#include "dataplane/port/nic_spec.hh"

#include "dataplane/port/route_option.hh"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cstddef>

#include <net/if.h>
#include <sys/un.h>

namespace wirebird::port {

namespace {

constexpr std::string_view forms =
    "tap:NAME, af_xdp:INTERFACE, pci:ADDRESS, vmbus:UUID, virtio_user:PATH or vdev:NAME,ARGUMENTS";
constexpr std::size_t name_bytes_max = IFNAMSIZ - 1;
constexpr unsigned queue_max = 1023;
/// The driver's own bound: what it would take from the kernel at once (UINT16_MAX).
constexpr unsigned busy_budget_max = 65535;
constexpr unsigned mtu_min = 576;  // RFC 1122 3.3.2
constexpr unsigned vlan_max = 4094;
/// A ring must hold the longest chain of buffers.
constexpr unsigned ring_entries_min = 128;
constexpr unsigned ring_entries_max = 8192;
constexpr unsigned virtio_queue_pairs_max = 8;
constexpr std::size_t bond_members_max = 4;
constexpr std::string_view driver_prefix = "driver.";
/// An AF_XDP frame has one page at most, for the packet, the mbuf and both headrooms.
constexpr unsigned xdp_mtu_max = 3300;

/// The kernel refuses blanks, '/' and ':' (dev_valid_name) and takes '%' for a template; ',', '='
/// and brackets are punctuation of DPDK's device arguments.
bool belongs_in_name(char c) {
  return c > ' ' && c < 0x7f && std::string_view("/:%,=[]\"'").find(c) == std::string_view::npos;
}

bool is_hex(std::string_view text) {
  return std::ranges::all_of(
      text, [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); });
}

std::string lower_hex(std::string_view text) {
  std::string lower;
  for (const char c : text) lower += c >= 'A' && c <= 'F' ? static_cast<char>(c - 'A' + 'a') : c;
  return lower;
}

/// `text` up to the first `separator`, which is removed with it.
std::string_view cut(std::string_view& text, char separator) {
  const std::size_t at = std::min(text.find(separator), text.size());
  const std::string_view front = text.substr(0, at);
  text.remove_prefix(std::min(at + 1, text.size()));
  return front;
}

std::optional<unsigned> number(std::string_view text, unsigned most) {
  unsigned value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc{} || end != text.data() + text.size() || value > most) return std::nullopt;
  return value;
}

/// What is wrong with the name of an interface, or an empty text.
std::string fault_of_name(std::string_view name) {
  if (name.empty()) return "the name is missing, as in tap:wirebird0";
  if (name.size() > name_bytes_max)
    return "the name of a network interface has at most " + std::to_string(name_bytes_max) +
           " bytes, this one has " + std::to_string(name.size());
  if (name == "." || name == ".." || !std::ranges::all_of(name, belongs_in_name))
    return "not a name for a network interface; use letters, digits, - _ .";
  return {};
}

/// DDDD:BB:DD.F as Linux writes it; the domain may be left out. returns: nothing for another form.
std::optional<std::string> pci_address(std::string_view text) {
  std::string whole = (text.size() == 7 ? "0000:" : "") + lower_hex(text);
  const std::string_view all = whole;
  if (all.size() != 12 || all[4] != ':' || all[7] != ':' || all[10] != '.') return std::nullopt;
  if (!is_hex(all.substr(0, 4)) || !is_hex(all.substr(5, 2)) || !is_hex(all.substr(8, 2)))
    return std::nullopt;
  if (all[11] < '0' || all[11] > '7') return std::nullopt;
  return whole;
}

std::string unknown_option(std::string_view option, nic_kind kind) {
  const char* own = "vlan=N, ";
  if (kind == nic_kind::af_xdp) own = "queue=N, busy_budget=N, zero_copy, ";
  if (kind == nic_kind::pci)
    own =
        "rx_ring=N, tx_ring=N, pause=MODE, interrupts, bond=MODE, exclusive, lro, no_lro, "
        "lacp_rate=RATE, speed=N, no_autoneg, fec=MODE, "
        "driver.KEY=VALUE, vlan=N, host=INTERFACE, ";
  if (kind == nic_kind::vmbus)
    own = "rx_ring=N, tx_ring=N, vf=ADDRESS, no_lro, driver.KEY=VALUE, vlan=N, host=INTERFACE, ";
  if (kind == nic_kind::virtio_user)
    own = "server, queues=N, mac=ADDRESS, rx_ring=N, tx_ring=N, no_lro, vlan=N, ";
  return "unknown option " + std::string(option) + "; there are " + own +
         "route=NETWORK@GATEWAY, ecn, mtu=N, no_diversion, no_send_limit and no_offloads";
}

/// `argument`: KEY=VALUE.
std::string read_driver_argument(std::string_view argument, nic_spec& into) {
  std::string_view value = argument;
  const std::string_view key = cut(value, '=');
  const auto belongs_in_value = [](char c) { return c == ':' || belongs_in_name(c); };
  if (key.empty() || value.empty() || !std::ranges::all_of(key, belongs_in_name) ||
      !std::ranges::all_of(value, belongs_in_value))
    return "an argument for the driver is driver.KEY=VALUE, as in driver.large_llq_hdr=1";
  if (!into.arguments.empty()) into.arguments += ',';
  into.arguments += argument;
  return {};
}

/// `names`: in the order of the enumerators that follow `unchanged`.
template <typename Mode>
Mode mode_named(std::string_view name, std::initializer_list<std::string_view> names) {
  const auto found = std::ranges::find(names, name);
  return found == names.end() ? Mode::unchanged : static_cast<Mode>(found - names.begin() + 1);
}

bool is_unicast_mac(std::string_view text) {
  constexpr std::string_view zero = "00:00:00:00:00:00";
  const auto fits = [](char given, char shape) {
    return shape == ':' ? given == ':' : is_hex({&given, 1});
  };
  return std::ranges::equal(text, zero, fits) && text != zero &&
         std::string_view("02468ace").find(text[1]) != std::string_view::npos;
}

result<> read_virtio_option(std::string_view option, nic_spec& into) {
  std::string_view value = option;
  const std::string_view key = cut(value, '=');
  if (option == "server") {
    into.listens = true;
  } else if (option == "no_lro") {
    into.lro = false;
  } else if (key == "queues") {
    into.queue_pairs = number(value, virtio_queue_pairs_max).value_or(0);
    if (into.queue_pairs == 0)
      return std::unexpected("queues is a number from 1 to " +
                             std::to_string(virtio_queue_pairs_max));
  } else if (key == "mac") {
    into.mac = lower_hex(value);
    if (!is_unicast_mac(into.mac))
      return std::unexpected("mac is a unicast address, as in mac=02:00:00:00:00:01");
  } else {
    return std::unexpected(unknown_option(option, into.kind));
  }
  return {};
}

/// The settings of a PCI device's link.
std::string read_link_option(std::string_view option, nic_spec& into) {
  std::string_view value = option;
  const std::string_view key = cut(value, '=');
  if (key == "pause") {
    into.pause = mode_named<pause_mode>(value, {"off", "rx", "tx", "on"});
    if (into.pause == pause_mode::unchanged) return "pause is off, rx, tx or on";
  } else if (key == "fec") {
    into.fec = mode_named<fec_mode>(value, {"off", "auto", "baser", "rs"});
    if (into.fec == fec_mode::unchanged) return "fec is off, auto, baser or rs";
  } else if (key == "speed") {
    into.speed_mbps = number(value, UINT32_MAX).value_or(0);
    if (into.speed_mbps == 0) return "speed is a number of Mbit/s, as in speed=25000";
  } else if (option == "no_autoneg") {
    into.autonegotiates = false;
  } else if (key == "lacp_rate") {
    if (value != "fast" && value != "slow") return "lacp_rate is fast or slow";
    into.fast_lacp = value == "fast";
  } else {
    return unknown_option(option, into.kind);
  }
  return {};
}

/// The options that only PCI and VMBus devices have.
std::string read_hardware_option(std::string_view option, nic_spec& into) {
  const bool is_pci = into.kind == nic_kind::pci;
  std::string_view value = option;
  const std::string_view key = cut(value, '=');
  if (option.starts_with(driver_prefix))
    return read_driver_argument(option.substr(driver_prefix.size()), into);
  if (key == "host") {
    into.host = value;
    return fault_of_name(value);
  }
  if (is_pci && option == "exclusive") {
    into.exclusive = true;
  } else if (is_pci && option == "lro") {
    into.lro = true;
  } else if (option == "no_lro") {
    into.lro = false;
  } else if (is_pci && option == "interrupts") {
    into.interrupts = true;
  } else if (is_pci && key == "bond") {
    if (value != "lacp" && value != "active-backup") return "bond is active-backup or lacp";
    if (into.bond == bond_mode::none)
      return "a bond needs several devices, as in pci:0000:01:00.0+0000:01:00.1";
    into.bond = value == "lacp" ? bond_mode::lacp : bond_mode::active_backup;
  } else if (!is_pci && key == "vf") {
    const auto address = pci_address(value);
    if (!address) return "vf is the address of a PCI device, as in vf=0002:00:02.0";
    into.pci_addresses = {*address};
  } else {
    return is_pci ? read_link_option(option, into) : unknown_option(option, into.kind);
  }
  return {};
}

/// returns: what is wrong, or an empty text.
std::string read_option(std::string_view option, nic_spec& into) {
  const bool is_xdp = into.kind == nic_kind::af_xdp;
  std::string_view value = option;
  const std::string_view key = cut(value, '=');
  if (option == "no_offloads") {
    into.offloads = false;
  } else if (option == "no_diversion") {
    into.diverts = false;
  } else if (option == "no_send_limit") {
    into.limits_sending = false;
  } else if (option == "ecn") {
    into.ecn = true;
  } else if (key == "route") {
    return read_route(value, into.routes).error_or("");
  } else if (key == "mtu") {
    const unsigned most = is_xdp ? xdp_mtu_max : jumbo_mtu_max;
    into.mtu = number(value, most);
    if (into.mtu.value_or(0) < mtu_min)
      return "mtu is a number from " + std::to_string(mtu_min) + " to " + std::to_string(most);
  } else if (key == "vlan") {
    if (is_xdp) return "the kernel tags for AF_XDP: name its VLAN interface, as in af_xdp:eth0.5";
    into.vlan = static_cast<std::uint16_t>(number(value, vlan_max).value_or(0));
    if (into.vlan == 0) return "vlan is a number from 1 to " + std::to_string(vlan_max);
  } else if ((key == "rx_ring" || key == "tx_ring") && !is_xdp && into.kind != nic_kind::tap) {
    const unsigned entries = number(value, ring_entries_max).value_or(0);
    if (entries < ring_entries_min || !std::has_single_bit(entries))
      return std::string(key) + " is a power of two from " + std::to_string(ring_entries_min) +
             " to " + std::to_string(ring_entries_max);
    (key == "rx_ring" ? into.receive_ring : into.send_ring) = static_cast<std::uint16_t>(entries);
  } else if (into.kind == nic_kind::virtio_user) {
    return read_virtio_option(option, into).error_or("");
  } else if (into.is_hardware()) {
    return read_hardware_option(option, into);
  } else if (is_xdp && option == "zero_copy") {
    into.zero_copy = true;
  } else if (is_xdp && key == "queue") {
    const auto queue = number(value, queue_max);
    if (!queue) return "queue is a number of at most " + std::to_string(queue_max);
    into.first_queue = *queue;
    into.queues_chosen = true;
  } else if (is_xdp && key == "busy_budget") {
    const auto budget = number(value, busy_budget_max);
    if (!budget) return "busy_budget is a number of at most " + std::to_string(busy_budget_max);
    into.busy_budget = *budget;
  } else {
    return unknown_option(option, into.kind);
  }
  return {};
}

/// The same for several, separated by commas.
std::string read_options(std::string_view rest, nic_spec& into) {
  std::string fault;
  while (fault.empty() && !rest.empty()) fault = read_option(cut(rest, ','), into);
  return fault;
}

std::string read_pci(std::string_view text, nic_spec& into) {
  std::string_view devices = cut(text, ',');
  for (auto left = std::ranges::count(devices, '+') + 1; left > 0; --left) {
    const auto address = pci_address(cut(devices, '+'));
    if (!address) return "not the address of a PCI device, as in pci:0000:01:00.0";
    if (std::ranges::count(into.pci_addresses, *address) > 0) return *address + " is named twice";
    if (into.pci_addresses.size() == bond_members_max)
      return "a bond has at most " + std::to_string(bond_members_max) + " members";
    into.name += (into.name.empty() ? "" : "+") + *address;
    into.pci_addresses.push_back(*address);
  }
  if (into.pci_addresses.size() > 1) into.bond = bond_mode::active_backup;
  if (std::string fault = read_options(text, into); !fault.empty()) return fault;
  if (into.fast_lacp && into.bond != bond_mode::lacp) return "lacp_rate needs bond=lacp";
  if (!into.autonegotiates && into.speed_mbps == 0) return "no_autoneg needs speed=N";
  if (into.lro && !into.host.empty())
    return "lro does not work with host=, because the kernel needs its segments as they were sent";
  return {};
}

std::string read_vmbus(std::string_view text, nic_spec& into) {
  constexpr std::string_view example = "f8615163-0001-1000-2000-6045bd000001";
  into.name = lower_hex(cut(text, ','));
  const auto fits = [](char given, char shape) {
    return shape == '-' ? given == '-' : is_hex({&given, 1});
  };
  if (!std::ranges::equal(into.name, example, fits))
    return "not the UUID of a VMBus device, as in vmbus:" + std::string(example);
  return read_options(text, into);
}

std::string read_virtio_user(std::string_view text, nic_spec& into) {
  constexpr std::size_t path_bytes_max = sizeof(sockaddr_un::sun_path) - 1;
  into.kind = nic_kind::virtio_user;
  into.lro = into.interrupts = true;
  into.name = cut(text, ',');
  if (into.name.empty()) return "the path is missing, as in virtio_user:/run/vhost/nats.sock";
  if (into.name.size() > path_bytes_max)
    return "the path of a socket has at most " + std::to_string(path_bytes_max) + " bytes";
  if (std::ranges::any_of(into.name, [](unsigned char c) { return c < ' '; }))
    return "the path has a control character";
  return read_options(text, into);
}

/// Names begin with the driver's, which DPDK looks for: `net_` and what follows.
std::string read_vdev(std::string_view text, nic_spec& into) {
  into.name = cut(text, ',');
  while (!text.empty()) {
    const std::string_view option = cut(text, ',');
    if (option == "peer_offloads") {
      if (!into.name.starts_with("net_vhost")) return "peer_offloads is for net_vhost";
      into.peer_offloads = true;
    } else if (option == "ecn" || option.starts_with("route=")) {
      if (std::string fault = read_option(option, into); !fault.empty()) return fault;
    } else {
      into.arguments.append(into.arguments.empty() ? "" : ",").append(option);
    }
  }
  const std::string_view name = into.name;
  if (!name.starts_with("net_") || !std::ranges::all_of(name, belongs_in_name))
    return "not a virtual device of DPDK, as in vdev:net_af_packet0,iface=eth1";
  return {};
}

std::string read_interface(std::string_view text, nic_spec& into) {
  const std::string_view name = cut(text, ',');
  into.name = name;
  if (std::string fault = fault_of_name(name); !fault.empty()) return fault;
  return read_options(text, into);
}

}  // namespace

result<nic_spec> parse_nic_spec(std::string_view text) {
  const std::string prefix = "--nic " + std::string(text) + ": ";
  nic_spec made;
  std::string_view rest = text;
  const std::string_view kind = cut(rest, ':');
  std::string fault;
  if (kind == "tap") {
    fault = read_interface(rest, made);
  } else if (kind == "af_xdp") {
    made.kind = nic_kind::af_xdp;
    fault = read_interface(rest, made);
  } else if (kind == "pci") {
    made.kind = nic_kind::pci;
    fault = read_pci(rest, made);
  } else if (kind == "vmbus") {
    made.kind = nic_kind::vmbus;
    fault = read_vmbus(rest, made);
  } else if (kind == "virtio_user") {
    fault = read_virtio_user(rest, made);
  } else if (kind == "vdev") {
    made.kind = nic_kind::vdev;
    fault = read_vdev(rest, made);
  } else {
    fault = "expected " + std::string(forms);
  }
  if (!fault.empty()) return std::unexpected(prefix + fault);
  return made;
}

std::string shown(const nic_spec& spec) {
  switch (spec.kind) {
    case nic_kind::tap: return "TAP device " + spec.name;
    case nic_kind::af_xdp: return "interface " + spec.name;
    case nic_kind::pci: return (spec.bond == bond_mode::none ? "PCI device " : "bond ") + spec.name;
    case nic_kind::vmbus: return "VMBus device " + spec.name;
    case nic_kind::virtio_user: return "vhost-user socket " + spec.name;
    case nic_kind::vdev: break;
  }
  return "virtual device " + spec.name;
}

}  // namespace wirebird::port
