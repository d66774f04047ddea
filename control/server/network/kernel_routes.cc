#include "control/server/network/kernel_routes.hh"

#include "protocol/netlink.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <set>
#include <system_error>
#include <tuple>

#include <linux/fib_rules.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>

namespace wirebird::agent {

namespace {

/// The lookups for this many prefixes take about a second.
constexpr std::size_t imported_prefixes_max = 16'384;
constexpr std::size_t routes_named_in_warning = 5;

/// No client has an address in these networks, and the kernel does not route all of them.
constexpr std::array special_networks{"0.0.0.0/8", "127.0.0.0/8", "224.0.0.0/3",
                                      "::/8",      "fe80::/10",   "ff00::/8"};

std::string netlink_bytes_of(const ip_address& address) {
  return std::string(as_text(byte_view(address.octets).last(address.is_v4() ? 4 : 16)));
}

/// `bytes` is empty for the address of a default route.
ip_address address_in_netlink(std::string_view bytes, bool is_v4) {
  ip_address address = is_v4 ? ip_address::from_v4(0) : ip_address{};
  if (bytes.size() == (is_v4 ? 4U : 16U))
    std::ranges::copy(bytes, address.octets.end() - std::ssize(bytes));
  return address;
}

/// The header and the destination of a rule have the same layout as those of a route.
interface_address destination_of(const netlink::link_message& route, bool is_v4) {
  static_assert(sizeof(fib_rule_hdr) == sizeof(rtmsg) && int{FRA_DST} == int{RTA_DST});
  const std::uint8_t length = netlink::header_in<rtmsg>(route.body).rtm_dst_len;
  const std::string bytes = netlink::attribute_value<rtmsg>(route, RTA_DST);
  return {network_address({address_in_netlink(bytes, is_v4), length}), length};
}

bool is_special_network(const interface_address& network) {
  return std::ranges::any_of(special_networks, [&network](const char* text) {
    return is_subnet(network, parse_interface_address(text).value_or(interface_address{}));
  });
}

/// returns: the first address behind the network; nothing behind the last address of its family.
std::optional<ip_address> address_behind(const interface_address& network) {
  ip_address next = network.address;
  const unsigned first_bit = next.is_v4() ? 96 : 0;
  for (unsigned bit = first_bit + network.prefix_length; bit-- > first_bit;) {
    const auto mask = static_cast<std::uint8_t>(0x80U >> bit % 8);
    next.octets[bit / 8] ^= mask;
    if ((next.octets[bit / 8] & mask) != 0) return next;
  }
  return std::nullopt;
}

/// `sorted`: a network, followed by its subnets and then by others, in the order of their
/// addresses. returns: an address of the first network that is in none of its subnets.
std::optional<ip_address> address_outside_subnets(std::span<const interface_address> sorted) {
  const interface_address& network = sorted.front();
  ip_address found = network.address;
  for (const interface_address& subnet : sorted.subspan(1)) {
    if (subnet.address.octets > found.octets) break;
    const std::optional<ip_address> behind = address_behind(subnet);
    if (!behind || !is_subnet({*behind, network.prefix_length}, network)) return std::nullopt;
    found.octets = std::max(found.octets, behind->octets);
  }
  return found;
}

/// What the kernel would do with one TCP segment.
struct route_lookup {
  int error = 0;
  interface_address network{};  ///< of the matching route
  std::uint8_t type = RTN_UNSPEC;
  std::uint8_t protocol = RTPROT_UNSPEC;
  unsigned interface = 0;
  std::optional<ip_address> gateway{};
  std::uint32_t mtu = 0;           ///< 0: the route sets none
  const char* obstacle = nullptr;  ///< why the own stack cannot send this way

  [[nodiscard]] bool has_route() const { return error == 0; }
  /// The errors of the route types `blackhole`, `unreachable` and `prohibit`.
  [[nodiscard]] bool is_rejected() const {
    return error == EINVAL || error == EHOSTUNREACH || error == EACCES;
  }
  [[nodiscard]] bool is_default() const { return has_route() && network.prefix_length == 0; }
};

class route_importer {
 public:
  explicit route_importer(const routed_address& ours)
      : ours_(ours), is_v4_(ours.address.is_v4()), index_(if_nametoindex(ours.interface.c_str())) {
    // For IPv4, the kernel answers only about its own source addresses.
    if (ours.is_shared || !is_v4_) source_ = ours.address;
  }

  imported_routes run() {
    if (index_ == 0 || !(ours_.is_shared || is_on_link(ours_.address))) return {};
    // A kernel that refuses our requests must not make every network look like a black hole.
    if (const route_lookup self = look_up(ours_.address, source_); self.error == EINVAL)
      throw std::system_error(self.error, std::generic_category(), "cannot look up a route");
    const std::vector<interface_address> networks = sorted_networks();
    std::vector<static_route> enclosing{last_resort({networks.front().address, 0})};
    imported_routes imported;
    for (std::span left(networks); !left.empty(); left = left.subspan(1)) {
      const interface_address& network = left.front();
      const auto covers = [&](const static_route& own) { return is_subnet(network, own.network); };
      if (is_special_network(network) || std::ranges::any_of(ours_.explicit_routes, covers))
        continue;
      const std::optional<ip_address> sample = address_outside_subnets(left);
      const std::optional<static_route> route = sample ? route_for(network, *sample) : std::nullopt;
      while (!covers(enclosing.back())) enclosing.pop_back();
      if (!route || action_of(*route) == action_of(enclosing.back())) continue;
      enclosing.push_back(*route);
      imported.routes.push_back(*route);
    }
    imported.warning = warning();
    return imported;
  }

 private:
  static std::tuple<route_kind, ip_address, bool> action_of(const static_route& route) {
    return {route.kind, route.gateway, route.is_for_replies};
  }

  [[nodiscard]] static_route last_resort(const interface_address& network) const {
    if (ours_.gateway) return {network, *ours_.gateway};
    return {network, {}, route_kind::unreachable};
  }

  /// The destinations of all routes and rules. A network comes before its subnets.
  std::vector<interface_address> sorted_networks() {
    rtmsg family{};
    family.rtm_family = is_v4_ ? AF_INET : AF_INET6;
    std::vector<interface_address> all{{address_in_netlink("", is_v4_), 0}};
    for (const std::uint16_t type : {std::uint16_t{RTM_GETROUTE}, std::uint16_t{RTM_GETRULE}})
      for (const netlink::link_message& each : kernel_.dump(type, family)) {
        if (netlink::header_in<rtmsg>(each.body).rtm_family != family.rtm_family) continue;
        // An IPv6 route to ::ffff:0:0/96 would read as IPv4 with an impossible prefix length.
        const interface_address network = destination_of(each, is_v4_);
        if (network.address.is_v4() == is_v4_) all.push_back(network);
        if (type == RTM_GETRULE &&
            !netlink::attributes_of<rtmsg>(each, {FRA_SPORT_RANGE, FRA_DPORT_RANGE}).empty())
          unfollowed_.insert("a rule that selects by port");
      }
    if (all.size() > imported_prefixes_max) {
      std::ranges::stable_sort(all, {}, &interface_address::prefix_length);
      unfollowed_.insert(std::to_string(all.size() - imported_prefixes_max) +
                         " routes with the longest prefixes (too many)");
      all.resize(imported_prefixes_max);
    }
    for (const char* const text : special_networks)
      if (const auto one = parse_interface_address(text); one && one->address.is_v4() == is_v4_)
        all.push_back(*one);
    const auto order = [](const interface_address& one) {
      return std::pair(one.address.octets, one.prefix_length);
    };
    std::ranges::sort(all, {}, order);
    all.erase(std::ranges::unique(all, {}, order).begin(), all.end());
    return all;
  }

  /// `interface`: the only one that may be used; 0: any.
  [[nodiscard]] route_lookup look_up(const ip_address& to, const std::optional<ip_address>& from,
                                     unsigned interface = 0) const {
    rtmsg header{};
    header.rtm_family = is_v4_ ? AF_INET : AF_INET6;
    header.rtm_dst_len = is_v4_ ? 32 : 128;
    header.rtm_src_len = from ? header.rtm_dst_len : std::uint8_t{0};
    std::string attributes = netlink::encoded({RTA_DST, netlink_bytes_of(to)}) +
                             netlink::encoded({RTA_IP_PROTO, std::string(1, char{IPPROTO_TCP})});
    if (from) attributes += netlink::encoded({RTA_SRC, netlink_bytes_of(*from)});
    if (interface != 0) attributes += netlink::encoded({RTA_OIF, netlink::bytes_of(interface)});
    // The first answer is the route as it was configured, and the second has the chosen next hop.
    netlink::link_messages answers;
    for (const unsigned flags : {unsigned{RTM_F_FIB_MATCH}, 0U}) {
      header.rtm_flags = flags;
      const netlink::link_message request{RTM_GETROUTE, netlink::bytes_of(header) + attributes};
      if (const int error = kernel_.ask(request, NLM_F_ACK, answers)) return {.error = error};
    }
    if (answers.size() != 2) return {.error = ENETUNREACH};
    return lookup_of(answers[0], answers[1]);
  }

  [[nodiscard]] route_lookup lookup_of(const netlink::link_message& route,
                                       const netlink::link_message& hop) const {
    const auto value = netlink::attribute_value<rtmsg>;
    const auto header = netlink::header_in<rtmsg>(route.body);
    route_lookup found{.network = destination_of(route, is_v4_),
                       .type = header.rtm_type,
                       .protocol = header.rtm_protocol,
                       .interface = netlink::header_in<unsigned>(value(hop, RTA_OIF)),
                       .mtu = netlink::header_in<std::uint32_t>(
                           netlink::value_in(value(route, RTA_METRICS), RTAX_MTU))};
    if (const std::string gateway = value(hop, RTA_GATEWAY); !gateway.empty())
      found.gateway = address_in_netlink(gateway, is_v4_);
    if (!value(hop, RTA_VIA).empty()) found.obstacle = "its gateway has another address family";
    if (!value(route, RTA_ENCAP).empty() || !value(hop, RTA_ENCAP).empty())
      found.obstacle = "it encapsulates packets";
    return found;
  }

  [[nodiscard]] bool is_on_link(const ip_address& address) const {
    const route_lookup found = look_up(address, std::nullopt, index_);
    return found.interface == index_ && !found.gateway;
  }

  /// returns: nothing if the addresses are not those of other hosts.
  std::optional<static_route> route_for(const interface_address& network,
                                        const ip_address& sample) {
    const route_lookup preferred = look_up(sample, source_);
    if (preferred.is_rejected()) {
      if (network.prefix_length == 0 && ours_.is_gateway_explicit) return last_resort(network);
      return static_route{network, {}, route_kind::unreachable};
    }
    if (preferred.has_route() && preferred.type != RTN_UNICAST) return std::nullopt;
    const route_lookup own =
        preferred.interface == index_ ? preferred : look_up(sample, source_, index_);
    const bool is_usable = own.interface == index_ && own.obstacle == nullptr;
    if (!(preferred.is_default() && ours_.is_gateway_explicit))
      note_differences(preferred, own, is_usable);
    // The own stack follows router advertisements itself, also when the router changes.
    const bool has_own_default = ours_.is_gateway_explicit || own.protocol == RTPROT_RA;
    if (!is_usable || (own.is_default() && has_own_default)) return last_resort(network);

    const route_lookup dialled = look_up(sample, std::nullopt);
    const bool dials = dialled.interface == index_ || (dialled.is_default() && ours_.gateway);
    return static_route{network, own.gateway.value_or(ip_address{}),
                        own.gateway ? route_kind::gateway : route_kind::on_link, !dials};
  }

  /// `preferred` is the kernel's choice, and `own` the best route through our interface.
  void note_differences(const route_lookup& preferred, const route_lookup& own, bool is_usable) {
    const auto note = [this](const route_lookup& route, const std::string& reason) {
      unfollowed_.insert(to_string(route.network.address) + "/" +
                         std::to_string(route.network.prefix_length) + " (" + reason + ")");
    };
    if (own.interface == index_ && own.obstacle != nullptr) return note(own, own.obstacle);
    if (is_usable && own.mtu != 0 && own.mtu < ours_.mtu)
      note(own, "its MTU of " + std::to_string(own.mtu) + " is ignored");
    // Hosts in the networks of other interfaces arrive there, and reach the kernel's listener.
    if (!preferred.has_route() || preferred.protocol == RTPROT_KERNEL) return;
    if (is_usable && own.network.prefix_length >= preferred.network.prefix_length) return;
    std::array<char, IF_NAMESIZE> name{};
    if_indextoname(preferred.interface, name.data());
    note(preferred, std::string("it leaves through ") + name.data());
  }

  [[nodiscard]] std::string warning() const {
    if (unfollowed_.empty()) return "";
    std::string list;
    std::size_t named = 0;
    for (const std::string& each : unfollowed_)
      if (named < routes_named_in_warning) list += (named++ == 0 ? "" : ", ") + each;
    if (unfollowed_.size() > named)
      list += " and " + std::to_string(unfollowed_.size() - named) + " more";
    return "The address " + to_string(ours_.address) + " on " + ours_.interface +
           " cannot follow these routes of the kernel: " + list +
           ". If clients there connect through " + ours_.interface + ", add route= or --gateway";
  }

  const routed_address& ours_;
  const bool is_v4_;
  const unsigned index_;
  std::optional<ip_address> source_;
  netlink::route_socket kernel_;
  std::set<std::string> unfollowed_;
};

}  // namespace

imported_routes import_kernel_routes(const routed_address& ours) {
  try {
    return route_importer(ours).run();
  } catch (const std::system_error& error) {
    return {{}, "The routes of " + ours.interface + " are not used: " + error.what()};
  }
}

}  // namespace wirebird::agent
