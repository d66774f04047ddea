#include "dataplane/broker/leaf/accepted_leaf.hh"

#include "dataplane/broker/client/client_login.hh"
#include "dataplane/broker/leaf/leaves.hh"
#include "dataplane/broker/login/quoted.hh"
#include "dataplane/broker/message/message_builder.hh"
#include "dataplane/broker/tenants/client_info.hh"
#include "dataplane/broker/types/topology_names.hh"
#include "dataplane/stream/websocket_link.hh"
#include "protocol/request_info.hh"
#include "protocol/route/wirebird_peer.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

namespace {

/// Markers and entry groups do not count as subscriptions, and have a limit of the same size. This
/// is the smallest one.
constexpr std::size_t topology_lines_min = 64;

std::string line_of(const protocol::leaf_info& info) {
  std::string json = protocol::to_json(info);
  // Without this member, older releases of nats-server assume that they have dialled a wrong port.
  if (info.leafnode_urls.empty()) json.insert(json.rfind('}'), R"(,"leafnode_urls":[])");
  return "INFO " + json + " \r\n";
}

}  // namespace

accepted_leaf::accepted_leaf(leaves& all, const collaborators& shared, links& shared_links,
                             stream::connection& connection, instant now)
    : leaf_session(all, shared, shared_links, connection, link_class::leaf, now) {
  input_.set_limits(leaf_limits_before_login);
  compression_.configure(rules().compression, connection);
  if (terms_.is_websocket) connection.websocket()->awaits_login = true;
}

accepted_leaf::~accepted_leaf() = default;

protocol::leaf_info accepted_leaf::own_info() const {
  const protocol::server_info& self = *server_.identity;
  const leaf_rules& own = rules();
  const endpoint dialled = connection_->local();
  protocol::leaf_info info;
  info.server_id = self.server_id;
  info.server_name = self.server_name;
  info.version = self.version;
  info.proto = protocol::tracing_route_proto;
  info.go = self.go;
  info.host = own.advertised_host.empty() ? to_string(dialled.address) : own.advertised_host;
  info.port = own.advertised_port == 0 ? dialled.port : own.advertised_port;
  info.headers = flow_.rules.headers;
  info.auth_required = true;  // as nats-server, whose leaf nodes then sign the nonce
  info.tls_required = own.tls_required && !terms_.is_websocket;
  info.tls_verify = own.tls_verify && !terms_.is_websocket;
  info.max_payload = flow_.limits.max_payload;
  info.jetstream = own.has_jetstream;
  info.client_id = id();
  info.cluster = own_cluster();
  // As in its CONNECT. Without a name, nats-server sends messages for queue groups back here.
  if (info.cluster.empty() && !own.remotes.empty()) {
    info.cluster = self.server_name;
    std::ranges::replace(info.cluster, ' ', '_');
  }
  info.domain = own.domain;
  info.compression = compression_.offer();
  info.info_on_connect = true;
  if (own.no_advertise) return info;
  info.leafnode_urls = leaves_.urls();
  // The list is empty until wirebird-control has sent it.
  if (info.leafnode_urls.empty())
    info.leafnode_urls = {
        (info.host.find(':') == std::string::npos ? info.host : "[" + info.host + "]") + ":" +
        std::to_string(info.port)};
  if (terms_.is_websocket) info.ws_connect_urls = self.websocket.connect_urls;
  return info;
}

std::string accepted_leaf::greeting() const {
  protocol::leaf_info info = own_info();
  info.nonce = server_.logins.nonce_of(id());
  return line_of(info);
}

bool accepted_leaf::greet(instant now) {
  if (!output().append_copy(as_bytes(greeting()))) return false;
  expect_login(now);
  on_output(now);
  return true;
}

void accepted_leaf::announce_urls() {
  if (is_open() && is_registered()) write(line_of(own_info()));
}

bool accepted_leaf::may_begin(char first, instant now) {
  if (is_registered() || first == 'C' || first == 'c') return true;
  if (compression_.is_undecided() && (first == 'I' || first == 'i')) return true;
  refuse_login(now);
  return false;
}

void accepted_leaf::on_info(std::string_view json, instant now) {
  if (take_topology_info(json) || !compression_.is_undecided()) return;
  protocol::leaf_info info;
  if (!protocol::read_info(json, info)) return refuse("Protocol Violation: malformed INFO", now);
  if (!negotiate_compression(info.compression, {}, now)) return;
  compression_.set_awaits_login(true);
  write(greeting());
}

std::string accepted_leaf::objection_to(const protocol::leaf_connect& said) const {
  if (!said.lang.empty()) return "attempted to connect to leaf node port";
  if (!said.gateway.empty()) return "attempted to connect to wrong port";
  const std::string& oldest = rules().min_version;
  if (!oldest.empty() && protocol::read_version(said.version) < protocol::read_version(oldest))
    return "connection rejected since minimum version required is " + quoted(oldest);
  if (!said.cluster.empty() && said.cluster == own_cluster())
    return "remote leafnode has same cluster name";
  return {};
}

void accepted_leaf::on_connect(std::string_view json, instant now) {
  last_input_ = now;
  if (is_registered() || said_ != nullptr)
    return refuse("Protocol Violation: a second CONNECT", now);
  if (compression_.is_undecided())
    static_cast<void>(compression_.agree(protocol::compression_mode::off));
  said_ = std::make_unique<protocol::leaf_connect>();
  if (!protocol::read_connect(json, *said_)) {
    flow_.counts.bad_json.add();
    return refuse("Protocol Violation: malformed CONNECT", now);
  }
  set_peer_name(said_->name);
  terms_.is_wirebird = protocol::is_wirebird_greeting(json);
  output_form_.knows_topology = protocol::knows_topology(json);
  if (const std::string objection = objection_to(*said_); !objection.empty())
    return refuse(objection, now);
  if (!rules_of_login().required) {
    account_state* const account = account_for(nullptr);
    return account == nullptr ? refuse_login(now) : admit(*account, now);
  }
  pause(pause_reason::verdict);
  pending_->ask(now);
}

void accepted_leaf::admit(account_state& account, instant now) {
  pending_.reset();
  const std::unique_ptr<protocol::leaf_connect> said = std::move(said_);
  is_counted_ = account.admit_leaf();
  if (!is_counted_) {
    flow_.counts.account_connections_exceeded.add();
    return refuse("maximum account active connections exceeded", now,
                  to_string(close_reason::maximum_account_connections_exceeded));
  }
  if (terms_.is_websocket) connection_->websocket()->awaits_login = false;
  compression_.set_awaits_login(false);
  if (said->is_hub) terms_.link = link_class::hub;
  protocol::leaf_info info = own_info();
  info.connect_info = true;
  info.back_pressure = flow_.rules.leaf_back_pressure.value_or(true);
  info.remote_account = account.name;
  if (const auth::permissions* const may =
          user_ != nullptr && user_->may ? &*user_->may : nullptr) {
    warn_of_token_rules(*user_, true, account, flow_.events);
    const auth::permissions& applied = permissions_.set_user(
        *may, rules().allows_mqtt_subjects ? mqtt_subjects::all : mqtt_subjects::deliveries);
    info.import_rules = as_subject_rules(applied.subscribe);
    info.export_rules = as_subject_rules(applied.publish);
    if (may->responses) {
      info.export_rules.allow.clear();  // or the peer would hold back the replies
      replies_ = std::make_unique<reply_permits>(*flow_.replies, account.record.get(), applied);
      terms_.replies = replies_.get();
    }
  }
  permissions_.deny_outgoing(said->deny_pub);
  write(protocol::with_wirebird_keys(line_of(info)));
  join(account,
       {.name = said->name,
        .cluster = said->cluster,
        .domain = said->domain,
        .has_jetstream = said->jetstream,
        .has_headers = said->headers,
        .traces = said->protocol >= protocol::tracing_route_proto,
        .is_isolated = rules().isolates || said->isolate,
        .offers = {info.back_pressure, said->back_pressure}},
       now);
  flow_.events.on_link_news(identity(),
                            "Leafnode connection created for account " + quoted(account.name));
  if (said->name.empty()) return;
  // A hash, so that a peer cannot make it large. All workers get the same one.
  const std::string names = said->name + '\0' + said->cluster + '\0' + said->remote_account;
  duplicate_key_ = std::to_string(account.id) + " " + std::to_string(siphash({}, as_bytes(names)));
  leaves_.on_accepted_joined(*this, now);
  identify_peer(duplicate_key_, now);
  if (!is_open() || with_.peers.alone()) return;
  // An earlier connection on another worker must learn of this one before this one publishes.
  note_change(with_.peers.barriers().next_change());
  if (!barrier_.passes(barrier_wait::pong, *flow().progress)) pause(pause_reason::barrier);
}

void accepted_leaf::close_as_duplicate(instant now) {
  close_as_replaced("Duplicate Remote LeafNode Connection", "Duplicate Remote LeafNode Connection",
                    now);
}

void accepted_leaf::close_if_surplus(instant now) {
  if (!is_open() || !is_counted_ || !only_account()->take_leaf_surplus()) return;
  is_counted_ = false;
  flow_.counts.account_connections_exceeded.add();
  refuse("maximum account active connections exceeded", now,
         to_string(close_reason::maximum_account_connections_exceeded));
}

void accepted_leaf::on_closed(std::string_view reason) {
  pending_.reset();
  slot_.reset();
  if (token_ != nullptr) token_->cancel();
  if (std::exchange(is_counted_, false)) only_account()->release_leaf();
  if (is_registered())
    flow_.events.on_link_news(identity(), "Leafnode connection closed: " + std::string(reason));
  leaves_.on_accepted_closed(*this);
  leaf_session::on_closed(reason);
}

session_summary accepted_leaf::describe() const noexcept {
  session_summary self = leaf_session::describe();
  if (user_ != nullptr) self.user = user_->name;
  if (user_ != nullptr) self.token = user_->token.get();
  if (user_ != nullptr) self.user_max_connections = user_->max_connections;
  if (proxy_ != nullptr) self.proxy_key = proxy_->text;
  return self;
}

std::size_t accepted_leaf::subscriptions_max() const {
  const accounts::account* const defined = only_account()->defined.get();
  std::size_t limit = token_ == nullptr ? SIZE_MAX : token_->subscriptions_max();
  if (defined != nullptr && defined->limits.subscriptions)
    limit = std::min<std::size_t>(limit, *defined->limits.subscriptions);
  return limit;
}

std::size_t accepted_leaf::interest_lines_max() const {
  const std::size_t limit = subscriptions_max();
  return limit + std::min(topology_lines(), SIZE_MAX - limit);
}

void accepted_leaf::on_subscribe(const protocol::route_subscribe_op& op, instant now) {
  const bool fits = is_topology_line(op.subject, op.queue)
                        ? topology_lines() < std::max(subscriptions_max(), topology_lines_min)
                        : wanted() < interest_lines_max();
  if (fits || has_interest(*only_account(), op.subject, op.queue))
    return leaf_session::on_subscribe(op, now);
  // An error would make the peer close the connection.
  flow_.counts.subscriptions_exceeded.add();
  flow_.events.on_refusal(identity(), "maximum subscriptions exceeded");
  on_interest_ignored(*only_account(), op);
}

void accepted_leaf::publish(publication& message, std::string_view queues, instant now) {
  // Servers add headers on the way, so only the payload counts. The connection carries the
  // messages of many clients and stays open.
  if (message.item.total_size - message.item.header_size > max_payload()) {
    message.item.count = 1;
    flow_.counts.publishes_refused.add();
    return flow_.events.on_refusal(identity(), "Maximum Payload Violation");
  }
  if (!message.item.has_headers()) return leaf_session::publish(message, queues, now);
  std::string pieces;
  const std::string_view block = headers_of(message, pieces);
  if (!protocol::mentions_request_info(block)) return leaf_session::publish(message, queues, now);
  // Services trust this header, so it describes what this server knows: the leaf node.
  std::string requester;
  append_json(requester, {describe(), server_.names, flow_.rules.wall_clock_offset});
  std::string headers;
  protocol::append_request_headers(headers, block, requester);
  message_builder builder(flow_.messages);
  message.item.count = 1;
  std::optional<publication> copy = builder.with_headers(message, headers);
  if (!copy) return flow_.counts.deliveries_no_memory.add();
  leaf_session::publish(*copy, queues, now);
}

}  // namespace wirebird::broker
