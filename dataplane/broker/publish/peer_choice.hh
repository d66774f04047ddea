#pragma once

#include "dataplane/base/random.hh"
#include "dataplane/broker/peers/route_table.hh"
#include "dataplane/broker/publish/destinations.hh"
#include "dataplane/broker/publish/link_delivery.hh"
#include "dataplane/broker/subjects/match_result.hh"

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace wirebird::broker {

/// Applies the rules of link_class.hh. In addition, no message returns to its origin.
[[nodiscard]] inline bool may_reach(const link_peer& peer, const publication& message) noexcept {
  const publisher_ref& from = message.from;
  return contains(message.receivers(), peer.of) && !(peer.is_import && from.is_imported) &&
         (from.link == nullptr || peer.origin == 0 || from.link->origin != peer.origin);
}

/// Decides which other workers, routes, leaf nodes and gateways get a message. It runs on the
/// publisher's worker, for the links of all workers, and sends nothing itself.
///
/// Only the worker that owns a link knows its permissions. That worker leaves out a link that may
/// not get the message, and chooses again if the link was to serve a queue group.
class peer_choice {
 public:
  peer_choice(unsigned worker, const route_table& routes, const link_interest& linked,
              link_delivery& links, random& choices) noexcept
      : worker_(worker), routes_(routes), linked_(linked), links_(links), choices_(choices) {}

  /// Calls `visit(std::uint64_t peer)` for each open route whose peer has plain subscriptions.
  template <typename Visitor>
  void for_each_route(const match_result& plan, const Visitor& visit) const {
    plan.routes().for_each([&](unsigned route) {
      if (const std::uint64_t peer = routes_.peer_of(route)) visit(peer);
    });
  }
  /// Calls `visit(const link_peer&)` for each other link that wants the message and may get it.
  template <typename Visitor>
  static void for_each_link(const publication& message, const match_result& plan,
                            const Visitor& visit) {
    const link_peer* last = nullptr;
    for (const subscription* const entry : plan.links()) {
      if (entry->retired || &peer_of(*entry) == last) continue;
      last = &peer_of(*entry);
      if (may_reach(*last, message)) visit(*last);
    }
  }
  /// Adds all peers that have plain subscriptions and may get the message.
  void add_plain(destinations& to, const publication& message, const match_result& plan) const {
    to.workers = plan.workers();
    to.width = plan.remote_width();
    if (plan.has_servers()) add_servers(to, message, plan);
  }
  /// returns: false if there is no destination, or if the names of the groups at links would not
  /// fit one line. A second line would reach the peer's plain subscriptions again.
  [[gnu::noinline]] bool add(destinations& to, const std::optional<destination>& chosen) const {
    if (!chosen) return false;
    if (chosen->is_link() && !chosen->group.empty()) {
      if (to.link_names_bytes + chosen->group.size() > link_names_bytes_max) return false;
      to.link_names_bytes += chosen->group.size() + 1;
    }
    (chosen->worker() == worker_ ? to.own_links : to.elsewhere).push_back(*chosen);
    return true;
  }

  /// Whether the worker of a queue member's route may have another link with plain interest. If it
  /// has to choose that one instead, it needs both destinations together to write a single line.
  [[nodiscard]] bool may_merge_with_plain(const destination& member,
                                          const match_result& plan) const {
    if (!member.is_link() || member.worker() == worker_) return false;
    bool is_found = !plan.links().empty();
    for_each_route(plan, [&](std::uint64_t peer) {
      is_found = is_found || (peer != member.peer && worker_of_peer(peer) == member.worker());
    });
    return is_found;
  }

  // The following functions return nothing if no such member can get the message.
  /// `entry` stands for the members of a queue group at another worker or behind a route.
  [[nodiscard]] std::optional<destination> member_at(const subscription& entry) const noexcept {
    if (entry.retired) return std::nullopt;
    if (entry.kind == subscriber_kind::worker)
      return destination{clients_of_worker(entry.number), entry.group->text()};
    const std::uint64_t peer = routes_.peer_of(entry.number);
    if (peer == 0 || routes_.is_silent(entry.number)) return std::nullopt;
    return destination{peer, entry.group->text()};
  }
  /// The last resort of a group whose other members have all been tried.
  [[nodiscard]] std::optional<destination> member_at_silent_peer(const group_members&);
  /// Chooses by weight among the nearest leaf nodes and gateways of these workers, a bit each.
  /// Peers with plain interest in `served` are left out, because they already have the message.
  [[nodiscard]] std::optional<destination> member_at_link(const publication&,
                                                          std::span<subscription* const> members,
                                                          std::uint64_t workers = ~std::uint64_t{0},
                                                          const match_result* served = nullptr);
  /// Chooses a link of this worker in place of one that cannot take the message.
  [[nodiscard]] std::optional<destination> member_at_own_link(const publication&,
                                                              const match_result&,
                                                              std::string_view group);
  /// Chooses a route after no member was left on this server. Peers with plain subscriptions are
  /// left out unless they speak FLOW, because others would deliver the message to those again.
  /// `passes`: those of the message so far.
  [[nodiscard]] std::optional<destination> member_in_cluster(const publication&,
                                                             const match_result&,
                                                             std::size_t group_index,
                                                             std::uint8_t passes);

 private:
  static constexpr std::size_t link_names_bytes_max = 16 * 1024;

  /// Whether the publisher's worker may have sent the peer a copy on a connection of its own.
  [[nodiscard]] bool may_have_copy(unsigned route, const match_result& plan) const noexcept {
    return routes_.state_of(route).has_flow && plan.routes().contains(route);
  }
  template <typename Predicate>
  [[nodiscard]] std::optional<destination> nearest_member(const publication&,
                                                          std::span<subscription* const> members,
                                                          const Predicate& is_eligible);
  /// Chooses a route whose members are behind leaf nodes or on standby.
  template <typename Predicate>
  [[nodiscard]] std::optional<destination> spare_in_cluster(const publication&, const match_result&,
                                                            std::size_t group_index,
                                                            const Predicate& may_use);
  /// returns: the link_peer of the route that brought the message, if a request may return to it.
  [[nodiscard]] std::optional<std::uint64_t> way_back(const publication&) const noexcept;
  void add_servers(destinations&, const publication&, const match_result&) const;

  unsigned worker_;
  const route_table& routes_;
  const link_interest& linked_;
  link_delivery& links_;
  random& choices_;
};

}  // namespace wirebird::broker
