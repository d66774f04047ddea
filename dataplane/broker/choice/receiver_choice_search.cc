// The search for a queue member among servers that keep a trail (message/search_trail.hh).
#include "dataplane/broker/choice/receiver_choice.hh"
#include "dataplane/broker/message/message_builder.hh"
#include "dataplane/broker/message/refusal_marks.hh"
#include "dataplane/broker/message/search_trail.hh"
#include "protocol/request_info.hh"

#include <functional>
#include <string>
#include <utility>

namespace wirebird::broker {

/// One step of a search. It lives for one message and one group.
class receiver_choice::member_search {
 public:
  member_search(receiver_choice& owner, const publication& message, const match_result& plan,
                std::size_t group_index, std::string_view group)
      : owner_(owner),
        with_(owner.with_),
        self_(with_.links.place()),
        message_(message),
        plan_(plan),
        index_(group_index),
        group_(group),
        trail_(search_trail::of(message, self_)) {
    std::string pieces;
    const bool names_requester =
        message.item.has_headers() && protocol::mentions_request_info(headers_of(message, pieces));
    may_return_ = !names_requester || !is_server_subject(message.item.subject);
    may_hand_over_ = !search_trail::is_in(message.from) || trail_.way() == entrance::confined ||
                     (!names_requester && message.from.trace == nullptr);
  }

  [[nodiscard]] std::optional<destination> next() {
    if (trail_.is_full()) return std::nullopt;
    if (index_ != plan_.groups()) {
      if (trail_.way() == entrance::mapped)
        consider_sending_leaf();
      else
        consider_members();
    }
    if (trail_.way() == entrance::hub || trail_.way() == entrance::mapped) consider_entrance();
    if (best_.first == stage::none) return std::nullopt;
    const refusal_marks marks(message_.item);
    destination chosen{peer_, group_, 1, is_detour_ && marks.count() == 0 && marks.has_room(),
                       has_own_leaf_ ? search_step::asked : search_step::finished};
    if (leads_to_route(best_.first))
      owner_.prefer_arrival(chosen, message_, plan_, index_, !search_trail::is_in(message_.from));
    return chosen;
  }

 private:
  using entrance = search_trail::entrance;
  using mark = search_trail::mark;

  /// The order of preference. An older peer ends the search, and continues by its own rules. All
  /// leaf connections of this server precede those of others, or two servers could take turns.
  enum class stage : std::uint8_t {
    engine,
    route,
    older_route,
    leaf,
    older_leaf,
    standby_leaf,
    routed_leaf,
    older_routed_leaf,
    standby_route,
    hub,
    gateway,
    older_gateway,
    entry_connection,
    silent_route,
    none,
  };

  [[nodiscard]] static bool leads_to_route(stage of) noexcept {
    return of == stage::route || of == stage::older_route || of == stage::silent_route ||
           (of >= stage::routed_leaf && of <= stage::standby_route);
  }

  void consider_members() {
    for (const auto entries :
         {plan_.group(index_).cluster(), plan_.link_members(index_), plan_.standby(index_)})
      for (const subscription* const one : entries) {
        if (one->retired) continue;
        if (one->kind == subscriber_kind::route)
          consider_route(*one, one->number);
        else if (one->kind == subscriber_kind::link)
          consider_link(*one, peer_of(*one));
      }
    if (best_.first != stage::route || !plan_.policy(index_).is_sticky()) return;
    const auto is_eligible = [this](const subscription& one) {
      return stage_of_route(one, one.number) == stage::route;
    };
    if (const auto* const ranked =
            owner_.next_in_cluster(message_, plan_, index_, std::cref(is_eligible)))
      peer_ = with_.routes.peer_of(ranked->number);
  }

  void consider_sending_leaf() {
    for (const subscription* const one : plan_.link_members(index_))
      if (!one->retired && peer_of(*one).of == link_class::leaf &&
          trail_.has_entered_through(peer_of(*one), self_))
        consider_link(*one, peer_of(*one));
  }

  /// Among the candidates with the lowest stage and rank, each has the chance of its weight.
  /// `is_detour`: an older server needs a refusal mark to limit the reach of this copy.
  void consider(stage of, std::uint32_t rank, std::uint64_t peer, std::uint64_t weight,
                bool is_detour) {
    const std::pair key(of, rank);
    if (of == stage::none || key > best_) return;
    weight = std::max<std::uint64_t>(weight, 1);
    weight_ = weight + (std::exchange(best_, key) == key ? weight_ : 0);
    if (weight_ != weight && with_.choices.below(weight_) >= weight) return;
    peer_ = peer;
    is_detour_ = is_detour;
  }

  [[nodiscard]] bool is_skipped(std::uint64_t peer) const {
    return peer == 0 || trail_.has(mark::link, search_trail::digest_of_link(self_, peer));
  }
  [[nodiscard]] bool accepts(std::uint64_t peer) const {
    const destination candidate{peer, group_, 1, false, search_step::asked};
    return candidate.worker() != owner_.worker_ || with_.links.accepts(candidate, message_);
  }
  [[nodiscard]] bool is_from_hub() const noexcept {
    return message_.from.link != nullptr && message_.from.link->of() == link_class::hub;
  }
  [[nodiscard]] bool has_searched(const link_peer& site) const {
    if (site.is_import) return false;
    const auto token = with_.linked.census().site_of(site, message_.from.account->id);
    return trail_.has(mark::site_name, short_digest_of(site.origin_name)) ||
           (token && trail_.has(mark::site, static_cast<std::uint32_t>(*token)));
  }

  /// `one` stands for the peer's clients, or for a leaf node behind it.
  [[nodiscard]] stage stage_of_route(const subscription& one, unsigned route) const {
    const crossing::route_state& state = with_.routes.state_of(route);
    const auto server = static_cast<std::uint32_t>(state.identity);
    const bool is_leaf = one.kind == subscriber_kind::link;
    if (is_skipped(with_.routes.peer_of(route)) ||
        (is_leaf ? trail_.has(mark::finished, server) || has_searched(peer_of(one))
                 : trail_.has_asked(server)))
      return stage::none;
    // An older server of a site serves its own members from the hub's copy.
    if (!state.knows_topology && (!may_hand_over_ || trail_.way() == entrance::confined ||
                                  owner_.repeats_for_plain(one, plan_)))
      return stage::none;
    if (with_.routes.is_silent(route)) return stage::silent_route;
    if (is_leaf) return state.knows_topology ? stage::routed_leaf : stage::older_routed_leaf;
    if (one.is_standby()) return stage::standby_route;
    return state.knows_topology ? stage::route : stage::older_route;
  }

  void consider_route(const subscription& one, unsigned route) {
    consider(stage_of_route(one, route), 0, with_.routes.peer_of(route), one.weight, is_from_hub());
  }

  void consider_link(const subscription& one, const link_peer& peer) {
    if (peer.of == link_class::routed_leaf) return consider_route(one, peer.route);
    if (is_skipped(peer.number) || (peer.is_import && message_.from.is_imported)) return;
    const bool is_detour = !may_reach(peer, message_);
    if (!peer.knows_topology && (owner_.repeats_for_plain(one, plan_) ||
                                 (peer.of != link_class::inner && !may_hand_over_) ||
                                 (is_detour && !peer.is_wirebird && peer.of != link_class::hub)))
      return;
    const stage found = stage_of_link(one, peer);
    if (found == stage::none || !accepts(peer.number)) return;
    has_own_leaf_ = has_own_leaf_ || peer.of == link_class::leaf;
    consider(found, peer.rank, peer.number, one.weight, is_detour);
  }

  [[nodiscard]] stage stage_of_link(const subscription& one, const link_peer& peer) const {
    if (peer.of == link_class::inner) return stage::engine;
    if (peer.of == link_class::hub) return may_go_up(peer) ? stage::hub : stage::none;
    if (peer.of == link_class::gateway) {
      if (!may_cross_to(peer)) return stage::none;
      return peer.knows_topology ? stage::gateway : stage::older_gateway;
    }
    if (!may_go_down(peer)) return stage::none;
    if (one.is_standby()) return stage::standby_leaf;
    return peer.knows_topology ? stage::leaf : stage::older_leaf;
  }

  /// A message never reaches another site with the cluster name of the one that has published it.
  [[nodiscard]] bool may_go_down(const link_peer& leaf) const {
    if (has_searched(leaf)) return false;
    if (leaf.is_import || !trail_.may_be_from(leaf.origin_name)) return true;
    return may_return_ && (trail_.has_entered_through(leaf, self_) ||
                           with_.linked.census().is_one_site(leaf, message_.from.account->id));
  }

  // A returned copy may have come from any hub or gateway of its account, and reaches only what all
  // of them do. One that has come from the hub of an exporter has kept its trail.
  [[nodiscard]] bool has_other_hub(const link_peer& peer) const noexcept {
    return with_.linked.census().has_other_hub(peer.link, message_.from.account->id);
  }
  [[nodiscard]] bool may_go_up(const link_peer& hub) const {
    if (trail_.way() == entrance::inside) return !trail_.is_from(hub.origin_name);
    return trail_.way() == entrance::returned && may_return_ && !self_.has_gateways &&
           !has_other_hub(hub);
  }
  [[nodiscard]] bool may_cross_to(const link_peer& gateway) const {
    if (trail_.has(mark::region, gateway.region)) return false;
    if (trail_.way() == entrance::returned) return !has_other_hub(gateway);
    return trail_.way() == entrance::inside || trail_.way() == entrance::gateway;
  }

  /// The hub gets the message back even without interest, because it may hide that of other sites.
  void consider_entrance() {
    if (!may_return_ || best_.first < stage::entry_connection) return;
    std::uint64_t peer = 0;
    if (trail_.entry_server() == self_.server)
      peer = with_.linked.census().hub_with(message_.from.account->id, trail_.entry_connection());
    else if (const auto route = with_.routes.find_server(trail_.entry_server()))
      peer = with_.routes.peer_of(*route);
    if (!is_skipped(peer) && accepts(peer))
      consider(stage::entry_connection, 0, peer, 1, is_from_hub());
  }

  receiver_choice& owner_;
  const collaborators& with_;
  const search_place& self_;
  const publication& message_;
  const match_result& plan_;
  std::size_t index_;
  std::string_view group_;
  search_trail trail_;
  /// A returned request loses the name of its requester, which JetStream and the system need.
  bool may_return_ = true;
  /// An older server limits the reach by the refusal marks, which new headers would erase.
  bool may_hand_over_ = true;
  bool has_own_leaf_ = false;
  // The best candidate so far.
  std::pair<stage, std::uint32_t> best_{stage::none, 0};
  std::uint64_t weight_ = 0;
  std::uint64_t peer_ = 0;
  bool is_detour_ = false;
};

[[gnu::noinline]] std::optional<destination> receiver_choice::next_in_search(
    const publication& message, const match_result& plan, std::size_t group_index,
    std::string_view group) {
  return member_search(*this, message, plan, group_index, group).next();
}

bool receiver_choice::has_refused_before(const publication& message) const {
  const search_place& self = with_.links.place();
  return search_trail::of(message, self).has_asked(self.server);
}

}  // namespace wirebird::broker
