#include "control/commands/host/interface/routes.hh"

#include <chrono>
#include <set>
#include <thread>
#include <utility>

#include <linux/nexthop.h>
#include <net/if.h>
#include <sys/socket.h>

namespace wirebird::commands::host {

using namespace netlink;

namespace {

/// New indexes of interfaces by their old ones. In a saved state, the saved interface has index 0.
using index_map = std::map<int, int>;

/// The route's attribute RTA_MULTIPATH with the hops that `indexes` has, and with their new
/// indexes. returns: an empty string if no hop remains.
std::string next_hops(const link_message& route, const index_map& indexes) {
  const std::string all = attributes_of<rtmsg>(route, {RTA_MULTIPATH});
  std::string kept;
  for (std::string_view rest = after(all, sizeof(rtattr)); !rest.empty();) {
    auto hop = header_in<rtnexthop>(rest);
    if (hop.rtnh_len < sizeof hop || hop.rtnh_len > rest.size()) break;
    if (const auto found = indexes.find(hop.rtnh_ifindex); found != indexes.end()) {
      hop.rtnh_ifindex = found->second;
      hop.rtnh_flags &= RTNH_F_ONLINK;
      kept.append(bytes_of(hop)).append(after(rest.substr(0, hop.rtnh_len), sizeof hop));
    }
    rest = after(rest, hop.rtnh_len);
  }
  if (kept.empty()) return kept;
  return bytes_of(rtattr{static_cast<std::uint16_t>(sizeof(rtattr) + kept.size()), RTA_MULTIPATH}) +
         kept;
}

/// What describes a route to the kernel, except for its interfaces.
std::string route_without_interfaces(const link_message& route) {
  auto header = header_in<rtmsg>(route.body);
  // Beside the ID of a nexthop object, the kernel reports that object's gateway and refuses it.
  std::string path = attributes_of<rtmsg>(route, {RTA_NH_ID});
  header.rtm_flags &= path.empty() ? RTNH_F_ONLINK : 0U;  // the others report a state
  if (path.empty())
    path = attributes_of<rtmsg>(route, {RTA_GATEWAY, RTA_VIA, RTA_ENCAP_TYPE, RTA_ENCAP, RTA_FLOW});
  return bytes_of(header) + path +
         attributes_of<rtmsg>(route, {RTA_DST, RTA_SRC, RTA_PRIORITY, RTA_PREFSRC, RTA_METRICS,
                                      RTA_TABLE, RTA_PREF});
}

int index_of(const link_message& link) {
  return header_in<ifinfomsg>(link.body).ifi_index;
}

/// IPv4 deletes a whole multipath route with one of its interfaces, and IPv6 only that next hop.
/// Other interfaces may get a new index, too, so their names are saved in front of the route.
void save_multipath(const link_message& route, int index, const link_messages& links,
                    link_messages& saved) {
  index_map indexes{{index, 0}};
  if (next_hops(route, indexes).empty()) return;
  if (header_in<rtmsg>(route.body).rtm_family == AF_INET)
    for (const link_message& link : links) {
      const int other = index_of(link);
      if (next_hops(route, {{other, other}}).empty() || !indexes.emplace(other, other).second)
        continue;
      saved.push_back({RTM_GETLINK, link.body.substr(0, sizeof(ifinfomsg)) +
                                        attributes_of<ifinfomsg>(link, {IFLA_IFNAME})});
    }
  saved.push_back({RTM_NEWROUTE, route_without_interfaces(route) + next_hops(route, indexes)});
}

std::uint32_t id_of(const link_message& nexthop) {
  return header_in<std::uint32_t>(attribute_value<nhmsg>(nexthop, NHA_ID));
}

/// The entries of the group's attribute NHA_GROUP that have one of these IDs.
std::string members_among(const link_message& group, const std::set<std::uint32_t>& ids) {
  const std::string all = attribute_value<nhmsg>(group, NHA_GROUP);
  std::string kept;
  for (std::string_view rest = all; !rest.empty(); rest = after(rest, sizeof(nexthop_grp)))
    if (ids.contains(header_in<nexthop_grp>(rest).id)) kept += rest.substr(0, sizeof(nexthop_grp));
  return kept;
}

link_message nexthop_without_interface(const link_message& nexthop) {
  auto header = header_in<nhmsg>(nexthop.body);
  header.nh_scope = 0;
  header.nh_flags &= RTNH_F_ONLINK;
  const std::string attributes = attributes_of<nhmsg>(
      nexthop,
      {NHA_ID, NHA_GATEWAY, NHA_ENCAP_TYPE, NHA_ENCAP, NHA_GROUP, NHA_GROUP_TYPE, NHA_RES_GROUP});
  return {RTM_NEWNEXTHOP, bytes_of(header) + edited(attributes, [](attribute& one) {
                            if (one.kind() == NHA_RES_GROUP)
                              one.value =
                                  only(one.value, {NHA_RES_GROUP_BUCKETS, NHA_RES_GROUP_IDLE_TIMER,
                                                   NHA_RES_GROUP_UNBALANCED_TIMER});
                            return true;
                          })};
}

/// Saves the interface's nexthop objects, and the groups that lose them. returns: their IDs.
std::set<std::uint32_t> save_nexthops(const route_socket& kernel, int index, link_messages& saved) {
  const link_messages all = kernel.dump<nhmsg>(RTM_GETNEXTHOP);
  std::set<std::uint32_t> ids;
  const auto save = [&](const link_message& nexthop) {
    ids.insert(id_of(nexthop));
    saved.push_back(nexthop_without_interface(nexthop));
  };
  for (const link_message& nexthop : all)
    if (attribute_value<nhmsg>(nexthop, NHA_OIF) == bytes_of(index)) save(nexthop);
  for (const link_message& group : all)
    if (!members_among(group, ids).empty()) save(group);
  return ids;
}

}  // namespace

void save_routes(const route_socket& kernel, int index, link_messages& saved) {
  const link_messages links = kernel.dump<ifinfomsg>(RTM_GETLINK);
  link_messages routes = kernel.dump<rtmsg>(RTM_GETROUTE);
  std::erase_if(routes, [](const link_message& route) {
    return header_in<rtmsg>(route.body).rtm_protocol == RTPROT_KERNEL;
  });
  // A gateway must be reachable before a route or a nexthop object can use it.
  std::ranges::stable_partition(routes, [](const link_message& route) {
    return attributes_of<rtmsg>(route, {RTA_GATEWAY, RTA_VIA, RTA_MULTIPATH}).empty();
  });
  for (const link_message& route : routes) {
    if (!attributes_of<rtmsg>(route, {RTA_NH_ID}).empty()) continue;
    if (attribute_value<rtmsg>(route, RTA_OIF) == bytes_of(index))
      saved.push_back({RTM_NEWROUTE, route_without_interfaces(route)});
    else
      save_multipath(route, index, links, saved);
  }
  const std::set<std::uint32_t> ids = save_nexthops(kernel, index, saved);
  for (const link_message& route : routes)
    if (ids.contains(header_in<std::uint32_t>(attribute_value<rtmsg>(route, RTA_NH_ID))))
      saved.push_back({RTM_NEWROUTE, route_without_interfaces(route)});
}

int route_restorer::restore(const link_message& saved) {
  if (saved.type == RTM_NEWROUTE) return restore_route(saved);
  if (saved.type == RTM_GETLINK) {
    find_again(saved);
    return 0;
  }
  if (!attributes_of<nhmsg>(saved, {NHA_GROUP}).empty()) return restore_group(saved);
  wait_for_carrier();
  return kernel_.create({saved.type, saved.body + encoded({NHA_OIF, bytes_of(indexes_.at(0))})});
}

/// The kernel refuses a whole route for one next hop on an interface that is down or gone.
void route_restorer::find_again(const link_message& link) {
  const auto found = kernel_.get(
      {RTM_GETLINK, bytes_of(ifinfomsg{}) + attributes_of<ifinfomsg>(link, {IFLA_IFNAME})});
  if (found && (header_in<ifinfomsg>(found->body).ifi_flags & IFF_UP) != 0)
    indexes_[index_of(link)] = index_of(*found);
}

/// The kernel refuses a nexthop object without a carrier, and a NIC negotiates for some seconds.
void route_restorer::wait_for_carrier() {
  if (std::exchange(has_waited_, true)) return;
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  ifinfomsg link{};
  link.ifi_index = indexes_.at(0);
  while (std::chrono::steady_clock::now() < end) {
    const auto found = kernel_.get({RTM_GETLINK, bytes_of(link)});
    if (!found || (header_in<ifinfomsg>(found->body).ifi_flags & IFF_RUNNING) != 0) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

int route_restorer::restore_route(const link_message& route) const {
  std::string interfaces = next_hops(route, indexes_);
  if (interfaces.empty() && attributes_of<rtmsg>(route, {RTA_NH_ID}).empty())
    interfaces = encoded({RTA_OIF, bytes_of(indexes_.at(0))});
  return kernel_.create({route.type, route_without_interfaces(route) + interfaces});
}

/// The group still exists if it has members on other interfaces, and those may have gone since.
int route_restorer::restore_group(const link_message& group) const {
  std::set<std::uint32_t> present;
  for (const link_message& each : kernel_.dump<nhmsg>(RTM_GETNEXTHOP)) present.insert(id_of(each));
  const std::string attributes = edited(after(group.body, sizeof(nhmsg)), [&](attribute& one) {
    if (one.kind() == NHA_GROUP) one.value = members_among(group, present);
    return true;
  });
  return kernel_.create({group.type, group.body.substr(0, sizeof(nhmsg)) + attributes},
                        NLM_F_REPLACE);
}

}  // namespace wirebird::commands::host
