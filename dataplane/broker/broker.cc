#include "dataplane/broker/broker.hh"

#include "dataplane/broker/broker_parts.hh"
#include "dataplane/broker/client/mqtt_host.hh"
#include "dataplane/broker/leaf/leaf_session.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/route/route_session.hh"
#include "dataplane/stream/websocket_link.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

namespace {

/// Clients' ids stay as they would be without wirebird-control.
constexpr std::uint64_t first_control_id = std::uint64_t{1} << 63U;

}  // namespace

broker::~broker() = default;

stream::handler* broker::on_accepted(stream::connection& connection, instant now) {
  const stream::websocket_link* const link = connection.websocket();
  if (link != nullptr && link->is_leaf) return state_->leaf_nodes.on_accepted(connection, now);
  return accept_client(connection, link != nullptr && link->is_mqtt, now);
}

stream::acceptor& broker::mqtt_clients(module_maker make) noexcept {
  state_->mqtt_clients.make_module = make;
  return state_->mqtt_clients;
}

stream::handler* broker::accept_client(stream::connection& connection, bool is_mqtt, instant now) {
  const std::uint64_t id = state_->ids.next_client_id();
  auto made = std::make_unique<client_session>(state_->for_clients, connection, id, now);
  if (is_mqtt) start_mqtt(now).adopt(*made);
  if (!made->greet(is_mqtt ? std::string() : state_->clients.info_line(*made), now)) {
    state_->counts.connections_no_memory.add();
    return nullptr;
  }
  const std::uint32_t limit = state_->rules.max_connections;
  const bool is_one_too_many = state_->ids.on_opened() >= limit && limit != 0;
  made->position = static_cast<std::uint32_t>(state_->sessions.size());
  state_->sessions.push_back(std::move(made));
  client_session& accepted = *state_->sessions.back();
  state_->by_id.insert(accepted);
  state_->events.on_client_created(accepted.identity());
  if (is_one_too_many) {
    accepted.refuse_for_server(now);
  } else if (state_->heap.is_full()) {
    accepted.refuse_for_memory(now);
  } else {
    if (!is_mqtt) accepted.admit(now);
    state_->engine.on_new_client(accepted);
  }
  return &accepted;
}

stream::handler& broker::on_control(stream::connection& connection, instant now) {
  const std::uint64_t id = first_control_id + state_->controls++;
  state_->control = std::make_unique<client_session>(state_->for_clients, connection, id, now);
  state_->control->become_control();
  state_->by_id.insert(*state_->control);
  return *state_->control;
}

bool broker::serves_control() const noexcept {
  return state_->control != nullptr;
}

stream::handler* broker::on_internal(stream::connection& connection, std::string_view account,
                                     instant now) {
  account_state* const found = state_->tenants.find(account);
  if (found == nullptr || found->defined == nullptr) return nullptr;
  const std::uint64_t id = first_control_id + state_->controls++;
  client_session& made = *state_->internals.emplace_back(
      std::make_unique<client_session>(state_->for_clients, connection, id, now));
  made.become_internal(*found);
  state_->by_id.insert(made);
  return &made;
}

stream::handler* broker::on_catalogue(stream::connection& connection, accounts::account_id account,
                                      instant now) {
  // Twice the accounts that a catalogue watches, because those of its predecessor may be open.
  constexpr std::ptrdiff_t connections_max = 512;
  const auto& defined = state_->tenants.table().find(account);
  if (defined == nullptr ||
      std::ranges::count_if(state_->internals, &client_session::is_catalogue) >= connections_max)
    return nullptr;
  auto* const made = static_cast<client_session*>(on_internal(connection, defined->name, now));
  if (made != nullptr) made->become_catalogue();
  return made;
}

bool broker::receive(instant now) {
  state_->flow.stalls.note(now);
  if (state_->recent != nullptr) {  // it has gateways
    state_->recent->set_time(now);
    state_->latency.subscribe_to_reports();
  }
  if (state_->flow.over_share != nullptr || state_->flow.replies_lack_room)
    state_->flow.make_room_for_replies(now);
  state_->flow.weigh_output();
  // A server publishes the wills that a crash has left even if it has had no MQTT client.
  if (state_->mqtt != nullptr)
    state_->mqtt->now = now;
  else if (state_->rules.mqtt != nullptr && state_->peers.self() == 0 &&
           state_->mqtt_clients.make_module != nullptr)
    std::ignore = start_mqtt(now);
  const bool judged = state_->logins.poll(now);
  return state_->arrivals.receive(now) || judged;
}

bool broker::has_news() noexcept {
  return state_->peers.has_news();
}

bool broker::is_settled() const noexcept {
  return state_->peers.is_settled() && !state_->fanouts.has_unfinished();
}

void broker::prefetch_deliveries() noexcept {
  state_->for_clients.expected.run(state_->interest);
}

void broker::poll(instant now) {
  if (!state_->peers.alone()) state_->peers.resume(now);
  state_->fanouts.poll(now);
  if (state_->traces.has_traces()) state_->traces.settle(now);
  if (state_->all_links.empty()) return;
  state_->cluster.poll(now);
  state_->gateways.poll(now);
  if (state_->interest.table().has_sticky_groups() && state_->routes.claim_affinity_warning())
    state_->events.on_notice(
        "Sticky queue groups have no affinity while a nats-server is in the cluster, because it "
        "picks members at random");
}

void broker::commit() {
  if (!state_->peers.alone()) state_->peers.wake_peers();
  state_->tenants.count_system_traffic(state_->counts);
  if (state_->tenants.has_unsent_demand()) state_->tenants.send_demand();
  if (state_->fanouts.has_unfinished())
    state_->interest.release_retired(state_->fanouts.oldest());
  else
    state_->interest.release_all_retired();
}

void broker::parts::remove(client_session& gone) {
  by_id.erase(gone);
  if (&gone == control.get()) {
    control.reset();
    return;
  }
  if (gone.terms().is_control) {
    std::erase_if(internals, [&gone](const auto& each) { return each.get() == &gone; });
    return;
  }
  const auto move_to = [&](std::size_t place) {
    std::swap(sessions[gone.position], sessions[place]);
    std::swap(sessions[gone.position]->position, gone.position);
  };
  // A list of subscriptions must not meet a session twice, because it counts them.
  if (gone.position < listed_clients.place) move_to(--listed_clients.place);
  move_to(sessions.size() - 1);
  sessions.pop_back();
}

bool broker::has_work() const noexcept {
  return state_->tasks.has_work() || state_->tenants.has_unsent_demand();
}

void broker::apply(const options& rules, const protocol::server_info& identity, bool tells,
                   instant now) {
  const bool has_other_accounts = rules.account_table != state_->rules.account_table;
  state_->apply(rules, identity);
  const local_accounts::effects changed =
      state_->tenants.apply(rules.account_table, state_->limits);
  if (changed.matches) state_->interest.clear_cache();
  if (has_other_accounts) state_->all_links.follow_accounts();
  if (has_other_accounts && changed.clients) {
    state_->successors = nullptr;
    state_->to_review = state_->sessions.size();
    state_->tasks.wake(state_->reviewing, stream::work_class::background);
  }
  state_->engine.on_snapshot(now);
  if (changed.clients) state_->clients.surplus.close(now);
  state_->leaf_nodes.follow_snapshot(changed.clients, now);
  state_->cluster.follow_compression(now);
  if (!tells && !changed.payload) return;
  ++state_->clients.info_number;
  state_->to_tell = state_->sessions.size();
  state_->tasks.wake(state_->telling, stream::work_class::background);
}

void broker::review(const auth::user_mapping& successors) noexcept {
  state_->successors = &successors;
  state_->leaf_nodes.review_later(successors);
  if (state_->mqtt != nullptr) state_->mqtt->module->on_reload(successors);
  state_->to_review = state_->sessions.size();
  state_->tasks.wake(state_->reviewing, stream::work_class::background);
}

bool broker::is_reviewing() const noexcept {
  return state_->to_review > 0 || !state_->clients.reviews.empty() ||
         state_->leaf_nodes.is_reviewing();
}

void broker::parts::review_next(instant now) {
  to_review = std::min(to_review, sessions.size());  // see places()
  if (to_review > 0) sessions[--to_review]->review(successors, now);
  if (to_review > 0) tasks.wake(reviewing, stream::work_class::background);
}

void broker::close_account_surplus(instant now) {
  state_->clients.surplus.close(now);
  state_->leaf_nodes.close_surplus(now);
}

void broker::parts::tell_next(instant now) {
  to_tell = std::min(to_tell, sessions.size());  // see places()
  if (to_tell > 0) sessions[--to_tell]->tell_info(now);
  if (to_tell > 0) tasks.wake(telling, stream::work_class::background);
}

void broker::finish_input(instant now) {
  for (const auto& each : state_->sessions) each->finish_input(now);
  for (const auto& each : state_->internals) each->finish_input(now);
  state_->all_links.for_each([now](link_session& each) { each.finish_input(now); });
  if (state_->mqtt != nullptr) state_->mqtt->module->prepare_shutdown(live_input_time_max);
}

bool broker::is_finishing_input() const noexcept {
  return state_->flow.input_drains > 0;
}

void broker::shutdown(instant now) {
  if (state_->lame_duck.listener != nullptr) state_->lame_duck.listener->on_shutdown();
  state_->is_shut_down = true;
  state_->bridge.shutdown();
  if (state_->mqtt != nullptr) state_->mqtt->shutdown();
  state_->cluster.shutdown(now);
  state_->leaf_nodes.shutdown(now);
  state_->gateways.shutdown(now);
  state_->all_links.for_each(
      [now](link_session& rest) { rest.close(close_reason::server_shutdown, now); });
  for (const auto& open : state_->sessions) open->close(close_reason::server_shutdown, now);
  for (const auto& open : state_->internals) open->close(close_reason::server_shutdown, now);
  if (state_->control != nullptr) state_->control->close(close_reason::server_shutdown, now);
  state_->flow.replies->clear();
  state_->flow.gates.stop();
}

void broker::judge_logins_at(auth_client& service) noexcept {
  state_->logins.use(service);
}

void broker::kick(std::uint64_t client, instant now) {
  publisher* found = find_client(state_->by_id, client);
  if (found == nullptr) found = state_->leaf_nodes.find(client);
  if (found != nullptr) found->close(close_reason::kicked, now);
}

void broker::ask_to_leave(std::uint64_t client, instant now) {
  client_session* const found = find_client(state_->by_id, client);
  if (found != nullptr) found->ask_to_leave(now);
}

void broker::keep_closed(closed_sink& sink) noexcept {
  state_->clients.closed = &sink;
}

void broker::report_links_to(protocol::link_kind kind, route_sink& sink) noexcept {
  state_->host_of(kind).sink = &sink;
}

stream::acceptor& broker::link_acceptor(protocol::link_kind kind) noexcept {
  return state_->host_of(kind);
}

void broker::set_link_info(protocol::link_kind kind, std::string_view json, instant now) {
  state_->host_of(kind).set_info(json, now);
}

stream::dial_user& broker::expect_dial(protocol::link_kind kind, std::uint64_t dial,
                                       std::string_view connect_json, std::string_view remote) {
  state_->host_of(kind).expect(dial, connect_json, remote);
  return state_->host_of(kind);
}

const leaf_remote* broker::find_remote(std::string_view key) const noexcept {
  return state_->leaf_nodes.find_remote(key);
}

void broker::expect_clear_greeting(std::uint64_t dial, std::function<stream::dial_user&()> secure) {
  state_->leaf_nodes.greets_in_clear(dial, std::move(secure));
}

void broker::register_link(std::uint64_t link, const route_peer& peer, instant now) {
  route_session* const found = find_route(state_->by_id, link);
  if (found != nullptr && !found->is_registered()) found->register_peer(peer, now);
}

void broker::send_to_link(std::uint64_t link, std::string_view lines, instant now) {
  route_session* const found = find_route(state_->by_id, link);
  if (found == nullptr) return;
  found->send_withheld_greeting(now);
  found->write(lines);
}

void broker::close_link(std::uint64_t link, std::string_view error_text, std::string_view reason,
                        instant now) {
  link_session* found = find_route(state_->by_id, link);
  if (found != nullptr && reason == "Duplicate Route")
    return found->close_as_replaced(error_text, reason, now);
  if (found == nullptr) found = state_->leaf_nodes.find(link);
  if (found != nullptr) found->close_for(error_text, reason, now);
}

engine_port& broker::for_engine() noexcept {
  return state_->engine;
}

lame_duck_port& broker::for_lame_duck() noexcept {
  return state_->lame_duck;
}

}  // namespace wirebird::broker
