#include "control/daemon/monitor/service_table.hh"

#include "control/daemon/monitor/responders.hh"
#include "control/daemon/monitor/traffic/summary.hh"

#include <algorithm>
#include <iterator>

namespace wirebird::control {

namespace {

std::string own_subject_front(const snapshot& from) {
  return stats_subject(from.server.discovery_prefix) + ".";
}

}  // namespace

list_request service_table::list_for(const snapshot& from) {
  constexpr std::size_t front_bytes_max = protocol::plane::subscription_filter::subject_bytes_max;
  return {{.of_clients = true,
           .of_links = true,
           .rule = protocol::plane::subject_rule::serves,
           .subject = own_subject_front(from).substr(0, front_bytes_max)}};
}

service_table::service_table(const snapshot& from, const services_report& report) : from_(from) {
  for (const protocol::plane::response_row& each : from.responses)
    responses_.emplace(each.cid, &each);
  if (from.list) index_own_subjects();
  add_announced(report);
  if (from.list) add_queue_members();
  add_plain_responders();
}

void service_table::index_own_subjects() {
  const std::string front = own_subject_front(from_);
  for (const listed_subscription& each : from_.list->entries()) {
    if (!each.subject().starts_with(front)) continue;
    const std::string_view words = each.subject().substr(front.size());
    const std::size_t dot = words.find('.');
    if (dot == words.npos || !is_service_word(words.substr(0, dot)) ||
        !is_service_word(words.substr(dot + 1)))
      continue;
    const listed_subscription*& known = own_subjects_[{from_.account_of(each), each.subject()}];
    if (known == nullptr || !each.is_of_route()) known = &each;
    if (!each.is_of_route())
      hosted_.emplace(each.cid, instance_name(words.substr(0, dot), words.substr(dot + 1)));
  }
}

std::string_view service_table::node_of(const listed_subscription& one) const {
  if (!one.is_of_route()) return from_.server.server_name;
  const auto found = std::ranges::find(from_.cluster.routes, one.cid, &cluster_view::route::id);
  return found != from_.cluster.routes.end() ? found->peer_name : std::string_view();
}

std::uint64_t service_table::round_trip_us(std::uint64_t id) const {
  const auto client =
      std::ranges::lower_bound(from_.connections, id, {}, &protocol::plane::connection_row::cid);
  const bool is_client = client != from_.connections.end() && client->cid == id;
  return static_cast<std::uint64_t>((is_client ? client->rtt_ns : from_.route(id).rtt_ns) / 1000);
}

void service_table::add_responses(placed_instance& to, std::string_view subject,
                                  std::string_view queue) const {
  const auto [first, last] = responses_.equal_range(to.cid);
  for (auto each = first; each != last; ++each) {
    const protocol::plane::response_row* const row = each->second;
    const bool has_queue =
        queue.empty() || row->queue.view() == queue.substr(0, row->queue.characters.size());
    if (has_queue && has_subject(*row, subject) && !std::ranges::contains(to.responses, row))
      to.responses.push_back(row);
  }
}

void service_table::add_announced(const services_report& report) {
  // The account of a login by token or callout is not in the configuration, and counts as `$G`. Its
  // instances are then also found in their real account.
  const std::string_view login_account = from_.server.services_account;
  std::map<instance_name, std::string_view> homes;
  if (login_account == global_account)
    for (const service_instance& each : report.instances)
      if (each.account.empty() &&
          !own_subjects_.contains({login_account, each.own_subject(from_.server.discovery_prefix)}))
        homes[{each.name, each.id}] = login_account;
  for (const service_instance& each : report.instances) {
    if (each.account.empty()) continue;
    if (const auto home = homes.find({each.name, each.id}); home != homes.end())
      home->second = each.account;
    else
      add_announced(each, each.account, each.account);
  }
  for (const service_instance& each : report.instances) {
    if (!each.account.empty()) continue;
    const auto home = homes.find({each.name, each.id});
    add_announced(each, login_account, home != homes.end() ? home->second : login_account);
  }
}

/// An instance is where the subscription of its own subject is.
void service_table::add_announced(const service_instance& said, std::string_view shown,
                                  std::string_view home) {
  const std::string own_subject = said.own_subject(from_.server.discovery_prefix);
  const auto own = own_subjects_.find({home, own_subject});
  // A wildcard subscriber hides from the catalogue that an instance has stopped.
  if (own == own_subjects_.end() && said.silent_ms != 0) return;
  placed_instance made{said};
  if (own != own_subjects_.end()) {
    made.node = node_of(*own->second);
    if (!own->second->is_of_route()) made.cid = own->second->cid;
  }
  for (const service_instance::endpoint& each : said.endpoints) {
    endpoints_.emplace(home, each.subject);
    add_responses(made, each.subject, {});
  }
  for (const auto* const each : made.responses) owners_[each] = {said.name, said.id};
  services[{said.name, said.http.empty() ? "nats" : "http", std::string(shown)}].push_back(
      std::move(made));
}

/// Members of queue groups that are no endpoint of an announced service. A route tells of a group,
/// not of its members, so all members at another server are one instance.
void service_table::add_queue_members() {
  for (const listed_subscription& each : from_.list->entries()) {
    if (each.queue().empty() || each.subject().starts_with('$')) continue;
    const std::string account(from_.account_of(each)), subject(each.subject());
    if (endpoints_.contains({account, subject})) continue;
    const bool is_client = !each.is_of_route();
    placed_instance made{{.id = (is_client ? "cid-" : "rid-") + std::to_string(each.cid),
                          .endpoints = {{"", subject}},
                          .requests = each.msgs,
                          .rtt_us = round_trip_us(each.cid)},
                         node_of(each),
                         is_client,
                         is_client ? each.cid : 0};
    add_responses(made, subject, each.queue());
    services[{subject, "queue", account}].push_back(std::move(made));
  }
}

void service_table::add_plain_responders() {
  for (const protocol::plane::response_row& each : from_.responses) {
    if (!each.queue.view().empty() || owners_.contains(&each)) continue;
    const std::string subject = shown_subject(each.subject);
    services[{subject, "plain", std::string(from_.accounts->name_of(each.account_id))}].push_back(
        {{.id = "cid-" + std::to_string(each.cid),
          .endpoints = {{"", subject}},
          .requests = each.requests,
          .rtt_us = round_trip_us(each.cid)},
         from_.server.server_name,
         true,
         each.cid,
         {&each}});
  }
}

const service_table::instance_name* service_table::owner_of(
    const protocol::plane::response_row& row) const {
  if (const auto known = owners_.find(&row); known != owners_.end()) return &known->second;
  // Only a catalogue knows the endpoints of an instance.
  if (from_.services || hosted_.count(row.cid) != 1) return nullptr;
  return &hosted_.find(row.cid)->second;
}

}  // namespace wirebird::control
