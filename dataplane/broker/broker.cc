#include "dataplane/broker/broker.hh"

#include "dataplane/broker/client/client_session.hh"
#include "dataplane/broker/client/client_state.hh"
#include "dataplane/broker/lame_duck/lame_duck.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/mqtt/mqtt_client.hh"
#include "dataplane/broker/mqtt/mqtt_service.hh"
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
  if (link != nullptr && link->is_leaf) return leaves_.on_accepted(connection, now);
  return accept_client(connection, link != nullptr && link->is_mqtt, now);
}

mqtt_service& broker::mqtt_side() {
  const auto connect = [this](stream::connection& with, std::string_view name, instant now) {
    return static_cast<client_session*>(on_internal(with, name, now));
  };
  if (mqtt_ == nullptr) mqtt_ = std::make_unique<mqtt_service>(*state_, connect);
  return *mqtt_;
}

stream::handler* broker::accept_client(stream::connection& connection, bool is_mqtt, instant now) {
  const std::uint64_t id = state_->ids.next_client_id();
  auto made = std::make_unique<client_session>(*state_, connection, id, now);
  if (is_mqtt) made->speak_mqtt(std::make_unique<mqtt_client>(*made, mqtt_side()));
  if (!made->greet(is_mqtt ? std::string() : state_->info_line(*made), now)) {
    state_->counts.connections_no_memory.add();
    return nullptr;
  }
  const std::uint32_t limit = state_->rules.max_connections;
  const bool is_one_too_many = state_->ids.on_opened() >= limit && limit != 0;
  made->position = static_cast<std::uint32_t>(sessions_.size());
  sessions_.push_back(std::move(made));
  client_session& accepted = *sessions_.back();
  state_->by_id.insert(accepted);
  state_->events.on_client_created(accepted.identity());
  if (is_one_too_many) {
    accepted.refuse_for_server(now);
  } else if (state_->heap.is_full()) {
    accepted.refuse_for_memory(now);
  } else if (!is_mqtt) {
    accepted.admit(now);
    engine_.hold_if_starting(accepted);
  }
  return &accepted;
}

stream::handler& broker::on_control(stream::connection& connection, instant now) {
  const std::uint64_t id = first_control_id + controls_++;
  control_ = std::make_unique<client_session>(*state_, connection, id, now);
  control_->become_control();
  state_->by_id.insert(*control_);
  return *control_;
}

stream::handler* broker::on_internal(stream::connection& connection, std::string_view account,
                                     instant now) {
  account_state* const found = state_->tenants.find(account);
  if (found == nullptr || found->defined == nullptr) return nullptr;
  const std::uint64_t id = first_control_id + controls_++;
  client_session& made =
      *internals_.emplace_back(std::make_unique<client_session>(*state_, connection, id, now));
  made.become_internal(*found);
  state_->by_id.insert(made);
  return &made;
}

bool broker::receive(instant now) {
  state_->stalls.note(now);
  if (state_->recent != nullptr) {  // it has gateways
    state_->recent->set_time(now);
    state_->latency.subscribe_to_reports();
  }
  if (state_->over_share != nullptr || state_->replies_lack_room)
    state_->make_room_for_replies(now);
  state_->weigh_output();
  if (mqtt_ != nullptr) mqtt_->now = now;
  const bool judged = state_->logins.poll(now);
  return state_->arrivals.receive(now) || judged;
}

bool broker::has_news() noexcept {
  return state_->peers.has_news();
}

bool broker::is_settled() const noexcept {
  return state_->peers.is_settled() && !state_->fanouts.has_unfinished();
}

void broker::poll(instant now) {
  if (!state_->peers.alone()) state_->peers.resume(now);
  state_->fanouts.poll(now);
  if (state_->traces.has_traces()) state_->traces.settle(now);
  if (links_.empty()) return;
  routes_.poll(now);
  gateways_.poll(now);
  engine_.poll(now);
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

void broker::destroy(client_session& gone) {
  const std::uint32_t position = gone.position;
  state_->by_id.erase(gone);
  if (&gone == control_.get()) {
    control_.reset();
    return;
  }
  if (gone.terms().is_control) {
    std::erase_if(internals_, [&gone](const auto& each) { return each.get() == &gone; });
    return;
  }
  std::swap(sessions_[position], sessions_.back());
  sessions_[position]->position = position;
  sessions_.pop_back();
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
  if (has_other_accounts) links_.follow_accounts();
  if (has_other_accounts && changed.clients) {
    successors_ = nullptr;
    to_review_ = sessions_.size();
    state_->tasks.wake(reviewing_, stream::work_class::background);
  }
  engine_.on_snapshot(now);
  if (changed.clients) state_->surplus.close(now);
  leaves_.follow_snapshot(changed.clients, now);
  routes_.follow_compression(now);
  if (!tells && !changed.payload) return;
  ++state_->info_number;
  to_tell_ = sessions_.size();
  state_->tasks.wake(telling_, stream::work_class::background);
}

void broker::review(const auth::user_mapping& successors) noexcept {
  successors_ = &successors;
  leaves_.review_later(successors);
  if (mqtt_ != nullptr) mqtt_->review(successors);
  to_review_ = sessions_.size();
  state_->tasks.wake(reviewing_, stream::work_class::background);
}

bool broker::is_reviewing() const noexcept {
  return to_review_ > 0 || !state_->reviews.empty() || leaves_.is_reviewing();
}

void broker::review_next(instant now) {
  to_review_ = std::min(to_review_, sessions_.size());  // see places()
  if (to_review_ > 0) sessions_[--to_review_]->review(successors_, now);
  if (to_review_ > 0) state_->tasks.wake(reviewing_, stream::work_class::background);
}

void broker::close_account_surplus(instant now) {
  state_->surplus.close(now);
  leaves_.close_surplus(now);
}

std::size_t broker::account_places() const noexcept {
  return state_->tenants.used().size();
}

std::optional<account_summary> broker::account(std::size_t place) const noexcept {
  const auto used = state_->tenants.used();
  if (place >= used.size() || used[place]->record == nullptr) return std::nullopt;
  return static_cast<const account_summary&>(*used[place]);
}

void broker::tell_next(instant now) {
  to_tell_ = std::min(to_tell_, sessions_.size());  // see places()
  if (to_tell_ > 0) sessions_[--to_tell_]->tell_info(now);
  if (to_tell_ > 0) state_->tasks.wake(telling_, stream::work_class::background);
}

lame_duck_progress broker::leave_progress() const noexcept {
  return leaving_ == nullptr ? lame_duck_progress{.is_finished = true} : leaving_->progress();
}

void broker::finish_input(instant now) {
  for (const auto& each : sessions_) each->finish_input(now);
  for (const auto& each : internals_) each->finish_input(now);
  links_.finish_input(now);
  if (mqtt_ != nullptr) mqtt_->prepare_shutdown(now);
}

bool broker::is_finishing_input() const noexcept {
  return state_->input_drains > 0;
}

void broker::shutdown(instant now) {
  leaving_.reset();
  state_->is_shut_down = true;
  state_->bridge.shutdown();
  if (mqtt_ != nullptr) mqtt_->shutdown();
  routes_.shutdown(now);
  leaves_.shutdown(now);
  gateways_.shutdown(now);
  engine_.shutdown(now);
  for (const auto& open : sessions_) open->close(close_reason::server_shutdown, now);
  for (const auto& open : internals_) open->close(close_reason::server_shutdown, now);
  if (control_ != nullptr) control_->close(close_reason::server_shutdown, now);
}

void broker::judge_logins_at(auth_client& service) noexcept {
  state_->logins.use(service);
}

void broker::kick(std::uint64_t client, instant now) {
  client_session* const found = state_->find_client(client);
  if (found != nullptr) found->close(close_reason::kicked, now);
  leaves_.kick(client, now);
}

void broker::ask_to_leave(std::uint64_t client, instant now) {
  client_session* const found = state_->find_client(client);
  if (found != nullptr) found->ask_to_leave(now);
}

void broker::keep_closed(closed_sink& sink) noexcept {
  state_->closed = &sink;
}

std::size_t broker::places() const noexcept {
  return sessions_.size();
}

std::optional<session_summary> broker::summary(std::size_t place) const noexcept {
  if (place >= sessions_.size() || !sessions_[place]->is_open()) return std::nullopt;
  return sessions_[place]->summary();
}

bool broker::walk_some(subscription_walk& walk, std::size_t slots, subscription_sink& sink) const {
  constexpr std::size_t slots_per_session = 8;  // even one without subscriptions costs something
  while (slots >= slots_per_session) {
    // Sessions may have gone since the last step; see places().
    walk.place = std::min(walk.place, sessions_.size());
    if (walk.place == 0) return true;
    client_session& next = *sessions_[walk.place - 1];
    const std::size_t before = walk.client == 0 ? 0 : walk.cursor;
    if (!next.is_open() || next.subscribed().list_some(next.id(), walk, slots, sink)) --walk.place;
    const std::size_t done = walk.client == 0 ? slots_per_session : walk.cursor - before;
    slots -= std::min(slots, std::max(done, slots_per_session));
  }
  return false;
}

bool broker::walk_some(cache_walk& walk, std::size_t slots) const noexcept {
  return state_->interest.cache().walk_some(walk, slots, state_->tenants.system().id);
}

traffic_insight& broker::traffic() noexcept {
  return state_->traffic;
}

void broker::end_traffic_window() noexcept {
  state_->traffic.sampler().end_window();
  state_->unranked.splice_back(state_->metered);
}

bool broker::rank_some_clients(std::size_t count) noexcept {
  for (; count > 0 && !state_->unranked.empty(); --count) {
    subscriber& next = state_->unranked.pop_front();
    if (next.kind() == subscriber_kind::client) static_cast<client_session&>(next).rank_traffic();
  }
  return state_->unranked.empty();
}

flushed_ages& broker::flushed() noexcept {
  return state_->flushed;
}

stream::path_facts broker::facts(std::size_t place) const noexcept {
  return sessions_[place]->facts();
}

std::size_t broker::open_sessions() const noexcept {
  return state_->open;
}

const counters& broker::counts() const noexcept {
  return state_->counts;
}

std::size_t broker::sessions() const noexcept {
  return state_->connected;
}

std::size_t broker::subscriptions() const noexcept {
  std::size_t own = control_ == nullptr ? 0 : control_->subscribed().size();
  for (const auto& each : internals_) own += each->subscribed().size();
  return state_->interest.table().size() - own;
}

}  // namespace wirebird::broker
