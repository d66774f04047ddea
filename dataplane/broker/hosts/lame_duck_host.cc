#include "dataplane/broker/hosts/lame_duck_host.hh"

#include "dataplane/broker/api/session_port.hh"
#include "dataplane/broker/copies/subgroups.hh"
#include "dataplane/broker/link/link_session.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>
#include <map>

namespace wirebird::broker {

publisher* lame_duck_host::find_open(std::uint64_t id) const noexcept {
  publisher* const found = with_.by_id.find(id);
  return found != nullptr && found->is_open() ? found : nullptr;
}

std::optional<connection_state> lame_duck_host::state_of(std::uint64_t id) const {
  publisher* const found = find_open(id);
  if (found == nullptr) return std::nullopt;
  return connection_state{
      .is_mqtt = found->terms().is_mqtt,
      .may_answer = found->dialect() != nullptr &&
                    (found->published_bytes() > 0 || found->dialect()->has_got_request()),
      .has_interest = found->kind() != subscriber_kind::client ||
                      static_cast<client_session*>(found)->subscribed().size() > 0,
      .is_peer_gone = found->is_peer_gone(),
      .waits_for_subscriber = found->is_paused_for(pause_reason::subscriber),
      .output_bytes = found->output().size(),
      .last_delivery = found->last_delivery(),
      .last_activity = found->last_activity(),
      .waits_since = found->waits_since()};
}

bool lame_duck_host::has_peer_ended(std::uint64_t id) const noexcept {
  const publisher* const found = find_open(id);
  return found != nullptr && found->has_peer_ended();
}

bool lame_duck_host::has_unprocessed_input(std::uint64_t id) const noexcept {
  const publisher* const found = find_open(id);
  return found != nullptr && found->has_unprocessed_input();
}

void lame_duck_host::close_after_input(std::uint64_t id, duration limit, instant now) {
  if (publisher* const found = find_open(id))
    found->close_after_input(close_reason::server_shutdown, limit, now);
}

bool lame_duck_host::review_groups(group_reviewer& reviewer, bool includes_all, instant now) {
  constexpr std::uint32_t group_slots_max = 16;
  const auto visit = [&](const queue_group& group) {
    if (group.kind != queue_kind::ordinary) return;
    if (!group.text().empty() && (includes_all || !group.members.empty()))
      review(group, reviewer, now);
  };
  return with_.interest.table().visit_some(
      position_, group_slots_max, [](const subject_entry&) {}, visit);
}

successor lame_duck_host::find_successor(const queue_group& group) {
  const auto behind = [this](unsigned route, successor kind) {
    const crossing::route_state& peer = with_.routes.state_of(route);
    return peer.peer == 0 || with_.routes.is_silent(route) || peer.is_lame_duck ? successor::none
                                                                                : kind;
  };
  const auto as_successor = [&](const subscription& entry) {
    if (entry.is_standby()) return successor::none;
    if (entry.kind == subscriber_kind::route) return behind(entry.number, successor::cluster);
    switch (const link_peer& peer = peer_of(entry); peer.of) {
      case link_class::leaf: return successor::own_leaf;
      case link_class::routed_leaf: return behind(peer.route, successor::other_cluster);
      case link_class::hub:
      case link_class::gateway: return successor::other_cluster;
      default: return successor::none;
    }
  };
  const std::string_view pattern = plain_subject(group.subject->text());
  const match_ref plan = with_.interest.match(pattern, account_of(group.subject->text()));
  successor best = successor::none;
  const group_members members = plan->group_named(group.text());
  for (const auto entries : {members.cluster(), plan->link_members_named(group.text())})
    for (const subscription* const entry : entries)
      if (protocol::includes(plain_subject(entry->subject->text()), pattern))
        best = std::max(best, as_successor(*entry));
  return best;
}

void lame_duck_host::review(const queue_group& group, group_reviewer& reviewer, instant now) {
  std::uint32_t size = group.members.size(), on_this_server = group.members.size();
  for (const subscription* const entry : group.remotes.items()) {
    size += entry->weight;
    if (entry->kind == subscriber_kind::worker) on_this_server += entry->weight;
  }
  const std::size_t entries = group.members.size() + group.remotes.size();
  reviewer.on_group({group.hash, find_successor(group), size, entries}, now);
  std::map<std::uint64_t, bool> changes;
  for (subscription* const one : group.members.items()) {
    const bool has_neighbour = on_this_server - group.standby > one->weight;
    const group_reviewer::member seen{one->owner->id(), false, 1, one->is_standby(), has_neighbour};
    with_.interest.set_standby(*one, reviewer.belongs_on_standby(seen, now));
    if (one->is_standby() != seen.is_standby) changes[seen.connection] = one->is_standby();
  }
  for (subscription* const entry : group.remotes.items()) {
    const link_peer* const peer = entry->kind == subscriber_kind::link ? &peer_of(*entry) : nullptr;
    if (peer == nullptr || peer->of != link_class::leaf || !peer->is_here) continue;
    const std::uint32_t count = link_interest::members(*entry);
    const group_reviewer::member seen{peer->link, true, count == standby_only ? 1 : count,
                                      entry->is_standby()};
    with_.linked.set_standby(*entry, reviewer.belongs_on_standby(seen, now));
    if (entry->is_standby() != seen.is_standby) changes[seen.connection] = entry->is_standby();
  }
  if (!changes.empty()) update_subgroups(group, changes, with_.interest, with_.linked);
}

bool lame_duck_host::is_passed_on(std::uint64_t& mark) noexcept {
  if (mark == 0 && with_.fanouts.has_unfinished()) return false;
  if (with_.peers.alone()) return true;
  worker_barriers& others = with_.peers.barriers();
  if (mark == 0) others.request(mark = others.next_change());
  return others.is_known(mark);
}

void lame_duck_host::request_receipts(instant now) {
  with_.all_links.for_each([now](link_session& each) {
    if (each.is_open()) each.on_leaving(now);
    // The PONG also follows the peer's messages, which may have a connection of their own.
    const bool is_used = each.last_delivery() != instant{} ||
                         (each.terms().link == link_class::route && each.pacing() != nullptr &&
                          each.published_bytes() > 0);
    if (each.is_open() && !each.is_engine() && is_used) each.request_receipt(now);
  });
}

std::size_t lame_duck_host::missing_receipts(instant progress_since) {
  std::size_t count = 0;
  with_.all_links.for_each([&](const link_session& each) {
    if (each.awaits_receipt() && each.waits_since() >= progress_since) ++count;
  });
  return count;
}

void lame_duck_host::request_receipt(std::uint64_t id, instant now) {
  publisher* const found = find_open(id);
  if (found == nullptr || found->is_peer_gone()) return;
  if (found->dialect() != nullptr)
    found->dialect()->stop_jobs();
  else if (found->kind() == subscriber_kind::client)
    static_cast<client_session*>(found)->request_receipt(now);
  else
    static_cast<link_session*>(found)->request_receipt(now);
}

bool lame_duck_host::awaits_receipt(std::uint64_t id) const noexcept {
  const publisher* const found = find_open(id);
  if (found == nullptr) return false;
  if (found->dialect() != nullptr) return found->dialect()->is_finishing_jobs();
  return found->kind() == subscriber_kind::client
             ? static_cast<const client_session*>(found)->awaits_receipt()
             : static_cast<const link_session*>(found)->awaits_receipt();
}

}  // namespace wirebird::broker
