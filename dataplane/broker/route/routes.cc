#include "dataplane/broker/route/routes.hh"

#include "dataplane/broker/broker_state.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/route/interest_lines.hh"
#include "dataplane/broker/route/route_session.hh"
#include "dataplane/broker/subjects/account.hh"
#include "protocol/json_writer.hh"
#include "protocol/route/info.hh"

#include <algorithm>
#include <array>
#include <bit>
#include <chrono>
#include <cstddef>
#include <utility>

namespace wirebird::broker {

namespace {

protocol::limits limits_for(const arena& memory) noexcept {
  protocol::limits limits = protocol::route_limits;
  const std::size_t message_bytes_max = memory.limit_bytes() / messages_per_arena_min;
  if (limits.max_payload > message_bytes_max)
    limits.max_payload = static_cast<std::uint32_t>(message_bytes_max);
  return limits;
}

/// JetStream places a new stream in the cluster that the header names.
std::string service_headers(std::string_view info_json, std::string_view account) {
  protocol::route_info self;
  if (!protocol::read_info(info_json, self)) self = {};
  protocol::json_object_writer client;
  client.add("acc", account);
  client.add_if_set("server", self.server_name);
  client.add_if_set("cluster", self.cluster);
  return "Nats-Request-Info: " + std::move(client).finish() + "\r\n";
}

}  // namespace

routes::routes(broker_state& shared) noexcept
    : state_(shared), limits_(limits_for(shared.memory)) {}

routes::~routes() {
  state_.interest.tell_cluster(nullptr);
}

stream::handler* routes::on_accepted(stream::connection& connection, instant now) {
  return add(connection, 0, info_line_, now);
}

void routes::set_info(std::string_view json, instant now) {
  const bool is_first = info_line_.empty();
  info_line_ = "INFO " + std::string(json) + " \r\n";
  state_.service_headers = service_headers(json, state_.rules.accounts.common);
  if (!is_first) return;
  for (const auto& each : sessions_)
    if (each->is_open() && !each->greet(info_line_, now)) each->close_for({}, "Out of Memory", now);
}

void routes::expect(std::uint64_t dial, std::string_view connect_json) {
  dials_.emplace_back(dial, "CONNECT " + std::string(connect_json) + "\r\n");
}

stream::handler* routes::on_dialled(std::uint64_t dial, stream::connection& connection,
                                    instant now) {
  const auto expected = std::ranges::find(dials_, dial, [](const auto& one) { return one.first; });
  if (expected == dials_.end()) return nullptr;
  const std::string lines = expected->second + info_line_;
  dials_.erase(expected);
  stream::handler* const made = add(connection, dial, lines, now);
  if (made == nullptr && sink_ != nullptr) sink_->on_dial_failed(dial, "no room for another route");
  return made;
}

void routes::on_dial_failed(std::uint64_t dial, std::string_view reason, instant) {
  std::erase_if(dials_, [dial](const auto& one) { return one.first == dial; });
  if (sink_ != nullptr) sink_->on_dial_failed(dial, reason);
}

stream::handler* routes::add(stream::connection& connection, std::uint64_t dial,
                             std::string_view lines, instant now) {
  if (sink_ == nullptr || state_.is_shut_down || sessions_.size() >= route_connections_max)
    return nullptr;
  const std::uint64_t id = state_.ids.next_client_id();
  auto made = std::make_unique<route_session>(*this, state_, limits_, connection, id, dial, now);
  if (!lines.empty() && !made->greet(lines, now)) return nullptr;
  if (!sink_->on_route_opened(made->name())) return nullptr;
  state_.by_id.insert(broker_state::hash_of_id(id), *made);
  ++connected_;
  sessions_.push_back(std::move(made));
  return sessions_.back().get();
}

route_session* routes::find(std::uint64_t route) const noexcept {
  publisher* const found = state_.find_publisher(route);
  const bool is_route = found != nullptr && found->kind() == subscriber_kind::route;
  return is_route && found->is_open() ? static_cast<route_session*>(found) : nullptr;
}

void routes::register_route(std::uint64_t route, const route_peer& peer, instant now) {
  route_session* const found = find(route);
  if (found == nullptr || found->is_registered()) return;
  std::uint64_t taken = 0;
  for (const auto& each : sessions_)
    if (const std::optional<unsigned> number = each->number()) taken |= std::uint64_t{1} << *number;
  const auto number = static_cast<unsigned>(std::countr_one(taken));
  if (number >= routes_max) {
    found->close_for({}, "Maximum Connections Exceeded", now);
    return;
  }
  state_.interest.tell_cluster(this);
  found->register_peer(number, peer, now);
}

void routes::send(std::uint64_t route, std::string_view lines, instant) {
  if (route_session* const found = find(route)) found->write(lines);
}

void routes::close(std::uint64_t route, std::string_view error_text, std::string_view reason,
                   instant now) {
  if (route_session* const found = find(route)) found->close_for(error_text, reason, now);
}

void routes::shutdown(instant now) {
  for (const auto& each : sessions_) each->close(close_reason::server_shutdown, now);
}

std::optional<route_summary> routes::summary(std::size_t place) const noexcept {
  if (place >= sessions_.size() || !sessions_[place]->is_open()) return std::nullopt;
  return sessions_[place]->summary();
}

void routes::list(const route_session& peer, std::string_view table_subject, std::string_view queue,
                  subscription_sink& sink) const {
  const account_names& accounts = state_.rules.accounts;
  const std::string_view subject = plain_subject(table_subject);
  std::string sid = is_of_system(table_subject) ? accounts.system : accounts.common;
  sid.append(" ").append(subject);
  if (!queue.empty()) sid.append(" ").append(queue);
  sink.on_subscription({peer.id(), subject, queue, sid});
}

bool routes::list_some(subject_walk& walk, std::uint32_t slots, subscription_sink& sink) const {
  if (sessions_.empty()) return true;
  std::array<const route_session*, routes_max> peers{};
  for (const auto& each : sessions_)
    if (each->is_open() && each->is_registered()) peers[*each->number()] = each.get();
  const auto list_plain = [&](const subject_entry& entry) {
    for (std::uint64_t left = entry.routes; left != 0; left &= left - 1)
      if (const route_session* const peer = peers[std::size_t(std::countr_zero(left))])
        list(*peer, entry.text(), {}, sink);
  };
  const auto list_group = [&](const queue_group& group) {
    for (const subscription* const remote : group.remotes.items())
      if (remote->kind == subscriber_kind::route && peers[remote->number] != nullptr)
        list(*peers[remote->number], group.subject->text(), group.text(), sink);
  };
  return state_.interest.table().visit_some(walk, slots, list_plain, list_group);
}

void routes::run(instant now) {
  if (sessions_.empty()) return;
  const std::uint64_t messages = state_.counts.in_msgs.value() + state_.counts.out_msgs.value();
  const bool is_light = messages - std::exchange(messages_, messages) <
                        interest_changes_per_turn / interest_share_when_light;
  share_ = is_light ? interest_share_when_light : 1;
  changes_ = 0;
  for (const auto& each : sessions_)
    if (each->is_open()) each->run(now);
}

void routes::clean_up() {
  for (std::size_t i = sessions_.size(); i > 0; --i) {
    route_session& one = *sessions_[i - 1];
    if (!one.is_open() && one.clean_up(interest_slots_per_turn / share_)) destroy(i - 1);
  }
}

bool routes::has_work() const noexcept {
  return std::ranges::any_of(sessions_, [](const auto& each) { return each->has_work(); });
}

void routes::destroy(std::size_t place) {
  route_session& gone = *sessions_[place];
  state_.by_id.erase(broker_state::hash_of_id(gone.id()), gone);
  std::swap(sessions_[place], sessions_.back());
  sessions_.pop_back();
  if (sessions_.empty()) state_.interest.tell_cluster(nullptr);
}

bool routes::tell_info(const route_session& from, std::string_view json) noexcept {
  return sink_->on_route_info(from.name(), json);
}

bool routes::tell_connect(const route_session& from, std::string_view json) noexcept {
  return sink_->on_route_connect(from.name(), json);
}

void routes::on_closed(const route_session& closed, std::string_view reason) noexcept {
  sink_->on_route_closed(closed.name(), reason);
}

bool routes::take_stranger(instant now) noexcept {
  if (now < next_stranger_told_) return false;
  next_stranger_told_ = now + std::chrono::minutes(1);
  return true;
}

void routes::on_interest(const interest_change& changed) {
  interest_line_.clear();
  append_interest_line(interest_line_, state_.rules, changed);
  for (const auto& each : sessions_)
    if (each->is_registered()) each->write(interest_line_);
}

}  // namespace wirebird::broker
