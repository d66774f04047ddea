#include "dataplane/broker/leaf/dialled_leaf.hh"

#include "dataplane/broker/leaf/leaves.hh"
#include "dataplane/broker/login/quoted.hh"
#include "protocol/route/wirebird_peer.hh"

#include <array>
#include <utility>

namespace wirebird::broker {

namespace {

bool is_nats_server(const protocol::leaf_info& hub) {
  return hub.go.starts_with("go");
}

/// What a hub permits beyond the allow lists in its INFO. Wirebird lists all that it permits, and
/// an older nats-server may close the connection for any other subject.
mqtt_subjects unlisted_mqtt_subjects(const protocol::leaf_info& hub, const leaf_rules& own) {
  if (own.allows_mqtt_subjects) return mqtt_subjects::all;
  const auto version = protocol::read_version(hub.version);
  const bool exempts = is_nats_server(hub) && version && *version >= std::array{2U, 14U, 0U};
  return exempts ? mqtt_subjects::deliveries : mqtt_subjects::none;
}

}  // namespace

std::string_view read_first_info(std::string_view json, protocol::leaf_info& info) {
  if (!protocol::read_info(json, info)) return "malformed INFO";
  // With `no_advertise`, newer releases of nats-server name no URL.
  if (info.client_id == 0 || (info.leafnode_urls.empty() && !info.info_on_connect))
    return "attempted to connect to wrong port";
  return {};
}

dialled_leaf::dialled_leaf(leaves& all, const collaborators& shared, links& shared_links,
                           stream::connection& connection, std::uint64_t dial, std::string key,
                           leaf_remote configured, std::string secrets, instant now)
    : leaf_session(all, shared, shared_links, connection,
                   configured.is_hub ? link_class::leaf : link_class::hub, now),
      dial_(dial),
      key_(std::move(key)),
      remote_rules_(std::move(configured)),
      login_(std::move(secrets)) {
  compression_.configure(remote_rules_.compression, connection);
  flow_.timers.arm(*this, now + remote_rules_.first_info_timeout);
}

void dialled_leaf::on_timer(instant now) {
  if (first_ == nullptr) return close_for({}, no_first_info, now);
  server_.ids.leaf_logins().on_attempt(key_, now - login_sent_);
  close_for({}, "the login was not confirmed in time", now);
}

/// Before the handshake is over: INFO, PING, PONG, +OK and -ERR.
bool dialled_leaf::may_begin(char first, instant now) {
  if (is_registered() || std::string_view("IiPp+-").find(first) != std::string_view::npos)
    return true;
  close_for({}, "Protocol Violation: interest or a message before the handshake", now);
  return false;
}

void dialled_leaf::on_connect(std::string_view /*json*/, instant now) {
  refuse("Protocol Violation: CONNECT from the server that was dialled", now);
}

void dialled_leaf::on_info(std::string_view json, instant now) {
  last_input_ = now;
  if (!is_registered() && first_ == nullptr) return on_first_info(json, now);
  if (take_topology_info(json)) return;
  protocol::leaf_info info;
  if (!protocol::read_info(json, info)) return refuse("Protocol Violation: malformed INFO", now);
  if (is_registered()) return report_urls(info, now);
  if (!info.connect_info) return;
  server_.ids.leaf_logins().on_attempt(key_, now - login_sent_);
  terms_.is_wirebird = protocol::is_wirebird_greeting(json);
  output_form_.knows_topology = protocol::knows_topology(json);
  finish_handshake(info, now);
}

stream::handler& dialled_leaf::begin_with(std::string_view first_info, instant now) {
  on_info(first_info, now);
  return compression_.lowest_handler(*this);
}

void dialled_leaf::on_first_info(std::string_view json, instant now) {
  auto info = std::make_unique<protocol::leaf_info>();
  if (const std::string_view fault = read_first_info(json, *info); !fault.empty())
    return close_for({}, fault, now);
  set_peer_name(info->server_name.empty() ? info->server_id : info->server_name);
  const protocol::server_info& self = *server_.identity;
  if (compression_.is_undecided()) {
    protocol::leaf_info own;
    own.server_id = self.server_id;
    own.compression = compression_.offer();
    flow_.timers.arm(*this, now + remote_rules_.first_info_timeout);
    if (negotiate_compression(info->compression, "INFO " + protocol::to_json(own) + "\r\n", now))
      return;
  }
  protocol::leaf_connect said;
  if (!protocol::read_connect(std::exchange(login_, {}), said) || !rules().sign(said, info->nonce))
    return close_for({}, "its credentials are unreadable or invalid", now);
  cluster_ = own_cluster();
  said.version = self.version;
  said.server_id = self.server_id;
  said.domain = rules().domain;
  said.name = self.server_name;
  said.is_hub = remote_rules_.is_hub;
  said.cluster = cluster_.empty() ? self.server_name : cluster_;
  std::ranges::replace(said.cluster, ' ', '_');
  said.headers = flow_.rules.headers;
  said.jetstream = rules().has_jetstream;
  said.deny_pub = remote_rules_.denied_imports;
  said.isolate = remote_rules_.asks_for_isolation;
  said.compress_mode = compression_name(compression_.mode());
  said.remote_account = remote_rules_.account;
  said.protocol = protocol::tracing_route_proto;
  said.back_pressure = offers_back_pressure_ = flow_.rules.leaf_back_pressure.value_or(true);
  write("CONNECT " + protocol::with_wirebird_keys(protocol::to_json(said)) + "\r\n");
  first_ = std::move(info);
  if (!first_->info_on_connect) return finish_handshake({}, now);
  login_sent_ = now;
  const duration limit = server_.ids.leaf_logins().limit_for(key_);
  flow_.timers.arm(*this, now + remote_rules_.first_info_timeout + limit);
}

void dialled_leaf::finish_handshake(const protocol::leaf_info& confirmation, instant now) {
  disarm();
  account_state* const account = flow_.tenants.find(remote_rules_.account);
  if (account == nullptr || account->defined == nullptr)
    return close_for({}, "no local account " + quoted(remote_rules_.account), now);
  is_reported_ = leaves_.sink->on_route_opened(name());
  if (!is_reported_) return close_for({}, "Too Many Events", now);
  const std::unique_ptr<protocol::leaf_info> first = std::move(first_);
  server_.ids.note_hub_max_payload(first->max_payload);
  if (first->max_payload > 0 && first->max_payload < UINT32_MAX)
    output_form_.max_payload = static_cast<std::uint32_t>(first->max_payload);
  permissions_.learn(confirmation.import_rules, confirmation.export_rules,
                     unlisted_mqtt_subjects(*first, rules()));
  permissions_.deny_incoming(remote_rules_.denied_imports);
  permissions_.deny_outgoing(remote_rules_.denied_exports);
  output_form_.remote_account = confirmation.remote_account.substr(0, control_line_bytes_max);
  output_form_.replaces_requester = !output_form_.remote_account.empty();
  is_in_domain_ = output_form_.replaces_requester && rules().extends(first->domain);
  if (is_in_domain_) {
    leaves_.accounts_in_domain().add(remote_rules_.account, output_form_.remote_account);
    if (account == &flow_.tenants.system()) output_form_.requesters = &leaves_.accounts_in_domain();
  }
  join(*account,
       {.name = peer_name_,
        .cluster = first->cluster,
        .domain = first->domain,
        .has_jetstream = first->jetstream,
        .takes_standby = !is_nats_server(*first),
        .has_headers = first->headers,
        .traces = first->proto >= protocol::tracing_route_proto,
        .is_isolated = remote_rules_.is_isolated,
        .offers = {offers_back_pressure_, confirmation.back_pressure}},
       now);
  report_urls(confirmation.connect_info ? confirmation : *first, now);
}

void dialled_leaf::report_urls(const protocol::leaf_info& info, instant now) {
  protocol::leaf_info urls;
  urls.leafnode_urls = remote_rules_.is_websocket ? info.ws_connect_urls : info.leafnode_urls;
  if (!urls.leafnode_urls.empty() && !leaves_.sink->on_route_info(name(), protocol::to_json(urls)))
    close_for({}, "Too Many Events", now);
}

void dialled_leaf::on_closed(std::string_view reason) {
  disarm();
  if (is_in_domain_)
    leaves_.accounts_in_domain().remove(remote_rules_.account, output_form_.remote_account);
  reason = reason.substr(0, leaf_reason_bytes_max);
  if (is_reported_)
    leaves_.sink->on_route_closed(name(), reason);
  else
    leaves_.sink->on_dial_failed(dial_, reason);
  leaf_session::on_closed(reason);
}

void dialled_leaf::review(const auth::user_mapping* /*successors*/, instant now) {
  const auto configured = rules().remotes.find(key_);
  if (configured == rules().remotes.end()) return close_for({}, "Remote Removed", now);
  remote_rules_.compression = configured->second.compression;
  follow_compression(remote_rules_.compression, now);
  if (configured->second != remote_rules_) return close_for({}, "Remote Changed", now);
  if (is_registered() && only_account()->defined == nullptr)
    return close_for({}, "Account Removed", now);
  // The hub keeps messages from returning to this cluster by its name.
  if ((is_registered() || first_ != nullptr) && cluster_ != own_cluster())
    close_for({}, "Cluster Name Changed", now);
}

}  // namespace wirebird::broker
