#pragma once

#include "dataplane/base/random.hh"
#include "dataplane/broker/choice/member_ranking.hh"
#include "dataplane/broker/delivery/client_delivery.hh"
#include "dataplane/broker/delivery/link_delivery.hh"
#include "dataplane/broker/lanes/route_table.hh"
#include "dataplane/broker/message/destinations.hh"
#include "dataplane/broker/message/reach.hh"
#include "dataplane/broker/subjects/denied_subjects.hh"
#include "dataplane/broker/subjects/match_result.hh"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::broker {

/// The members of a queue group that may get a message.
enum class member_scope : std::uint8_t {
  worker,   ///< the clients of this worker
  server,   ///< the clients of all workers, and the members behind leaf connections and gateways
  cluster,  ///< also the members behind routes
};

/// The first choice for a queue group.
struct drawn_member {
  /// A client of this worker, or the entry that stands for the members at another worker or server.
  subscription* entry = nullptr;
  std::size_t position = 0;  ///< among the members in scope, unless the entry is that of a link
};

/// The state of the choice for one item.
struct selection {
  match_result* plan = nullptr;
  drawn_member drawn{};                ///< for the next group, if it has been drawn already
  bool is_taken = false;               ///< by a subscriber, or by another worker
  bool has_unfiltered_member = false;  ///< a chosen member on another worker will take it
  bool has_filtered_member = false;    ///< a chosen member on another worker may refuse it
  bool has_named_groups = false;       ///< the sender has chosen the queue groups
  /// Another server has passed the message on, so the plain subscriptions have it already.
  bool is_passed_on = false;

  /// returns: the plan if its plain subscriptions have the message already, or else null.
  [[nodiscard]] const match_result* served() const noexcept {
    return is_passed_on ? plan : nullptr;
  }
};

/// Decides which queue members, other workers, routes, leaf nodes and gateways get a message. It
/// runs on the publisher's worker, for the links of all workers, and makes all random draws.
///
/// A queue group has this order of preference: the drawn member, the other members, the nearest
/// leaf node or gateway, the members on standby, and those of silent peers. Only a delivery shows
/// whether a client takes a message, so the functions that serve a group deliver to the clients of
/// this worker. They add all other receivers to the destinations.
///
/// Only the worker that owns a link knows its permissions. That worker leaves out a link that may
/// not get the message, and chooses again if the link was to serve a queue group.
class receiver_choice {
 public:
  struct collaborators {
    const route_table& routes;
    const link_interest& linked;
    const denied_subjects& denied;
    client_delivery& clients;
    link_delivery& links;
    counters& counts;
    random& choices;
  };
  receiver_choice(const collaborators& with, unsigned worker, std::string_view server_id) noexcept
      : with_(with), worker_(worker), ranking_(with.routes, server_id, worker) {}
  /// Rankings count against the deliveries that the fan-out makes between two readings of the
  /// clock.
  void charge_to(std::ptrdiff_t& untimed_deliveries) noexcept { untimed_ = &untimed_deliveries; }

  /// Draws the member of a group. Without a policy, every member has the same chance, wherever it
  /// is. A caller that cannot write to this member passes it on in selection::drawn. returns: no
  /// entry if only serve_group() can choose. `served`: see selection::served().
  [[nodiscard]] drawn_member draw(const publication& message, const match_result& plan,
                                  std::size_t group_index, member_scope scope,
                                  const match_result* served = nullptr) {
    group_members group = plan.group(group_index);
    group.all = {group.all.data(), plan.random_entries(group_index)};
    if (group.all.size() <= entries_outside(group, scope)) [[unlikely]]
      return draw_by_policy(message, plan, group_index, scope, served);
    const group_members members = members_in(group, scope);
    const std::size_t position = members.all.size() == 1 ? 0 : draw_position(members);
    return {members.all[position], position};
  }
  /// Gives the message to one member of a group. returns: false if there is none.
  bool serve_group(selection&, publication&, destinations&, std::size_t group_index, member_scope);
  /// Serves the groups of a message from another server, and passes it on for those without a
  /// member here. returns: whether the message is also for plain subscriptions.
  [[nodiscard]] bool serve_groups_of_link(selection&, publication&, destinations&,
                                          std::optional<std::string_view> queues);

  /// Calls `visit(std::uint64_t peer)` for each open route whose peer has plain subscriptions.
  template <typename Visitor>
  void for_each_route(const match_result& plan, const Visitor& visit) const {
    plan.routes().for_each([&](unsigned route) {
      if (const std::uint64_t peer = with_.routes.peer_of(route)) visit(peer);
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
  void add_plain(destinations&, const publication&, const match_result&) const;
  /// returns: false if there is no destination.
  bool add(destinations& to, const std::optional<destination>& chosen) const;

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
  /// `entry` stands for the members of a queue group at another worker or server.
  [[nodiscard]] std::optional<destination> member_at(const subscription* entry) const noexcept {
    if (entry == nullptr || entry->retired) return std::nullopt;
    if (entry->kind == subscriber_kind::worker)
      return destination{clients_of_worker(entry->number), entry->group->text()};
    const bool is_route = entry->kind == subscriber_kind::route;
    const std::uint64_t peer =
        is_route ? with_.routes.peer_of(entry->number) : connection_to(peer_of(*entry));
    if (peer == 0 || (is_route && with_.routes.is_silent(entry->number))) return std::nullopt;
    return destination{peer, entry->group->text()};
  }
  /// Chooses a link of this worker in place of `failed`, which cannot take the message.
  [[nodiscard]] std::optional<destination> member_at_own_link(const publication&,
                                                              const match_result&,
                                                              const destination& failed);
  /// Chooses again for a message that was published on the worker `origin`, after the workers in
  /// `tried`, a bit each, had no member left. This worker is the last of those.
  [[nodiscard]] std::optional<destination> next_member(const publication&, const match_result&,
                                                       const destination& gone, unsigned origin,
                                                       std::uint64_t tried);

  /// Whether a refused message carries a trail from here on. `so_far`: its group and passes.
  [[nodiscard]] static bool searches_by_trail(const publication&, const destination& so_far);

  /// returns: the entry of the worker that is next in the rank of a sticky group, after those in
  /// `tried`. It is null for any other group, and if this worker or none is next.
  [[nodiscard]] const subscription* next_in_server(const publication&, const match_result&,
                                                   std::size_t group_index, std::uint64_t tried);

 private:
  class member_search;

  /// Beyond this, groups prefer other members to a peer that can get only one line.
  static constexpr std::size_t crowded_names_bytes = 32 * 1024;

  [[nodiscard]] static group_members members_in(const group_members& group,
                                                member_scope scope) noexcept {
    if (scope == member_scope::cluster) return group;
    return scope == member_scope::server ? group.clients() : group.own_clients();
  }
  [[nodiscard]] static std::size_t entries_outside(const group_members& group,
                                                   member_scope scope) noexcept {
    if (scope == member_scope::cluster) return 0;
    return scope == member_scope::server ? group.routes : group.remotes;
  }
  /// The rest of draw(), for a group that has a policy or no member in scope.
  [[nodiscard]] drawn_member draw_by_policy(const publication&, const match_result&,
                                            std::size_t group_index, member_scope,
                                            const match_result* served);
  bool serve_by_policy(selection&, publication&, destinations&, std::size_t group_index,
                       member_scope);
  /// Notes that a member on another worker may refuse this message of a link. returns: whether the
  /// link has to wait until the refused messages have found their members.
  [[nodiscard]] bool link_must_wait(const publication&) noexcept;
  /// Whether all servers of the group, this one included, agree on their ranks. A refused message
  /// that follows the ranks visits each server once, but random passes may miss one.
  [[nodiscard]] bool can_pass_by_rank(const group_members&) const noexcept;
  void rank(const group_members&, std::uint32_t slot, bool prefers_own_server = false);
  /// returns: the entry of the route that follows this server in the rank of a group, or null.
  [[nodiscard]] const subscription* next_in_cluster(
      const publication&, const match_result&, std::size_t group_index,
      const std::function<bool(const subscription&)>& is_eligible);
  /// Each entry has the chance of its weight.
  [[nodiscard]] std::size_t draw_position(const group_members& group) const noexcept {
    std::uint64_t drawn = with_.choices.below(group.weight);
    for (std::size_t index = 0; index < group.remotes; ++index) {
      if (drawn < group.all[index]->weight) return index;
      drawn -= group.all[index]->weight;
    }
    // A weight may have changed since the list was made.
    return std::min<std::size_t>(group.remotes + drawn, group.all.size() - 1);
  }
  /// returns: the link_peer that takes the messages for this one, or 0 if there is none.
  [[nodiscard]] std::uint64_t connection_to(const link_peer& peer) const noexcept {
    return peer.of == link_class::routed_leaf ? with_.routes.peer_of(peer.route) : peer.number;
  }
  /// returns: whether the member, which may be null, has taken the message or is a destination now.
  bool offer_to(subscription* member, selection& at, publication& message, destinations& to) {
    if (member == nullptr) return false;
    if (member->kind == subscriber_kind::client) {
      if (!with_.clients.to(*member, message)) return false;
      at.is_taken = true;
      return true;
    }
    if (at.is_passed_on
            ? repeats_for_plain(*member, *at.plan)
            : to.link_names_bytes > crowded_names_bytes && takes_one_copy(*member, *at.plan))
      return false;
    if (!add(to, member_at(member))) return false;
    const bool is_in_doubt = member->filtered && may_refuse(*member, message);
    (is_in_doubt ? at.has_filtered_member : at.has_unfiltered_member) = true;
    return true;
  }
  /// Whether the filtered members of another worker may refuse this message.
  [[nodiscard]] bool may_refuse(const subscription& entry, const publication&) const noexcept;
  /// Serves a group with several subgroups. returns: false if the caller has to serve one member.
  /// If that is an MQTT client, its worker relays the message to the other shared subscriptions.
  bool serve_subgroups(selection&, publication&, destinations&, std::size_t group_index,
                       member_scope);
  [[nodiscard]] bool reaches_subgroups(const selection&, const publication&, const subgroup_range&,
                                       member_scope);
  /// Tries the members on standby, and then those of silent peers.
  bool serve_last_resort(selection&, publication&, destinations&, std::size_t group_index,
                         member_scope);
  /// Chooses by weight among the nearest leaf nodes and gateways of these workers, a bit each.
  /// The plain subscriptions of `served`, unless that is null, have the message already.
  [[nodiscard]] subscription* link_member(const publication&,
                                          std::span<subscription* const> members,
                                          const match_result* served,
                                          std::uint64_t workers = ~std::uint64_t{0});
  /// Chooses the next server, after no client of this one has taken the message. `group_index` may
  /// be match_result::groups().
  [[nodiscard]] std::optional<destination> next_in_search(const publication&, const match_result&,
                                                          std::size_t group_index,
                                                          std::string_view group);
  /// Whether the trail of the message lists this server, which then only passes it on.
  [[nodiscard]] bool has_refused_before(const publication&) const;
  /// Adds the next server for a group that has no member here, or counts the loss.
  void pass_on(const publication&, const match_result&, destinations&, std::size_t group_index,
               const destination& so_far, member_scope);
  /// Replaces a route by the connection that has brought the message, where that is safer.
  /// `is_first`: this is the first pass, and the sender takes messages back.
  void prefer_arrival(destination& route, const publication&, const match_result&,
                      std::size_t group_index, bool is_first) const;
  /// Chooses a route after no member was left on this server. Peers with plain subscriptions are
  /// left out unless they speak FLOW, because others would deliver the message to those again.
  /// `passes`: those of the message so far.
  [[nodiscard]] std::optional<destination> member_in_cluster(const publication&,
                                                             const match_result&,
                                                             std::size_t group_index,
                                                             std::uint8_t passes);
  /// The last choice for a message of another server: a link that link_class.hh rules out for it,
  /// such as the leaf connection that has brought it. Those rules prevent duplicates, and there can
  /// be none while no member has the message. rescue_limits.hh bounds where it goes from there.
  [[nodiscard]] std::optional<destination> member_at_excluded_link(const publication&,
                                                                   const match_result&,
                                                                   std::size_t group_index,
                                                                   std::uint8_t passes);
  /// Whether the entry is that of a route whose peer would give a second copy of the message to its
  /// plain subscriptions too.
  [[nodiscard]] bool takes_one_copy(const subscription& entry,
                                    const match_result& plan) const noexcept {
    return entry.kind == subscriber_kind::route && !with_.routes.state_of(entry.number).has_flow &&
           plan.routes().contains(entry.number);
  }
  /// The same for an entry of any kind, and for the plain subscriptions of the servers behind it.
  [[nodiscard]] bool repeats_for_plain(const subscription& entry,
                                       const match_result& plan) const noexcept;
  /// Whether the publisher's worker may have sent the peer a copy on a connection of its own.
  [[nodiscard]] bool may_have_copy(unsigned route, const match_result& plan) const noexcept {
    return with_.routes.state_of(route).has_flow && plan.routes().contains(route);
  }
  template <typename Predicate>
  [[nodiscard]] subscription* nearest_member(const publication&,
                                             std::span<subscription* const> members,
                                             std::uint8_t passes, const Predicate& is_eligible);
  /// returns: the route or data connection of this worker that has brought the message.
  [[nodiscard]] std::optional<route_table::own_connection> arrival_of(
      const publication&) const noexcept;
  /// Whether a request may return to the peer of this route, which then chooses again.
  [[nodiscard]] bool takes_requests_back(unsigned route) const noexcept;

  collaborators with_;
  unsigned worker_;
  std::vector<std::pair<std::size_t, std::string_view>> named_;  ///< for reuse
  member_ranking ranking_;
  std::size_t refusable_bytes_ = 0;  ///< since link_must_wait() last returned true
  std::ptrdiff_t* untimed_ = nullptr;
};

}  // namespace wirebird::broker
