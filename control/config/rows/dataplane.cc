#include "control/config/cpu_list.hh"
#include "control/config/rows/address.hh"
#include "control/config/rows/types.hh"

#include <array>

namespace wirebird::config {

namespace {

/// The addresses of a list, or of a text with commas. `complaint` follows one that `parse` refuses.
template <typename Address>
std::vector<Address> read_addresses(reading& to, const entry& one,
                                    std::optional<Address> (*parse)(std::string_view),
                                    const char* complaint) {
  std::vector<Address> all;
  const auto* const list = one.content.as<array>();
  for (const value& each : list != nullptr ? *list : array{one.content}) {
    const auto text = to.text(each);
    if (!text) continue;
    for (const std::string& word : split(*text, ','))
      if (const auto address = parse(word))
        all.push_back(*address);
      else
        to.error(each.where, one.key + " " + quoted(word) + complaint);
  }
  return all;
}

/// One address as a text, several as a list.
template <typename Address>
std::optional<value> addresses_value(const std::optional<Address>& first,
                                     const std::vector<Address>& more) {
  if (more.empty()) return as_value(first);
  array all;
  if (first) all.push_back(*as_value(*first));
  for (const Address& one : more) all.push_back(*as_value(one));
  return value{std::move(all), {}, false};
}

/// An address, or nothing for the word `dhcp`.
using address_or_dhcp = std::optional<interface_address>;

std::optional<address_or_dhcp> parse_own_address(std::string_view word) {
  if (word == "dhcp") return std::make_optional(address_or_dhcp{});
  const address_or_dhcp address = parse_interface_address(word);
  return address ? std::make_optional(address) : std::nullopt;
}

void read_own_addresses(reading& to, const entry& one) {
  const auto all =
      read_addresses(to, one, parse_own_address, " is not of the form ADDRESS/LENGTH, or dhcp");
  if (all.empty()) return;
  to.into.interface = all.front();
  to.into.dhcp = !all.front();
  to.into.more_addresses.clear();
  for (const address_or_dhcp& more : std::span(all).subspan(1))
    if (more)
      to.into.more_addresses.push_back(*more);
    else
      to.error(one.content.where, "ip: only the first address can be dhcp");
}

std::optional<value> own_addresses(const options& of) {
  if (!of.dhcp) return addresses_value(of.interface, of.more_addresses);
  array all{*as_value(std::string("dhcp"))};
  for (const interface_address& one : of.more_addresses) all.push_back(*as_value(one));
  return all.size() == 1 ? all.front() : value{std::move(all), {}, false};
}

void read_gateways(reading& to, const entry& one) {
  auto all = read_addresses(to, one, parse_ip, " is not an address");
  if (all.empty()) return;
  if (all.back().is_v4()) std::swap(all.front(), all.back());
  if (all.size() > 2 || (all.size() == 2 && all[0].is_v4() == all[1].is_v4()))
    return to.error(one.content.where, "gateway takes one address of IPv4 and one of IPv6");
  to.into.gateway = all.front();
  to.into.other_gateway = all.size() == 2 ? std::optional(all.back()) : std::nullopt;
}

std::optional<value> gateways(const options& of) {
  return of.other_gateway ? addresses_value(of.gateway, {*of.other_gateway}) : as_value(of.gateway);
}

void read_virtual_addresses(reading& to, const entry& one) {
  to.into.virtual_addresses = read_addresses(to, one, parse_ip, " is not an address");
}

std::optional<value> virtual_addresses(const options& of) {
  return addresses_value<ip_address>({}, of.virtual_addresses);
}

/// A count or `auto`; from a flag both are text.
void read_workers(reading& to, const entry& one) {
  const std::string text = printed(one.content);
  const auto count = parse_cpu_list(text);
  to.into.pin_workers = true;
  to.asked_workers.reset();
  if (text == "auto")
    to.into.workers.reset();
  else if (count && count->size() == 1 && count->front() > 0)
    to.into.workers = to.asked_workers = count->front();
  else
    to.error(one.content.where, "workers: " + quoted(text) + " is neither auto nor a count");
}

/// Text such as `2,4-7`, one CPU as a number, or `any`.
void read_cores(reading& to, const entry& one) {
  const std::string text = printed(one.content);
  const auto list = parse_cpu_list(text);
  to.any_core = text == "any";
  to.into.pin_workers = true;
  if (list)
    to.into.cores = *list;
  else if (to.any_core)
    to.into.cores.clear();
  else
    to.error(one.content.where,
             "cores: " + quoted(text) + " is neither any nor a list of CPUs such as 2,4-7");
}

void read_idle(reading& to, const entry& one) {
  const auto text = to.text(one.content);
  if (!text) return;
  to.asked_idle = true;
  if (*text == "spin")
    to.into.idle = idle_strategy::spin;
  else if (*text == "adaptive")
    to.into.idle = idle_strategy::adaptive;
  else
    to.error(one.content.where, "idle strategy " + quoted(*text) + " is neither spin nor adaptive");
}

void read_memory_limit(reading& to, const entry& one) {
  const auto bytes = to.integer(one.content);
  if (!bytes) return;
  if (*bytes < 0)
    to.error(one.content.where, one.key + " value can not be negative");
  else
    to.into.memory_limit = static_cast<std::uint64_t>(*bytes);
}

template <auto Field>
void read_dscp(reading& to, const entry& one) {
  const auto number = to.integer(one.content);
  if (!number) return;
  if (*number < 0 || *number > 63)
    to.error(one.content.where, one.key + " must be a number from 0 to 63");
  else
    to.into.*Field = static_cast<std::uint8_t>(*number);
}

template <auto Field>
constexpr value_type as_dscp{"number from 0 to 63", flag_kind::number, read_dscp<Field>,
                             current<Field>};

std::optional<value> workers(const options& of) {
  return of.workers ? as_value(*of.workers) : as_value(std::string("auto"));
}

/// Workers with cores of their own and no list: the placement chooses the cores.
std::optional<value> cores(const options& of) {
  if (!of.pin_workers) return as_value(std::string("any"));
  if (of.cores.empty()) return std::nullopt;
  std::string list;
  for (const unsigned one : of.cores) list += (list.empty() ? "" : ",") + std::to_string(one);
  return as_value(list);
}

std::optional<value> idle(const options& of) {
  return as_value(std::string(of.idle == idle_strategy::spin ? "spin" : "adaptive"));
}

constexpr std::array dataplane_table{
    option{"nic", "nic", "spec", as_text<&options::nic>, refused,
           "Device for Wirebird's own stack, e.g. tap:wirebird0 (default: kernel sockets)"},
    option{"ip",
           "ip",
           "addr/len",
           {"list of address/length", flag_kind::text, read_own_addresses, own_addresses},
           refused,
           "Our addresses there, e.g. 10.0.0.2/24,fd00::2/64 or dhcp (af_xdp: the interface's)"},
    option{"gateway",
           "gateway",
           "addr",
           {"list of addresses", flag_kind::text, read_gateways, gateways},
           refused,
           "Next hop beyond those prefixes, one for each family (default: IPv6 learns its own)"},
    option{"virtual_ip",
           "virtual_ip",
           "addr",
           {"list of addresses", flag_kind::text, read_virtual_addresses, virtual_addresses},
           refused,
           "Serve these addresses of a load balancer, too, and never announce them"},
    option{"trust_rx_checksum", "trust-rx-checksum", "",
           as_boolean<&options::trust_receive_checksums>, refused,
           "Do not verify received checksums: for local peers that leave them unfinished"},
    option{"no_huge", "no-huge", "", as_boolean<&options::no_huge>, refused,
           "Do without huge pages (default: used when there are enough)"},
    option{"memory_limit",
           "memory_limit",
           "size",
           {"size; 0: what is free", flag_kind::size, read_memory_limit,
            current<&options::memory_limit>},
           refused,
           "Memory for the whole server, e.g. 1G (default: what the machine has free)"},
    option{"workers",
           "workers",
           "count",
           {"number or auto", flag_kind::text, read_workers, workers},
           refused,
           "Worker threads, each with a core of its own, or auto (default: one for each core but "
           "one, on any core)"},
    option{"cores",
           "cores",
           "list",
           {"list of CPUs or any", flag_kind::text, read_cores, cores},
           refused,
           "CPUs of the workers, e.g. 2,4-7, or any (default: as --topology shows)"},
    option{"", "topology", "", command(flag_kind::boolean), stateless,
           "Show which CPUs the workers get and why"},
    option{"idle",
           "idle",
           "strategy",
           {"spin or adaptive", flag_kind::text, read_idle, idle},
           refused,
           "spin: poll always; adaptive: sleep when quiet (default: adaptive; spin with pci:, "
           "vmbus:)"},
    option{"client_dscp", "client_dscp", "number", as_dscp<&options::client_dscp>, refused,
           "DSCP of packets to NATS, WebSocket and MQTT clients"},
    option{"route_dscp", "route_dscp", "number", as_dscp<&options::route_dscp>, refused,
           "DSCP of packets on routes, leaf connections and gateways"},
};

}  // namespace

std::span<const option> dataplane_rows() noexcept {
  return dataplane_table;
}

}  // namespace wirebird::config
