#include "dataplane/broker/leaf/leaf_session.hh"

#include "dataplane/broker/copies/queue_kind.hh"
#include "dataplane/broker/leaf/leaf_topology.hh"
#include "dataplane/broker/leaf/leaves.hh"
#include "dataplane/broker/login/quoted.hh"
#include "dataplane/broker/replies/reply_permits.hh"
#include "dataplane/broker/subjects/account.hh"
#include "dataplane/broker/types/topology_names.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

namespace {

constexpr std::size_t leaf_name_bytes_max = 256;

/// The origin becomes an argument of lines on routes, and no peer may end it.
std::string origin_named(std::string_view name) {
  std::string origin(name.substr(0, leaf_name_bytes_max));
  std::ranges::replace_if(
      origin, [](char byte) { return static_cast<unsigned char>(byte) <= ' '; }, '_');
  return origin;
}

/// returns: the name to which permissions apply. An entry group gets only what the plain interest
/// in its subject brings anyway.
std::string_view permitted_name_of(std::string_view queue) noexcept {
  return entry_name::is_one(queue) ? std::string_view() : parent_queue(queue);
}

}  // namespace

leaf_session::leaf_session(leaves& all, const collaborators& shared, links& shared_links,
                           stream::connection& connection, link_class of, instant now)
    : link_session(shared_links, shared, connection, of, shared.ids.next_client_id(), now),
      leaves_(all),
      server_(shared),
      start_(now),
      loops_(shared.interest, flow_.heap, flow_.timers, *this) {
  speak_as_leaf();
  terms_.is_websocket = connection.websocket() != nullptr;
  output_form_.filter = this;
}

leaf_session::~leaf_session() = default;

client_identity leaf_session::identity() const noexcept {
  return {id(), remote(), peer_name_, {}, {}, terms_.link, terms_.is_websocket};
}

session_summary leaf_session::describe() const noexcept {
  session_summary self = link_session::describe();
  self.start = start_;
  self.name = peer_name_;
  self.compression = compression_.mode();
  self.is_websocket = terms_.is_websocket;
  if (has_connection()) self.tls = connection_->tls();
  if (const account_state* const account = only_account()) {
    self.account = account->name;
    self.account_id = account->id;
    self.was_announced = true;
  }
  return self;
}

bool leaf_session::list_next(std::size_t& cursor, subscription_sink& sink) const {
  const link_peer* const peer = interest_of_peer().own();
  if (!is_open() || peer == nullptr) return false;
  cursor = std::min(cursor, peer->entries.size());
  if (cursor == 0) return false;
  const subscription& entry = *peer->entries[--cursor];
  const account_state& account = *only_account();
  const std::string_view subject = plain_subject(entry.subject->text());
  const std::string_view queue = entry.group->text();
  std::string sid = std::string(account.name).append(" ").append(subject);
  if (!queue.empty()) sid.append(" ").append(queue);
  sink.on_subscription({id(), subject, queue, sid, 0, 0, account.name, account.id});
  return true;
}

std::string_view leaf_session::own_cluster() const noexcept {
  return rules().cluster.empty() ? server_.identity->cluster : rules().cluster;
}

void leaf_session::set_peer_name(std::string_view name) {
  peer_name_ = name.substr(0, leaf_name_bytes_max);
}

/// As in nats-server: two servers share one JetStream only through their system accounts, and only
/// if they have the same domain. The storage engine is never shared in that way.
void leaf_session::set_border(const account_state& account, std::string_view peer_domain) {
  const leaf_rules& own = rules();
  const bool is_system = &account == &flow_.tenants.system();
  const bool is_one_domain = own.extends(peer_domain) && flow_.tenants.has_system();
  if (is_system) {
    const bool extends = is_one_domain && own.accounts_without_domain.empty();
    return permissions_.set_border(extends ? jetstream_border::none : jetstream_border::cluster);
  }
  if (std::ranges::count(own.accounts_without_domain, account.name) > 0)
    return permissions_.set_border(jetstream_border::none);
  // A request for this domain must not also reach another server that has its name by mistake.
  if (own.has_jetstream && !own.domain.empty()) {
    const std::string api = "$JS." + own.domain + ".API.>";
    permissions_.deny_outgoing({&api, 1});
  }
}

void leaf_session::report_extension(const account_state& account, const peer_description& peer) {
  const leaf_rules& own = rules();
  if (!own.has_jetstream || own.domain != peer.domain || !own.accounts_without_domain.empty() ||
      &account != &flow_.tenants.system())
    return;
  constexpr std::string_view text =
      "JetStream cannot be extended over a leaf connection: if both sides use it, give each its "
      "own jetstream { domain }";
  // The CONNECT of nats-server does not say whether the server has JetStream.
  if (peer.has_jetstream || !peer.domain.empty())
    flow_.events.on_client_error(identity(), text);
  else
    flow_.events.on_link_news(identity(), text);
}

void leaf_session::join(account_state& account, const peer_description& peer, instant now) {
  terms_.headers = peer.has_headers && flow_.rules.headers;
  terms_.traces = peer.traces;
  set_border(account, peer.domain);
  report_extension(account, peer);
  input_.set_limits(protocol::route_limits);
  // A nats-server that has dialled enforces a limit that it does not announce.
  if (terms_.link == link_class::leaf && !terms_.is_wirebird)
    output_form_.max_payload = flow_.limits.max_payload;
  std::string origin = origin_named(peer.cluster.empty() ? peer.name : peer.cluster);
  if (origin.empty() || origin == no_origin || is_marker(origin))
    origin = "leaf" + std::to_string(id());
  static_cast<void>(register_link(
      {.origin = origin,
       .account = &account,
       .is_isolated = peer.is_isolated,
       .takes_text = terms_.replies == nullptr && permissions_.lets_all_ordinary_out(),
       .takes_standby = peer.takes_standby}));
  if (peer.offers.is_own || peer.offers.is_peers) {
    edge_ = std::make_unique<edge_flow>(
        *this, peer.offers, std::make_unique<leaf_mask>(server_.secret, id(), traffic_));
    pacing_ = edge_.get();
    input_.parser().expect_flow();
  }
  // A spoke learns the rules only if it has dialled. It learns neither of `allow_responses` nor of
  // a limit of subscriptions, which also bounds the number of its markers.
  const bool are_rules_known = permissions_.is_dialled() == (terms_.link == link_class::hub) &&
                               terms_.replies == nullptr && interest_lines_max() == SIZE_MAX;
  // The importer's connection is then isolated too, and hides the same subscriptions.
  const bool isolates_all =
      rules().isolates && terms_.link == link_class::leaf && !permissions_.is_dialled();
  if (output_form_.knows_topology)
    topology_ = std::make_unique<leaf_topology>(
        leaf_topology::collaborators{*this, with_.interest.table(), with_.linked.census(),
                                     with_.routes, all_links().announcements().watchers(),
                                     permissions_},
        server_.identity->server_id,
        server_.names.is_clustered() ? std::string_view(server_.names.cluster) : "",
        (!peer.is_isolated || isolates_all) && (permissions_.is_open() || are_rules_known));
  ++account.leaf_nodes;
  ++leaves_.joined;
  loops_.start(server_.identity->server_id, account, now);
  write("LS+ " + loops_.own_subject() + "\r\n");
  keepalive_.measure_soon(first_route_ping_max, with_.choices, now);
  flow_.events.on_account_client(describe(), nullptr, now);
}

bool leaf_session::take_topology_info(std::string_view json) {
  return topology_ != nullptr && is_open() && topology_->take_info(json);
}

void leaf_session::follow_routes() {
  if (topology_ != nullptr) topology_->follow_routes();
}

void leaf_session::on_listening() {
  if (topology_ != nullptr) topology_->on_listening();
}

void leaf_session::on_interest_sent(instant now) {
  if (topology_ != nullptr) topology_->on_interest_sent(now);
}

void leaf_session::on_interest_repeated() {
  if (topology_ != nullptr) topology_->on_interest_repeated();
}

void leaf_session::on_interest_lacking() {
  if (topology_ != nullptr) topology_->on_interest_lacking();
}

void leaf_session::on_leaving(instant now) {
  if (topology_ != nullptr) topology_->on_leaving(now);
}

void leaf_session::on_accounts_changed() {
  if (topology_ != nullptr) topology_->follow_accounts();
}

void leaf_session::on_pong(instant now) {
  link_session::on_pong(now);
  if (topology_ != nullptr) topology_->on_pong();
}

void leaf_session::refuse(const std::string& text, instant now, std::string_view reason) {
  if (!is_open()) return;
  flow_.events.on_client_error(identity(), text);
  close_for(text, reason.empty() ? text : reason, now);
}

void leaf_session::on_peer_error(std::string_view text, instant now) {
  const std::string reason = "Leafnode Error " + quoted(text.substr(0, leaf_name_bytes_max / 2));
  if (is_registered()) flow_.events.on_client_error(identity(), reason);
  close_for({}, reason, now);
}

void leaf_session::on_protocol_error(protocol::protocol_error error, instant now) {
  using protocol::protocol_error;
  const bool is_too_long = error == protocol_error::control_line_exceeded;
  (is_too_long ? flow_.counts.control_line_too_long : flow_.counts.unknown_operations).add();
  const std::string_view line = protocol::error_line(error);
  constexpr std::size_t front = std::string_view("-ERR '").size();
  flow_.events.on_client_error(identity(), line.empty()
                                               ? "malformed arguments"
                                               : line.substr(front, line.size() - front - 3));
  close_for_error(error, now);
}

void leaf_session::on_closed(std::string_view /*reason*/) {
  loops_.stop();
  if (topology_ != nullptr) topology_->stop();
  if (edge_ != nullptr) edge_->on_closed();
  if (account_state* const account = only_account()) {
    --account->leaf_nodes;
    with_.leaf_subscriptions -= wanted();
    --leaves_.joined;
    const close_reason why = why_closed();
    flow_.events.on_account_client(describe(), &why, closed_at());
  } else {
    flow_.counts.leaf_connections_refused.add();
  }
}

void leaf_session::on_finished() {
  leaves_.destroy(*this);
}

void leaf_session::report_stall(const publisher_stall& stall, instant now) {
  subscriber::report_stall(stall, now);
  server_.advisories.post_stall(describe(), stall, now);
}

void leaf_session::on_loop(instant now) {
  flow_.counts.leaf_loops.add();
  refuse("Loop detected for leafnode account=" + quoted(only_account()->name) +
             ". Delaying attempt to reconnect for 30s",
         now, "Loop detected");
}

void leaf_session::on_loop_subject_released(std::string_view subject, instant now) {
  protocol::route_subscribe_op op;
  op.subject = subject;
  if (is_open() && !is_withdrawn()) on_subscribe(op, now);
}

void leaf_session::on_unsubscribe(const protocol::route_unsubscribe_op& op, instant now) {
  if (op.queue.empty()) loops_.on_unsubscribe(op.subject);
  if (op.queue.empty() && topology_ != nullptr) topology_->on_unsubscribe(op.subject);
  link_session::on_unsubscribe(op, now);
}

/// nats-server sends these subjects whatever the allow lists say, so they close no connection.
bool leaf_session::report_if_mqtt(std::string_view subject) {
  if (!subject.starts_with("$MQTT.")) return false;
  if (!rules().allows_mqtt_subjects && !std::exchange(has_reported_mqtt_, true))
    flow_.events.on_client_error(
        identity(), "Permissions keep back " + quoted(subject.substr(0, leaf_name_bytes_max / 4)) +
                        ": it passes allow lists with leafnodes { allow_mqtt_subjects: true }");
  return true;
}

void leaf_session::on_subscribe(const protocol::route_subscribe_op& op, instant now) {
  if (op.queue.empty() && op.subject.starts_with(loop_detection_prefix)) {
    if (!is_marker(op.subject) && !loops_.on_subscribe(op.subject, now)) return;
    if (topology_ == nullptr ? is_marker(op.subject) : !topology_->on_subscribe(op.subject)) return;
  }
  const leaf_permissions::decision permission =
      permissions_.takes_interest(op.subject, permitted_name_of(op.queue));
  if (permission != leaf_permissions::decision::passes && report_if_mqtt(op.subject)) return;
  switch (permission) {
    case leaf_permissions::decision::passes: return link_session::on_subscribe(op, now);
    case leaf_permissions::decision::dropped: return;
    case leaf_permissions::decision::violation:
      flow_.counts.subscriptions_refused.add();
      return refuse("Permissions Violation for Subscription to " + quoted(op.subject), now,
                    "Permissions Violation");
  }
}

void leaf_session::publish(publication& message, std::string_view queues, instant now) {
  const std::string_view subject = message.item.subject;
  const leaf_permissions::decision permission = permissions_.lets_in(subject);
  const bool is_violation = permission == leaf_permissions::decision::violation;
  reply_permits* const replies = terms_.replies;
  // A permitted reply may be published a limited number of times.
  if (is_violation && replies != nullptr) message.item.count = 1;
  if (permission == leaf_permissions::decision::passes ||
      (is_violation && replies != nullptr && replies->use(subject, now)))
    return link_session::publish(message, queues, now);
  flow_.counts.publishes_refused.add(message.item.count);
  // The peer cannot know which replies are still permitted.
  if (is_violation && !report_if_mqtt(subject) && replies == nullptr)
    refuse("Permissions Violation for Publish to " + quoted(subject), now, "Permissions Violation");
}

bool leaf_session::lets_out(std::string_view subject, std::string_view queue) const {
  if (entry_name::is_one(queue) && topology_ != nullptr && topology_->is_own_entry(queue))
    return false;
  queue = permitted_name_of(queue);
  return permissions_.lets_out(subject, queue) &&
         (!permissions_.needs_literal_interest(subject, queue) ||
          interest_of_peer().has(*only_account(), subject, queue));
}

bool leaf_session::permits(std::string_view subject, link_direction way) const {
  return permissions_.permits_content(subject, way == link_direction::out);
}

link_facts::site_names leaf_session::sites() const noexcept {
  const server_names& names = server_.names;
  const link_peer* const peer = interest_of_peer().own();
  return {.own = names.is_clustered() ? names.cluster : names.server,
          .peer_server = peer_name_,
          .peer_cluster = peer != nullptr ? peer->origin_name : peer_name_};
}

bool leaf_session::may_trace_to(std::string_view destination) const {
  return permissions_.lets_in(destination) == leaf_permissions::decision::passes &&
         !destination.starts_with("_GR_.") && !destination.starts_with("$GR.") &&
         !destination.starts_with("$NRG.") && !destination.starts_with("$JS.ACK.");
}

void leaf_session::append_interest_line(std::string& lines, std::string_view /*account*/,
                                        const announcement& announced) const {
  if (permissions_.may_announce(announced.subject, permitted_name_of(announced.queue)))
    append_route_interest(lines, {}, announced);
}

}  // namespace wirebird::broker
