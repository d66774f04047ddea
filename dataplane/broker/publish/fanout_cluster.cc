// Messages from the links of this worker, and to its routes.
#include "dataplane/broker/broker_state.hh"
#include "dataplane/broker/flow/publisher.hh"
#include "dataplane/broker/publish/delivery.hh"
#include "dataplane/broker/publish/fanout.hh"
#include "dataplane/broker/publish/link_output.hh"
#include "dataplane/broker/publish/route_delivery.hh"
#include "dataplane/broker/subjects/queue_choice.hh"
#include "protocol/route/arguments.hh"

#include <algorithm>
#include <bit>
#include <string>
#include <utility>

namespace wirebird::broker {

namespace {

/// A server that passes a message on names its group twice (protocol/route/README.md).
bool is_for_groups_only(std::string_view queues) noexcept {
  const std::string_view first = protocol::take_argument(queues);
  return !first.empty() && protocol::take_argument(queues) == first;
}

}  // namespace

void fanout::publish_from_link(publication& message, std::optional<std::string_view> queues,
                               instant now) {
  const auto match = [&] {
    return state_.interest.match(message.run.subject(), message.from.account->id);
  };
  const bool is_for_groups = !queues || !queues->empty();
  const bool is_for_plain = !queues || !is_for_groups_only(*queues);
  match_ref targets = match();
  if (is_for_plain && targets->has_responses()) {
    static_cast<void>(state_.bridge.take_responses(message, waiter::connection, now));
    if (is_for_groups) targets = match();  // a response may have ended a member
  }
  if (is_for_plain && contains(receivers_of(message), link_class::route)) {
    remote_.set_plain(*targets);
  } else if (is_for_plain) {
    remote_.set_plain_without_routes(*targets);
  }
  if (is_for_groups) serve_from_link(message, *targets, queues, now);
  cursor at{&*targets, is_for_plain ? targets->plain().size() : 0};
  run_in_order(at, message, now);
}

message_set fanout::serve_from_link(publication& message, const match_result& targets,
                                    std::optional<std::string_view> queues, instant now) {
  // All groups are looked up first: a member that takes its last message ends, maybe with its
  // group.
  named_.clear();
  if (queues) {
    // A group gets the message once, however often the peer names it.
    for (const std::string_view name : protocol::queue_names(*queues))
      named_.push_back({name, targets.group_named(name), targets.link_members_named(name)});
    std::ranges::sort(named_, {}, &named_group::name);
    const auto twice = std::ranges::unique(named_, {}, &named_group::name);
    named_.erase(twice.begin(), twice.end());
  } else {
    for (std::size_t i = 0; i < targets.groups(); ++i)
      named_.push_back({{}, targets.group(i), targets.link_members(i)});
  }
  budget_ -= std::min(budget_, named_.size() * message.run.size());
  const bool with_routes = contains(receivers_of(message), link_class::route);
  delivery next(state_, message, 1, false, now);
  message_set taken = 0;
  for (const named_group& each : named_) {
    const group_members members = with_routes ? each.members : each.members.clients();
    for (std::size_t i = 0; i < message.run.size(); ++i) {
      const auto deliver = [&](subscription& one) { return next.to(one, i, i + 1) != 0; };
      const auto forward = [&](const subscription& elsewhere) {
        return !elsewhere.retired && is_reachable(elsewhere) && remote_.choose(elsewhere, i);
      };
      if (serve_one(members, state_.choices, deliver, forward) ||
          serve_at_link(message, i, each.at_links, remote_, any_link))
        taken |= message_set{1} << i;
      else if (!with_routes)
        pass_one_to_cluster(message, i, each.name, now);
    }
  }
  return taken;
}

void fanout::pass_one_to_cluster(publication& all, std::size_t index, std::string_view group,
                                 instant now) {
  protocol::publish_run::message place;
  publication one{all.run.only(index, place), {}, all.from, all.received};
  // A message that came alone may be stored in pieces.
  static_cast<void>(pass_to_cluster(all.run.size() == 1 ? all : one, group, now));
}

bool fanout::pass_to_cluster(publication& message, std::string_view group, instant now) {
  const link_source* const source = message.from.link;
  if (source != nullptr && source->of() == link_class::hub) return false;
  const match_ref targets = state_.interest.match(message.run.subject(), message.from.account->id);
  const publisher* const from = message.from.here;
  const auto origin = std::ranges::find_if(state_.routes, [from](const link_output* route) {
    return route != nullptr && route->connection == from;
  });
  const bool may_return = from == nullptr || from->terms().echo;
  const auto left_out =
      may_return ? routes_max : static_cast<std::size_t>(origin - state_.routes.begin());
  const subscription* const chosen = choose_in_cluster(
      *targets, targets->group_named(group), static_cast<unsigned>(left_out), state_.choices,
      [this](const subscription& one) { return is_reachable(one); });
  routes_.clear();
  // Twice: plain subscriptions there have the message from the publisher's server, also those that
  // this one does not know of yet.
  if (chosen == nullptr || !routes_.choose(*chosen) || !routes_.choose(*chosen)) return false;
  if (chosen->kind == subscriber_kind::route) return send_to_routes(message, routes_, now) != 0;
  const std::uint64_t publisher_id = from == nullptr ? 0 : from->id();
  return state_.peers.send(message, routes_, {state_.peers.self(), publisher_id, 0, 0});
}

bool fanout::forward_to_cluster(publication& message, bool plain, std::string& groups,
                                instant now) {
  const match_ref targets = state_.interest.match(message.run.subject(), message.from.account->id);
  const auto is_here = [this](const subscription& one) {
    return one.kind == subscriber_kind::route && is_reachable(one);
  };
  const bool with_routes = contains(receivers_of(message), link_class::route);
  routes_.clear();
  const std::uint64_t wanted = plain && with_routes ? targets->routes() & open_routes() : 0;
  routes_.add_cluster(wanted, 0);
  std::string missing;
  for (std::string_view left = groups; !left.empty();) {
    const std::string_view name = crossing::take_name(left);
    std::string_view rest = left;
    const bool is_passed_on = !rest.empty() && crossing::take_name(rest) == name;
    if (is_passed_on) left = rest;  // see pass_to_cluster()
    const subscription* const chosen =
        with_routes || is_passed_on
            ? choose_weighted(targets->group_named(name).cluster(), state_.choices, is_here)
            : nullptr;
    const bool is_served =
        chosen != nullptr
            ? routes_.choose(*chosen) && (!is_passed_on || routes_.choose(*chosen))
            : !is_passed_on && serve_at_link(message, 0, targets->link_members_named(name), routes_,
                                             {.workers = 0, .served = nullptr});
    if (!is_served) crossing::append_name(missing, name);
  }
  groups = std::move(missing);
  send_to_routes(message, routes_, now);
  std::swap(routes_, arrived_links_);
  if (!plain) return false;
  arrived_links_.set_links_left(targets->links().size());
  return wanted != 0 || std::ranges::any_of(targets->links(), [&](const subscription* one) {
           return !one->retired && !subject_at(peer_of(*one), message, {}).empty();
         });
}

std::uint64_t fanout::open_routes() const noexcept {
  std::uint64_t open = 0;
  for (std::size_t i = 0; i < routes_max; ++i)
    if (state_.routes[i] != nullptr) open |= std::uint64_t{1} << i;
  return open;
}

bool fanout::is_reachable(const subscription& remote) const noexcept {
  return remote.kind != subscriber_kind::route || state_.routes[remote.number] != nullptr;
}

message_set fanout::send_to_routes(publication& message, peer_targets& remote, instant now) {
  std::uint64_t left = remote.routes();
  if (left == 0) return 0;
  route_delivery next(state_, message, static_cast<std::size_t>(std::popcount(left)), now);
  message_set taken = 0;
  for (; left != 0; left &= left - 1) {
    const peer at{subscriber_kind::route, static_cast<unsigned>(std::countr_zero(left))};
    remote.groups_of(at, chosen_);
    if (const link_output* const route = state_.routes[at.number])
      taken |=
          next.to({*route, *message.from.account, {}}, remote.wants_plain(at), chosen_, queues_);
    remote.mark_sent(at, chosen_.size());
  }
  return taken;
}

}  // namespace wirebird::broker
