#pragma once

#include "dataplane/broker/subjects/account.hh"
#include "dataplane/broker/subjects/link_peer.hh"
#include "dataplane/broker/types/topology_names.hh"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <tuple>

namespace wirebird::broker {

/// Knows the hubs of this server and the names of the leaf nodes of its cluster, on all workers.
/// Each end of a leaf connection announces a subject for loop detection, and every worker has that
/// interest. So this class counts those entries of link_interest, and needs no records of its own
/// between workers. One worker.
class leaf_census {
 public:
  /// The peer has gained or lost an entry. `subject`: as the subject table has it.
  void on_entry(const link_peer& peer, std::string_view subject, bool is_added) {
    if (peer.is_import || !plain_subject(subject).starts_with(loop_detection_prefix)) return;
    const account_id account = account_of(subject);
    if (peer.of == link_class::hub) count(hubs_, {account, peer.link, peer.number}, is_added);
    if (peer.of != link_class::leaf && peer.of != link_class::routed_leaf) return;
    count(leaves_, {account, peer.origin, peer.link}, is_added);
    if (const std::string_view plain = plain_subject(subject); is_marker(plain, site_marker_prefix))
      if (const auto token = read_hex<std::uint64_t>(plain.substr(site_marker_prefix.size())))
        count(sites_, {account, peer.origin, peer.link, *token}, is_added);
  }

  /// Whether this server has a connection to a hub besides `link`, in the account or else in any.
  [[nodiscard]] bool has_other_hub(std::uint64_t link,
                                   std::optional<account_id> account) const noexcept {
    const auto end = account ? hubs_.upper_bound({*account, UINT64_MAX, 0}) : hubs_.end();
    for (auto each = hubs_.lower_bound({account.value_or(0), 0, 0}); each != end; ++each)
      if (std::get<1>(each->first) != link) return true;
    return false;
  }

  /// Whether another leaf connection of the account has the same cluster name as this one.
  [[nodiscard]] bool has_namesake(const link_peer& leaf, account_id account) const noexcept {
    const auto end = leaves_.upper_bound({account, leaf.origin, UINT64_MAX});
    for (auto each = leaves_.lower_bound({account, leaf.origin, 0}); each != end; ++each)
      if (std::get<2>(each->first) != leaf.link) return true;
    return false;
  }

  /// returns: the token of the leaf's site, if all connections with its cluster name have that one.
  [[nodiscard]] std::optional<std::uint64_t> site_of(const link_peer& leaf,
                                                     account_id account) const noexcept {
    std::optional<std::uint64_t> token;
    auto site = sites_.lower_bound({account, leaf.origin, 0, 0});
    const auto end = leaves_.upper_bound({account, leaf.origin, UINT64_MAX});
    for (auto each = leaves_.lower_bound({account, leaf.origin, 0}); each != end; ++each, ++site) {
      if (site == sites_.end()) return std::nullopt;
      token = token.value_or(std::get<3>(site->first));
      if (site->first != std::tuple_cat(each->first, std::tuple(*token))) return std::nullopt;
    }
    const bool has_more = site != sites_.end() && std::get<0>(site->first) == account &&
                          std::get<1>(site->first) == leaf.origin;
    return has_more ? std::nullopt : token;
  }

  /// Whether all leaf connections with this one's cluster name are known to belong to one site.
  [[nodiscard]] bool is_one_site(const link_peer& leaf, account_id account) const noexcept {
    return !has_namesake(leaf, account) || site_of(leaf, account).has_value();
  }

  /// returns: the number of the hub whose connection id has this low half; 0 if there is none.
  [[nodiscard]] std::uint64_t hub_with(account_id account, std::uint32_t link) const noexcept {
    const auto end = hubs_.upper_bound({account, UINT64_MAX, 0});
    for (auto each = hubs_.lower_bound({account, 0, 0}); each != end; ++each)
      if (static_cast<std::uint32_t>(std::get<1>(each->first)) == link)
        return std::get<2>(each->first);
    return 0;
  }

 private:
  template <typename Counts>
  static void count(Counts& counts, const typename Counts::key_type& key, bool is_added) {
    if (is_added)
      ++counts[key];
    else if (--counts[key] == 0)
      counts.erase(key);
  }

  /// By account, connection id and the number of the peer.
  std::map<std::tuple<account_id, std::uint64_t, std::uint64_t>, std::size_t> hubs_;
  /// By account, origin and connection id.
  std::map<std::tuple<account_id, std::uint64_t, std::uint64_t>, std::size_t> leaves_;
  /// By the same, and the token in a site marker.
  std::map<std::tuple<account_id, std::uint64_t, std::uint64_t, std::uint64_t>, std::size_t> sites_;
};

}  // namespace wirebird::broker
