// What monitoring reads from a broker.
#include "dataplane/broker/broker_parts.hh"
#include "dataplane/broker/client/client_session.hh"
#include "dataplane/broker/connection/input/response_sampler.hh"
#include "dataplane/broker/leaf/leaf_session.hh"

#include <algorithm>

namespace wirebird::broker {

const counters& broker::counts() const noexcept {
  return state_->counts;
}

flushed_ages& broker::flushed() noexcept {
  return state_->flow.flushed;
}

std::size_t broker::sessions() const noexcept {
  return state_->clients.connected;
}

std::size_t broker::open_sessions() const noexcept {
  return state_->clients.open;
}

std::size_t broker::connections() const noexcept {
  return state_->clients.connected + connected_links().total() +
         state_->leaf_nodes.unread_greetings();
}

const link_census& broker::connected_links() const noexcept {
  return state_->all_links.connected;
}

std::size_t broker::places() const noexcept {
  return state_->sessions.size();
}

std::optional<session_summary> broker::summary(std::size_t place) const noexcept {
  if (place >= places() || !state_->sessions[place]->is_open()) return std::nullopt;
  state_->sessions[place]->update_policy_statistics();
  return state_->sessions[place]->summary();
}

std::uint64_t broker::open_client_at(std::size_t place) const noexcept {
  return place < places() && state_->sessions[place]->is_open() ? state_->sessions[place]->id() : 0;
}

stream::path_facts broker::facts(std::size_t place) const noexcept {
  return state_->sessions[place]->facts();
}

std::size_t broker::leaf_places() const noexcept {
  return state_->leaf_nodes.places();
}

std::optional<session_summary> broker::leaf_summary(std::size_t place) const noexcept {
  return state_->leaf_nodes.summary(place);
}

std::size_t broker::place_of(std::uint64_t client) const noexcept {
  const client_session* const found = find_client(state_->by_id, client);
  return found == nullptr || found->terms().is_control ? SIZE_MAX : found->position;
}

std::size_t broker::leaf_place_of(std::uint64_t link) const noexcept {
  const leaf_session* const found = state_->leaf_nodes.find(link);
  return found == nullptr ? SIZE_MAX : found->position;
}

std::size_t broker::leaf_nodes() const noexcept {
  return state_->leaf_nodes.joined;
}

std::size_t broker::leaf_subscriptions() const noexcept {
  return state_->leaf_subscriptions;
}

refusing_links broker::links_with_refused_interest() const noexcept {
  const refusing_links& in = state_->all_links.refusing;
  const refusing_links out = state_->all_links.announcements().incomplete_links();
  // A link can lack interest in both directions, except a gateway connection, which has only one.
  return {std::max(in.routes, out.routes), in.gateways + out.gateways,
          std::max(in.leaves, out.leaves), std::max(in.engine, out.engine)};
}

std::vector<route_summary> broker::route_summaries() const {
  std::vector<route_summary> all;
  state_->cluster.append_summaries(all);
  state_->gateways.append_summaries(all);
  return all;
}

void broker::begin_listing(const listing_scope& scope) noexcept {
  state_->listed_scope = scope;
  state_->listed_clients = {.place = scope.has_clients ? places() : 0};
  state_->listed_leaves = {.place = leaf_places()};
  state_->listed_routes = {};
}

bool broker::list_subscriptions(std::size_t slots, subscription_sink& sink) {
  constexpr std::size_t slots_per_session = 8;  // even one without subscriptions costs something
  const listing_scope& scope = state_->listed_scope;
  subscription_walk& walk = state_->listed_clients;
  WIREBIRD_ASSERT(walk.place <= places());
  if (walk.client != 0) {
    if (list_subscriptions_of(walk.client, walk, slots, sink)) walk.client = 0;
    return false;
  }
  if (walk.place == 0)
    return !scope.has_links ||
           (state_->leaf_nodes.list_some(state_->listed_leaves, slots, sink) &&
            state_->all_links.list_some(state_->listed_routes, static_cast<std::uint32_t>(slots),
                                        sink));
  while (slots > 0 && walk.place > 0) {
    client_session& next = *state_->sessions[--walk.place];
    const bool is_wanted = next.is_open() && (!scope.account || scope.account == next.account().id);
    if (is_wanted && !next.subscribed().list_some(next.id(), walk, slots, sink)) break;
    slots -= std::min(slots, slots_per_session + (is_wanted ? next.subscribed().size() : 0));
  }
  return false;
}

bool broker::list_subscriptions_of(std::uint64_t client, subscription_walk& walk, std::size_t slots,
                                   subscription_sink& sink) const {
  client_session* const found = find_client(state_->by_id, client);
  return found == nullptr || !found->is_open() || found->terms().is_control ||
         found->subscribed().list_some(client, walk, slots, sink);
}

bool broker::walk_some(cache_walk& walk, std::size_t slots) const noexcept {
  return state_->interest.cache().walk_some(walk, slots, state_->tenants.system().id);
}

std::size_t broker::account_places() const noexcept {
  return state_->tenants.used().size();
}

std::optional<account_summary> broker::account(std::size_t place) const noexcept {
  const auto used = state_->tenants.used();
  if (place >= used.size() || used[place]->record == nullptr) return std::nullopt;
  return static_cast<const account_summary&>(*used[place]);
}

traffic_tables broker::traffic() noexcept {
  auto& [busiest, unmatched, refused, clients, losses] = state_->traffic.counted();
  return {busiest, unmatched, refused, clients, losses};
}

void broker::end_traffic_window() noexcept {
  state_->traffic.sampler().end_window();
  state_->flow.responses->end_window();
  state_->unranked.splice_back(state_->flow.metered);
}

bool broker::rank_some_clients(std::size_t count) noexcept {
  // A reading of a connection's losses may be a system call, which takes much longer than the rest.
  const loss_watch& losses = traffic().losses;
  const std::size_t readings_end = losses.readings() + std::max<std::size_t>(count / 4, 1);
  for (; count > 0 && !state_->unranked.empty() && losses.readings() < readings_end; --count) {
    subscriber& next = state_->unranked.pop_front();
    if (next.kind() == subscriber_kind::client) static_cast<client_session&>(next).rank_traffic();
  }
  return state_->unranked.empty();
}

bool broker::expire_some_requests(std::size_t count, instant now) noexcept {
  return state_->flow.responses->expire(count, now);
}

std::size_t broker::response_places() const noexcept {
  return state_->flow.responses->places();
}

const protocol::plane::response_row* broker::end_response_window(std::size_t place,
                                                                 instant now) noexcept {
  return state_->flow.responses->end_window_at(place, now);
}

std::size_t broker::subscriptions() const noexcept {
  std::size_t own = state_->control == nullptr ? 0 : state_->control->subscribed().size();
  for (const auto& each : state_->internals) own += each->subscribed().size();
  return state_->interest.table().size() - own;
}

}  // namespace wirebird::broker
