#include "control/commands/host/interface/traffic_control.hh"

#include <array>
#include <map>

#include <linux/pkt_cls.h>
#include <linux/pkt_sched.h>

// The kernel accepts most objects as it reports them. The exceptions are corrected here.
namespace wirebird::commands::host {

using namespace netlink;

namespace {

tcmsg tc_header(const link_message& object) {
  return header_in<tcmsg>(object.body);
}

std::string tc_options(const link_message& object) {
  return attribute_value<tcmsg>(object, TCA_OPTIONS);
}

std::string up_to_zero(const std::string& text) {
  return text.substr(0, text.find('\0'));
}

std::string tc_kind(const link_message& object) {
  return up_to_zero(attribute_value<tcmsg>(object, TCA_KIND));
}

link_message tc_request(const link_message& object, tcmsg header, const std::string& options) {
  if (object.type != RTM_NEWTFILTER) header.tcm_info = 0;
  return {object.type, bytes_of(header) +
                           attributes_of<tcmsg>(
                               object, {TCA_KIND, TCA_CHAIN, TCA_INGRESS_BLOCK, TCA_EGRESS_BLOCK}) +
                           (options.empty() ? "" : encoded({TCA_OPTIONS, options}))};
}

link_messages tc_dump(const route_socket& kernel, std::uint16_t type, int index,
                      std::uint32_t parent = 0) {
  tcmsg wanted{};
  wanted.tcm_ifindex = index;
  wanted.tcm_parent = parent;
  link_messages all = kernel.dump(type, wanted);
  // Handle 0 marks a default qdisc, or the heading of the filters of one priority.
  std::erase_if(all, [index](const link_message& object) {
    return tc_header(object).tcm_ifindex != index || tc_header(object).tcm_handle == 0;
  });
  return all;
}

link_message qdisc_request(const link_message& qdisc) {
  std::string options = tc_options(qdisc);
  if (tc_kind(qdisc) == "htb")
    options = edited(options, [](attribute& one) {
      if (one.kind() != TCA_HTB_INIT) return true;
      auto parameters = header_in<tc_htb_glob>(one.value);
      parameters.version = TC_HTB_PROTOVER;  // the report includes a minor version
      one.value = bytes_of(parameters);
      return true;
    });
  return tc_request(qdisc, tc_header(qdisc), options);
}

/// Qdiscs and classes, parents first. Other qdiscs than those listed create their own classes.
link_messages queueing_tree(const route_socket& kernel, int index) {
  constexpr std::array<std::string_view, 4> with_explicit_classes{"htb", "hfsc", "drr", "qfq"};
  link_messages waiting, ordered;
  for (const link_message& qdisc : tc_dump(kernel, RTM_GETQDISC, index))
    waiting.push_back(qdisc_request(qdisc));
  for (const link_message& one : tc_dump(kernel, RTM_GETTCLASS, index))
    if (std::ranges::count(with_explicit_classes, tc_kind(one)) > 0 &&
        TC_H_MIN(tc_header(one).tcm_handle) != 0)
      waiting.push_back(tc_request(one, tc_header(one), tc_options(one)));
  std::set<std::uint32_t> missing;
  for (const link_message& object : waiting) missing.insert(tc_header(object).tcm_handle);
  const auto take_if_ready = [&](const link_message& object) {
    const tcmsg header = tc_header(object);
    const std::uint32_t qdisc =
        TC_H_MAJ(object.type == RTM_NEWTCLASS ? header.tcm_handle : header.tcm_parent);
    const bool is_top = object.type == RTM_NEWQDISC &&
                        (header.tcm_parent == TC_H_ROOT || header.tcm_parent == TC_H_INGRESS);
    if (!is_top && (missing.contains(header.tcm_parent) || missing.contains(qdisc))) return false;
    missing.erase(header.tcm_handle);
    ordered.push_back(object);
    return true;
  };
  while (std::erase_if(waiting, take_if_ready) > 0) continue;
  return ordered;
}

link_messages filters_of(const route_socket& kernel, int index, const link_messages& tree) {
  link_messages filters;
  for (const link_message& object : tree) {
    std::vector<std::uint32_t> parents{tc_header(object).tcm_handle};
    if (tc_kind(object) == "clsact")
      parents = {TC_H_MAKE(TC_H_CLSACT, TC_H_MIN_INGRESS), TC_H_MAKE(TC_H_CLSACT, TC_H_MIN_EGRESS)};
    for (const std::uint32_t parent : parents)
      for (link_message& filter : tc_dump(kernel, RTM_GETTFILTER, index, parent))
        filters.push_back(std::move(filter));
  }
  return filters;
}

/// The kernel demands tables of transmission times that it neither uses nor reports.
std::string with_rate_tables(const std::string& police) {
  auto parameters = header_in<tc_police>(value_in(police, TCA_POLICE_TBF));
  parameters.rate.cell_log = parameters.peakrate.cell_log = 3;
  const std::string table(TC_RTAB_SIZE, '\0');
  return edited(police, [](const attribute& one) { return one.kind() != TCA_POLICE_TBF; }) +
         encoded({TCA_POLICE_TBF, bytes_of(parameters)}) + encoded({TCA_POLICE_RATE, table}) +
         encoded({TCA_POLICE_PEAKRATE, table});
}

bool prepare_action(attribute& action) {
  const bool is_police = up_to_zero(value_in(action.value, TCA_ACT_KIND)) == "police";
  const std::string settings = only(action.value, {TCA_ACT_KIND, TCA_ACT_OPTIONS, TCA_ACT_COOKIE,
                                                   TCA_ACT_FLAGS, TCA_ACT_HW_STATS});
  action.value = edited(settings, [is_police](attribute& one) {
    if (is_police && one.kind() == TCA_ACT_OPTIONS) one.value = with_rate_tables(one.value);
    return true;
  });
  return true;
}

/// The types of a classifier's attributes for actions and for offload flags.
struct classifier {
  std::string_view kind;
  int actions = -1;
  int flags = -1;
};

constexpr std::array classifiers{classifier{"u32", TCA_U32_ACT, TCA_U32_FLAGS},
                                 classifier{"flower", TCA_FLOWER_ACT, TCA_FLOWER_FLAGS},
                                 classifier{"matchall", TCA_MATCHALL_ACT, TCA_MATCHALL_FLAGS},
                                 classifier{"bpf", TCA_BPF_ACT, TCA_BPF_FLAGS_GEN},
                                 classifier{"basic", TCA_BASIC_ACT},
                                 classifier{"fw", TCA_FW_ACT}};

std::string filter_options(const link_message& filter) {
  const auto found = std::ranges::find(classifiers, tc_kind(filter), &classifier::kind);
  if (found == classifiers.end()) return tc_options(filter);
  return edited(tc_options(filter), [found](attribute& one) {
    if (one.kind() == found->actions) one.value = edited(one.value, prepare_action);
    if (one.kind() == found->flags)  // the other flags report a state
      one.value = bytes_of(header_in<std::uint32_t>(one.value) &
                           std::uint32_t{TCA_CLS_FLAGS_SKIP_HW | TCA_CLS_FLAGS_SKIP_SW});
    return true;
  });
}

/// u32 creates a root table with each priority and numbers it from 0x800, so entries cannot name
/// it. Other tables are created when an entry needs them, which keeps that numbering in order.
void save_u32(const link_messages& filters, link_messages& saved) {
  constexpr std::uint32_t first_automatic_table = 0x80000000;
  std::set<std::pair<std::uint32_t, std::uint32_t>> roots;
  std::map<std::pair<std::uint32_t, std::uint32_t>, link_message> tables;
  for (const link_message& table : filters) {
    const tcmsg header = tc_header(table);
    if (tc_kind(table) != "u32" || TC_U32_KEY(header.tcm_handle) != 0) continue;
    if (header.tcm_handle >= first_automatic_table &&
        header_in<std::uint32_t>(value_in(tc_options(table), TCA_U32_DIVISOR)) == 1)
      roots.emplace(header.tcm_parent, header.tcm_handle);
    else
      tables[{header.tcm_parent, header.tcm_handle}] =
          tc_request(table, header, filter_options(table));
  }
  for (const link_message& entry : filters) {
    tcmsg header = tc_header(entry);
    if (tc_kind(entry) != "u32" || TC_U32_KEY(header.tcm_handle) == 0) continue;
    std::string options = filter_options(entry);
    const std::uint32_t own = TC_U32_HTID(header.tcm_handle);
    const auto linked = header_in<std::uint32_t>(value_in(options, TCA_U32_LINK));
    for (const std::uint32_t needed : {own, linked})
      if (auto table = tables.extract({header.tcm_parent, needed}))
        saved.push_back(std::move(table.mapped()));
    if (roots.contains({header.tcm_parent, own})) {
      header.tcm_handle = TC_U32_NODE(header.tcm_handle);
      options = edited(options, [](const attribute& one) { return one.kind() != TCA_U32_HASH; });
    }
    saved.push_back(tc_request(entry, header, options));
  }
  for (auto& [place, table] : tables) saved.push_back(std::move(table));
}

}  // namespace

void save_traffic_control(const route_socket& kernel, int index, link_messages& saved) {
  const link_messages tree = queueing_tree(kernel, index);
  saved.insert(saved.end(), tree.begin(), tree.end());
  const link_messages filters = filters_of(kernel, index, tree);
  save_u32(filters, saved);
  for (const link_message& filter : filters) {
    const std::string kind = tc_kind(filter);
    const bool is_ebpf = kind == "bpf" && value_in(tc_options(filter), TCA_BPF_OPS).empty();
    if (kind != "u32" && !is_ebpf)
      saved.push_back(tc_request(filter, tc_header(filter), filter_options(filter)));
  }
}

traffic_control_restorer::traffic_control_restorer(const route_socket& kernel, int index)
    : kernel_(kernel), index_(index) {
  for (const link_message& filter : filters_of(kernel, index, queueing_tree(kernel, index)))
    filters_.emplace(tc_header(filter).tcm_parent, tc_header(filter).tcm_info);
}

int traffic_control_restorer::restore(link_message saved) const {
  tcmsg header = tc_header(saved);
  if (saved.type == RTM_NEWTFILTER && filters_.contains({header.tcm_parent, header.tcm_info}))
    return 0;
  header.tcm_ifindex = index_;
  saved.body.replace(0, sizeof header, bytes_of(header));
  return kernel_.create(saved, NLM_F_EXCL);
}

}  // namespace wirebird::commands::host
