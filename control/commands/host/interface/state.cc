#include "control/commands/host/interface/state.hh"

#include "control/commands/host/interface/ethtool.hh"
#include "control/commands/host/interface/routes.hh"
#include "control/commands/host/interface/traffic_control.hh"
#include "protocol/hex.hh"
#include "protocol/netlink.hh"

#include <array>
#include <cerrno>
#include <cstddef>
#include <map>
#include <stdexcept>
#include <utility>

#include <linux/neighbour.h>
#include <net/if.h>
#include <sys/socket.h>

namespace wirebird::commands::host {

using namespace netlink;

namespace {

// A saved state is a list of rtnetlink messages, and of these two types of our own.
/// A file's path, with `*` for the interface's name, then a newline and its content.
constexpr std::uint16_t saved_file = 0x8000;
/// A list of messages, each of which holds one ethtool request.
constexpr std::uint16_t saved_ethtool = 0x8001;

std::string path_for(std::string pattern, const std::string& interface) {
  const std::size_t star = pattern.find('*');
  if (star == std::string::npos || pattern.find("..") != std::string::npos)
    throw std::runtime_error("the saved state of an interface is damaged");
  return pattern.replace(star, 1, interface);
}

void save_file(const system_files& files, const std::string& pattern, const std::string& interface,
               link_messages& saved) {
  namespace fs = std::filesystem;
  const std::string path = path_for(pattern, interface), value = files.read(path);
  std::error_code error;
  const fs::perms mode = fs::status(files.located(path), error).permissions();
  if (!value.empty() && (mode & fs::perms::owner_write) != fs::perms::none)
    saved.push_back({saved_file, pattern + "\n" + value});
}

void save_sysctls(const system_files& files, const std::string& interface, link_messages& saved) {
  for (const char* group : {"ipv4/conf", "ipv4/neigh", "ipv6/conf", "ipv6/neigh", "mpls/conf"}) {
    const std::string directory = std::string("/proc/sys/net/") + group + "/*/";
    for (const std::string& name : files.list(path_for(directory, interface)))
      save_file(files, directory + name, interface, saved);
  }
}

void save_queue_tuning(const system_files& files, const std::string& interface,
                       link_messages& saved) {
  const std::string device = "/sys/class/net/*/", queues = device + "queues/";
  for (const char* name : {"gro_flush_timeout", "napi_defer_hard_irqs", "threaded"})
    save_file(files, device + name, interface, saved);
  for (const std::string& queue : files.list(path_for(queues, interface)))
    for (const char* name : {"/rps_cpus", "/rps_flow_cnt", "/xps_cpus", "/xps_rxqs", "/tx_maxrate"})
      save_file(files, queues + queue + name, interface, saved);
}

/// returns: errno, or 0.
int restore_file(const system_files& files, const std::string& saved,
                 const std::string& interface) {
  const std::size_t end = saved.find('\n');
  const std::string path = path_for(saved.substr(0, end), interface), value = saved.substr(end + 1);
  try {
    if (files.read(path) != value) files.write(path, value);
  } catch (const std::system_error& refusal) {
    return refusal.code().value();
  }
  return 0;
}

/// The name and the MAC address can only change while the interface is down. Some sysctls decide
/// what happens when it goes up, and going up resets others, so they are written twice.
void save_link(const system_files& files, const std::string& name, const link_message& link,
               link_messages& saved) {
  ifinfomsg header{};
  for (const int type :
       {IFLA_IFNAME, IFLA_ADDRESS, IFLA_MTU, IFLA_TXQLEN, IFLA_GROUP, IFLA_IFALIAS})
    saved.push_back({RTM_SETLINK, bytes_of(header) + attributes_of<ifinfomsg>(link, {type})});
  save_sysctls(files, name, saved);
  header.ifi_change = IFF_UP | IFF_NOARP | IFF_PROMISC | IFF_ALLMULTI | IFF_MULTICAST;
  header.ifi_flags = header_in<ifinfomsg>(link.body).ifi_flags & header.ifi_change;
  saved.push_back({RTM_SETLINK, bytes_of(header)});
  saved.push_back({saved_ethtool, ""});
  for (std::string& request : save_ethtool(name))
    saved.back().body += with_header({saved_ethtool, std::move(request)}, 0);
  save_queue_tuning(files, name, saved);
  save_sysctls(files, name, saved);
}

class interface_restorer {
 public:
  interface_restorer(const system_files& files, int index)
      : files_(files), index_(index), routes_(kernel_, index), traffic_control_(kernel_, index) {}

  /// returns: what the message describes, and errno or 0.
  std::pair<std::string, int> restore(link_message saved) {
    switch (saved.type) {
      case saved_file:
        return {path_for(saved.body.substr(0, saved.body.find('\n')), name()),
                restore_file(files_, saved.body, name())};
      case saved_ethtool: {
        std::vector<std::string> requests;
        for (link_message& one : messages_in(saved.body)) requests.push_back(std::move(one.body));
        return {"ethtool settings", restore_ethtool(name(), requests)};
      }
      case RTM_SETLINK: return {"link settings", create(std::move(saved))};
      case RTM_NEWADDR: return {"addresses", create(std::move(saved))};
      case RTM_NEWNEIGH: return {"neighbours", create(std::move(saved))};
      case RTM_GETLINK:
      case RTM_NEWROUTE: return {"routes", routes_.restore(saved)};
      case RTM_NEWNEXTHOP: return {"nexthop objects", routes_.restore(saved)};
      case RTM_NEWQDISC: return {"qdiscs", traffic_control_.restore(std::move(saved))};
      case RTM_NEWTCLASS: return {"tc classes", traffic_control_.restore(std::move(saved))};
      case RTM_NEWTFILTER: return {"tc filters", traffic_control_.restore(std::move(saved))};
      default: throw std::runtime_error("the saved state of an interface is damaged");
    }
  }

  /// It changes with the first message.
  [[nodiscard]] std::string name() const {
    std::array<char, IF_NAMESIZE> text{};
    if_indextoname(static_cast<unsigned>(index_), text.data());
    return text.data();
  }

 private:
  [[nodiscard]] int create(link_message message) const {
    static_assert(offsetof(ifaddrmsg, ifa_index) == offsetof(ndmsg, ndm_ifindex));
    static_assert(offsetof(ifaddrmsg, ifa_index) == offsetof(ifinfomsg, ifi_index));
    message.body.replace(offsetof(ifaddrmsg, ifa_index), sizeof index_, bytes_of(index_));
    return kernel_.create(message);
  }

  const system_files& files_;
  int index_;
  route_socket kernel_;
  route_restorer routes_;
  traffic_control_restorer traffic_control_;
};

}  // namespace

std::string save_interface(const system_files& files, const std::string& name) {
  const auto index = static_cast<int>(if_nametoindex(name.c_str()));
  const route_socket kernel;
  link_messages saved;
  for (const link_message& link : kernel.dump<ifinfomsg>(RTM_GETLINK))
    if (header_in<ifinfomsg>(link.body).ifi_index == index) save_link(files, name, link, saved);
  for (link_message& address : kernel.dump<ifaddrmsg>(RTM_GETADDR))
    if (std::cmp_equal(header_in<ifaddrmsg>(address.body).ifa_index, index))
      saved.push_back(std::move(address));
  for (const link_message& neighbour : kernel.dump<ndmsg>(RTM_GETNEIGH))
    if (const auto header = header_in<ndmsg>(neighbour.body);
        header.ndm_ifindex == index && header.ndm_state == NUD_PERMANENT)
      saved.push_back({RTM_NEWNEIGH,
                       bytes_of(header) + attributes_of<ndmsg>(neighbour, {NDA_DST, NDA_LLADDR})});
  // Some qdiscs restart the link, which would delete the nexthop objects.
  save_traffic_control(kernel, index, saved);
  save_routes(kernel, index, saved);
  std::string text;
  for (const link_message& message : saved) text += protocol::to_hex(with_header(message, 0));
  return text;
}

void restore_interface(const system_files& files, unsigned index, const std::string& saved) {
  std::string bytes;
  for (std::size_t at = 0; at + 1 < saved.size(); at += 2)
    bytes += static_cast<char>(protocol::hex_lower_case.find(saved[at]) << 4 |
                               protocol::hex_lower_case.find(saved[at + 1]));
  interface_restorer restorer(files, static_cast<int>(index));
  std::map<std::string, int> errors;
  for (link_message& message : messages_in(bytes)) {
    const auto [part, error] = restorer.restore(std::move(message));
    // A network manager may have been faster, and the interface is then up and busy.
    if (error != 0 && error != EEXIST && error != EBUSY) errors.emplace(part, error);
  }
  if (errors.empty()) return;
  std::string text = "cannot restore all settings of " + restorer.name();
  for (const auto& [part, error] : errors)
    text.append("; ").append(part).append(": ").append(std::generic_category().message(error));
  throw std::runtime_error(text);
}

}  // namespace wirebird::commands::host
