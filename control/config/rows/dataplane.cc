#include "control/config/cpu_list.hh"
#include "control/config/rows/address.hh"
#include "control/config/rows/meanings.hh"
#include "control/config/rows/types.hh"

#include <algorithm>
#include <set>
#include <tuple>

namespace wirebird::config {

namespace {

/// The addresses of a list, or of a text with commas. `complaint` follows one that `parse` refuses.
template <typename Address>
std::vector<Address> read_addresses(reading& to, const entry& one,
                                    std::optional<Address> (*parse)(std::string_view),
                                    const char* complaint) {
  std::vector<Address> all;
  for (const value& each : elements_of(one.content)) {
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
  return value{std::move(all)};
}

/// A repeated flag replaces the earlier one, as every flag does, unless its device has an address
/// or a node of its own.
void read_nics(reading& to, const entry& one) {
  const std::vector<std::string> all = read_texts(to, one);
  if (all.size() > 1 && std::ranges::any_of(all, &std::string::empty))
    return to.error(one.content.where, "nic: the list has an empty device");
  const std::string first = all.empty() ? "" : all.front();
  const auto has = [&first](const char* word) { return first.find(word) != std::string::npos; };
  if (to.nic_by_flag && (has(",ip=") || has(",node="))) return to.into.more_nics.push_back(first);
  to.nic_by_flag = one.content.where.file == nullptr && !first.empty();
  to.into.nic = first;
  to.into.more_nics.assign(all.begin() + (all.empty() ? 0 : 1), all.end());
}

std::optional<value> nics(const options& of) {
  return of.more_nics.empty() ? as_value(of.nic)
                              : addresses_value(std::optional(of.nic), of.more_nics);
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
  return all.size() == 1 ? all.front() : value{std::move(all)};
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
  else if (*text == "sleep")
    to.into.idle = idle_strategy::sleep;
  else
    to.error(one.content.where,
             "idle strategy " + quoted(*text) + " is neither spin nor adaptive nor sleep");
}

void read_dscp(reading& to, const entry& one, std::uint8_t& field) {
  const auto number = to.integer(one.content);
  if (!number) return;
  if (*number < 0 || *number > 63)
    to.error(one.content.where, one.key + " must be a number from 0 to 63");
  else
    field = static_cast<std::uint8_t>(*number);
}

template <auto Field>
constexpr read_by<read_dscp, Field> as_dscp("number from 0 to 63", flag_kind::number);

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
  return as_value(std::string(name_of(of.idle)));
}

/// The order of parameters counts only among those of one name.
std::vector<std::string> canonical_driver(const nic_options& of) {
  std::vector<std::string> parts = split(of.nic, ',');
  std::stable_sort(parts.begin() + 1, parts.end(),
                   [](std::string_view one, std::string_view other) {
                     return one.substr(0, one.find('=')) < other.substr(0, other.find('='));
                   });
  return parts;
}

template <typename Address>
std::set<std::string> address_set(const std::vector<Address>& addresses) {
  std::set<std::string> all;
  for (const Address& each : addresses) all.insert(printed(*as_value(each)));
  return all;
}

/// The first address of each family is its source address, and `host=` shares the very first one.
std::pair<std::set<std::string>, std::set<std::string>> canonical_addresses(const nic_options& of) {
  if (!of.interface) return {{}, address_set(of.more_addresses)};
  std::vector<interface_address> leading{*of.interface}, others;
  for (const interface_address& each : of.more_addresses) {
    const bool leads = leading.size() == 1 && of.nic.find(",host=") == std::string::npos &&
                       each.address.is_v4() != of.interface->address.is_v4();
    (leads ? leading : others).push_back(each);
  }
  return {address_set(leading), address_set(others)};
}

/// `nic`, `ip` and `gateway` describe the devices together. The order of the devices counts,
/// because workers and routes follow it.
constexpr unchanged_if same_devices([](const options& now, const options& next) {
  const auto canonical = [](const nic_options& of) {
    return std::tuple(canonical_driver(of), of.dhcp, canonical_addresses(of), of.gateway,
                      of.other_gateway, of.node);
  };
  return !now.nics.empty() && std::ranges::equal(now.nics, next.nics, {}, canonical, canonical);
});

std::pair<bool, std::multiset<unsigned>> canonical_cores(const options& of) {
  return {of.pin_workers, {of.cores.begin(), of.cores.end()}};
}

constexpr auto dataplane_rows = rows_for<options>({
    {"nic", custom<read_nics, nics>("list of devices"),
     "Devices for Wirebird's own stack, e.g. tap:wirebird0 (default: kernel sockets)", same_devices,
     with_flag("nic", "spec")},
    {"ip", custom<read_own_addresses, own_addresses>("list of address/length"),
     "Our addresses there, e.g. 10.0.0.2/24,fd00::2/64 or dhcp (af_xdp: the interface's)",
     same_devices, with_flag("ip", "addr/len")},
    {"gateway", custom<read_gateways, gateways>("list of addresses"),
     "Next hop beyond those prefixes, one for each family (default: IPv6 learns its own)",
     same_devices, with_flag("gateway", "addr")},
    {"virtual_ip", custom<read_virtual_addresses, virtual_addresses>("list of addresses"),
     "Serve these addresses of a load balancer, too, and never announce them",
     compared_as<address_set<ip_address>, &options::virtual_addresses>,
     with_flag("virtual_ip", "addr")},
    {"trust_rx_checksum", as_boolean<&options::trust_receive_checksums>,
     "Do not verify received checksums: for local peers that leave them unfinished",
     with_flag("trust-rx-checksum")},
    {"no_huge", as_boolean<&options::no_huge>,
     "Do without huge pages (default: used when there are enough)", with_flag("no-huge")},
    {"no_io_uring", as_boolean<&options::no_io_uring>,
     "Do without io_uring (default: batches small sends where the kernel permits it)",
     with_flag("no-io-uring"), omit_default},
    {"memory_limit",
     read_by<read_number<number_rule{}, std::uint64_t>, &options::memory_limit>(
         "size; 0: what is free", flag_kind::size),
     "Memory for the server without its engine, e.g. 1GB (default: 7/8 of what is free)",
     with_flag("memory_limit", "size")},
    {"prefault",
     read_by<read_number<number_rule{}, std::uint64_t>, &options::prefault>("size",
                                                                            flag_kind::size),
     "Populate and lock this much arena and heap for each worker at the start, e.g. 128MB",
     with_flag("prefault", "size"), omit_default},
    {"workers", custom<read_workers, workers>("number or auto"),
     "Worker threads, each with a core of its own, or auto (default: one for each core but "
     "one, on any core)",
     with_flag("workers", "count")},
    {"cores", custom<read_cores, cores>("list of CPUs or any"),
     "CPUs of the workers, e.g. 2,4-7, or any (default: any, but workers alone or a hardware NIC "
     "pins them as --topology shows)",
     compared_as<canonical_cores>, with_flag("cores", "list")},
    {"", command(flag_kind::boolean), "Show which CPUs the workers get and why",
     with_flag("topology")},
    {"idle", custom<read_idle, idle>("spin, adaptive or sleep"),
     "spin: poll always; adaptive: sleep when quiet; sleep: use the least CPU time (default: "
     "adaptive; spin with pci:, vmbus:; sleep under a tight CPU quota)",
     with_flag("idle", "strategy")},
    {"client_dscp", as_dscp<&options::client_dscp>,
     "DSCP of packets to NATS, WebSocket and MQTT clients", with_flag("client_dscp", "number")},
    {"route_dscp", as_dscp<&options::route_dscp>,
     "DSCP of packets on routes, leaf connections and gateways", with_flag("route_dscp", "number")},
});

}  // namespace

constexpr option_table dataplane_table{"Dataplane Options", "dataplane", dataplane_rows, refused};

}  // namespace wirebird::config
