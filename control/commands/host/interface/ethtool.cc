#include "control/commands/host/interface/ethtool.hh"

#include "dataplane/base/owned_descriptor.hh"
#include "protocol/netlink.hh"

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>

#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::commands::host {

using namespace netlink;

namespace {

using ethtool_requests = std::vector<std::string>;

/// The kernel writes its answer into `request`. returns: errno, or 0.
int call_driver(const std::string& interface, std::string& request) {
  ifreq call{};
  interface.copy(call.ifr_name, IFNAMSIZ - 1);
  call.ifr_data = request.data();
  const owned_descriptor any_socket(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const int error = ioctl(any_socket.get(), SIOCETHTOOL, &call) < 0 ? errno : 0;
  return error;
}

/// `tail` is the array that follows some structures. returns: whether the driver has answered.
template <typename Header>
bool query(const std::string& interface, std::uint32_t command, Header& header, std::string& tail) {
  header.cmd = command;
  std::string bytes = bytes_of(header) + tail;
  if (call_driver(interface, bytes) != 0) return false;
  header = header_in<Header>(bytes);
  tail = bytes.substr(sizeof header);
  return true;
}

template <typename Header>
bool query(const std::string& interface, std::uint32_t command, Header& header) {
  std::string none;
  return query(interface, command, header, none);
}

/// For settings that are read and written with the same structure.
template <typename Setting, std::uint32_t Get, std::uint32_t Set>
ethtool_requests read_plain(const std::string& interface) {
  Setting setting{};
  if (!query(interface, Get, setting)) return {};
  setting.cmd = Set;
  if constexpr (Get == ETHTOOL_GEEE) setting.eee_active = setting.lp_advertised = 0;
  if constexpr (Get == ETHTOOL_GFECPARAM) setting.active_fec = 0;
  return {bytes_of(setting)};
}

ethtool_requests read_features(const std::string& interface) {
  struct {
    std::uint32_t cmd, size;  // the head of ethtool_gfeatures and ethtool_sfeatures
  } size{};
  if (!query(interface, ETHTOOL_GFEATURES, size)) return {};
  std::string blocks(size.size * sizeof(ethtool_get_features_block), '\0');
  if (!query(interface, ETHTOOL_GFEATURES, size, blocks)) return {};
  size.cmd = ETHTOOL_SFEATURES;
  std::string request = bytes_of(size);
  for (std::string_view rest = blocks; !rest.empty();) {
    const auto block = header_in<ethtool_get_features_block>(rest);
    request +=
        bytes_of(ethtool_set_features_block{block.available, block.requested & block.available});
    rest = after(rest, sizeof block);
  }
  return {request};
}

/// Only what an operator chooses is kept, not what the link has negotiated.
ethtool_requests read_link_modes(const std::string& interface) {
  ethtool_link_settings link{};
  if (!query(interface, ETHTOOL_GLINKSETTINGS, link) || link.link_mode_masks_nwords >= 0) return {};
  link.link_mode_masks_nwords = static_cast<std::int8_t>(-link.link_mode_masks_nwords);
  const std::size_t mask_bytes =
      static_cast<std::uint8_t>(link.link_mode_masks_nwords) * sizeof(std::uint32_t);
  std::string masks(3 * mask_bytes, '\0');  // supported, advertised, advertised by the partner
  if (!query(interface, ETHTOOL_GLINKSETTINGS, link, masks)) return {};
  if (link.autoneg == AUTONEG_ENABLE) {
    link.speed = static_cast<std::uint32_t>(SPEED_UNKNOWN);
    link.duplex = DUPLEX_UNKNOWN;
  } else if (link.speed == static_cast<std::uint32_t>(SPEED_UNKNOWN)) {
    return {};
  }
  link.cmd = ETHTOOL_SLINKSETTINGS;
  link.eth_tp_mdix = link.master_slave_cfg = link.master_slave_state = 0;
  return {bytes_of(link) + masks.replace(2 * mask_bytes, mask_bytes, mask_bytes, '\0')};
}

/// The indirection table and the key are set separately: a table that was set once no longer
/// follows the number of channels.
ethtool_requests read_rss(const std::string& interface) {
  ethtool_rxfh sizes{};
  if (!query(interface, ETHTOOL_GRSSH, sizes)) return {};
  ethtool_rxfh table{}, key{};
  table.indir_size = sizes.indir_size;
  key.key_size = sizes.key_size;
  std::string entries(sizes.indir_size * sizeof(std::uint32_t), '\0'),
      key_bytes(sizes.key_size, '\0');
  ethtool_requests found;
  if (!entries.empty() && query(interface, ETHTOOL_GRSSH, table, entries)) {
    table.cmd = ETHTOOL_SRSSH;
    table.key_size = table.hfunc = 0;
    found.push_back(bytes_of(table) + entries);
  }
  if (!key_bytes.empty() && query(interface, ETHTOOL_GRSSH, key, key_bytes)) {
    key.cmd = ETHTOOL_SRSSH;
    key.indir_size = ETH_RXFH_INDIR_NO_CHANGE;
    found.push_back(bytes_of(key) + key_bytes);
  }
  return found;
}

ethtool_requests read_hashed_fields(const std::string& interface) {
  ethtool_requests found;
  for (const std::uint32_t flow : std::array<std::uint32_t, 6>{
           TCP_V4_FLOW, UDP_V4_FLOW, SCTP_V4_FLOW, TCP_V6_FLOW, UDP_V6_FLOW, SCTP_V6_FLOW}) {
    ethtool_rxnfc fields{};
    fields.flow_type = flow;
    if (!query(interface, ETHTOOL_GRXFH, fields)) continue;
    fields.cmd = ETHTOOL_SRXFH;
    found.push_back(bytes_of(fields));
  }
  return found;
}

ethtool_requests read_flow_rules(const std::string& interface) {
  ethtool_rxnfc list{};
  if (!query(interface, ETHTOOL_GRXCLSRLCNT, list)) return {};
  // The array of locations begins in the padding of the structure.
  list.cmd = ETHTOOL_GRXCLSRLALL;
  std::string answer = bytes_of(list) + std::string(list.rule_cnt * sizeof(std::uint32_t), '\0');
  if (call_driver(interface, answer) != 0) return {};
  const std::uint32_t count = std::min(list.rule_cnt, header_in<ethtool_rxnfc>(answer).rule_cnt);
  ethtool_requests found;
  for (std::uint32_t i = 0; i < count; ++i) {
    ethtool_rxnfc rule{};
    rule.fs.location = header_in<std::uint32_t>(
        after(answer, offsetof(ethtool_rxnfc, rule_locs) + i * sizeof(std::uint32_t)));
    if (!query(interface, ETHTOOL_GRXCLSRULE, rule)) continue;
    rule.cmd = ETHTOOL_SRXCLSRLINS;
    rule.data = 0;
    found.push_back(bytes_of(rule));
  }
  return found;
}

struct ethtool_setting {
  std::uint32_t command;
  ethtool_requests (*read)(const std::string& interface);
};

template <typename Setting, std::uint32_t Get, std::uint32_t Set>
constexpr ethtool_setting plain_setting{Set, read_plain<Setting, Get, Set>};

/// Flags and features enable other settings, and the channels determine the RSS table.
constexpr std::array ethtool_settings{
    plain_setting<ethtool_value, ETHTOOL_GPFLAGS, ETHTOOL_SPFLAGS>,
    ethtool_setting{ETHTOOL_SFEATURES, read_features},
    plain_setting<ethtool_channels, ETHTOOL_GCHANNELS, ETHTOOL_SCHANNELS>,
    plain_setting<ethtool_ringparam, ETHTOOL_GRINGPARAM, ETHTOOL_SRINGPARAM>,
    plain_setting<ethtool_coalesce, ETHTOOL_GCOALESCE, ETHTOOL_SCOALESCE>,
    ethtool_setting{ETHTOOL_SLINKSETTINGS, read_link_modes},
    plain_setting<ethtool_pauseparam, ETHTOOL_GPAUSEPARAM, ETHTOOL_SPAUSEPARAM>,
    plain_setting<ethtool_fecparam, ETHTOOL_GFECPARAM, ETHTOOL_SFECPARAM>,
    plain_setting<ethtool_eee, ETHTOOL_GEEE, ETHTOOL_SEEE>,
    plain_setting<ethtool_wolinfo, ETHTOOL_GWOL, ETHTOOL_SWOL>,
    plain_setting<ethtool_value, ETHTOOL_GMSGLVL, ETHTOOL_SMSGLVL>,
    ethtool_setting{ETHTOOL_SRSSH, read_rss},
    ethtool_setting{ETHTOOL_SRXFH, read_hashed_fields},
    ethtool_setting{ETHTOOL_SRXCLSRLINS, read_flow_rules}};

}  // namespace

std::vector<std::string> save_ethtool(const std::string& interface) {
  std::vector<std::string> all;
  for (const ethtool_setting& setting : ethtool_settings)
    for (std::string& request : setting.read(interface)) all.push_back(std::move(request));
  return all;
}

int restore_ethtool(const std::string& interface, const std::vector<std::string>& saved) {
  int first_error = 0;
  for (const ethtool_setting& setting : ethtool_settings) {
    const std::vector<std::string> present = setting.read(interface);
    for (std::string request : saved) {
      if (header_in<std::uint32_t>(request) != setting.command ||
          std::ranges::count(present, request) > 0)
        continue;
      // A driver may report a value that changes by itself and cannot be set.
      const int error = call_driver(interface, request);
      if (first_error == 0 && error != EOPNOTSUPP) first_error = error;
    }
  }
  return first_error;
}

}  // namespace wirebird::commands::host
