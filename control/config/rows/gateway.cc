#include "control/config/rows/gateway.hh"

#include "control/config/rows/address.hh"
#include "control/config/rows/allow_networks.hh"
#include "control/config/rows/authorization.hh"
#include "control/config/rows/back_pressure.hh"
#include "control/config/rows/link_fields.hh"
#include "control/config/rows/meanings.hh"
#include "control/config/rows/tls.hh"
#include "control/config/rows/types.hh"
#include "protocol/route/gateway.hh"

#include <algorithm>
#include <utility>

namespace wirebird::config {

namespace {

void read_gateway_name(reading& to, const entry& one, std::string& name) {
  read_text(to, one, name);
  if (!name.empty() && !protocol::is_gateway_name(name))
    to.error(one.content.where, "gateway name cannot contain spaces or exceed " +
                                    std::to_string(protocol::gateway_name_bytes_max) + " bytes");
}

void read_gateway_login(reading& to, const entry& one) {
  const map* const fields = to.fields(one.content);
  if (fields == nullptr) return;
  const position& where = one.content.where;
  const login_block found = read_login_block(to, *fields);
  if (found.users) return to.error(where, "Gateway authorization does not allow multiple users");
  if (found.token) return to.error(where, "Gateway authorization does not support tokens");
  gateway_options& into = to.into.gateways;
  into.user = found.name.value_or("");
  into.password = auth::secret(found.password.value_or(""));
  into.auth_timeout = found.timeout;
  if (into.user.empty() && !into.password.empty())
    to.error(where, "Gateway authorization has a password but no user");
}

std::optional<value> gateway_login(const options& of) {
  const gateway_options& from = of.gateways;
  return login_value("GATEWAY_", from.login_time(), from.user,
                     from.user.empty() ? auth::secret() : from.password);
}

void check_gateway_login_change(reload_plan& plan, const options& now, const options& next) {
  const gateway_options& before = now.gateways;
  const gateway_options& after = next.gateways;
  if (!before.user.empty() && after.user.empty())
    plan.refuse(
        "gateways would need no login any more, because their authorization is missing: is an "
        "included file empty? To admit every gateway, restart the server");
  if (before.user != after.user || before.password.reveal() != after.password.reveal() ||
      before.login_time() != after.login_time())
    plan.add_change("Reloaded: gateway");
}

void check_gateway_tls_change(reload_plan& plan, const options& now, const options& next) {
  judge_tls_block(plan, "gateway tls", now.gateways.tls, next.gateways.tls);
}

void read_gateway_urls(reading& to, const entry& one, std::vector<route_url>& into) {
  std::size_t number = 0;
  for (const value& each : elements_of(one.content)) {
    const auto text = to.text(each);
    const std::string name = url_name("gateway", ++number);
    auto url = text ? read_link_url(to, each.where, *text, name) : std::nullopt;
    if (!url) continue;
    if (url->port == 0) to.note(name + " is not dialled: it has no port");
    into.push_back(std::move(*url));
  }
}

value gateway_url_value(const route_url& of) {
  return link_url_value(of, "GATEWAY_URL_");
}

constexpr auto remote_gateway_rows = rows_for<remote_gateway>({
    {"name", read_by<read_gateway_name, &remote_gateway::name>("text"),
     "Name of the other cluster"},
    {"urls url", custom<read_gateway_urls, gateway_url_value, &remote_gateway::urls>("URL or list"),
     "Gateway listeners of its servers, as nats://[user:password@]host:port"},
    {"tls", as_tls<tls_use::remote_gateway, &remote_gateway::tls>,
     "TLS for connections to it (default: that of the block gateway)", tls_fields},
});
constexpr block_of<remote_gateway> remote_gateway_fields("Remote Gateway", remote_gateway_rows);

void read_remote_gateways(reading& to, const entry& one) {
  const auto* const list = to.expect<array>(one.content, "Expected gateways field to be an array");
  if (list == nullptr) return;
  std::vector<remote_gateway>& remotes = to.into.gateways.remotes;
  remotes.clear();
  for (const value& each : *list) {
    const map* const fields = to.fields(each);
    if (fields == nullptr) continue;
    remote_gateway gateway;
    remote_gateway_fields.read(to, *fields, gateway);
    if (gateway.name.empty())
      to.error(each.where,
               "gateway in the list " + std::to_string(remotes.size()) + " has no name");
    else if (gateway.urls.empty())
      to.error(each.where, "gateway " + quoted(gateway.name) + " has no URL");
    else if (std::ranges::count(remotes, gateway.name, &remote_gateway::name) > 0)
      to.error(each.where, "gateway " + quoted(gateway.name) + " is in the list twice");
    remotes.push_back(std::move(gateway));
  }
  if (remotes.size() > protocol::gateways_max)
    to.error(one.content.where,
             "more than " + std::to_string(protocol::gateways_max) + " gateways are listed");
}

value remote_gateways(const options& of) {
  return with_numbered_secrets(*print_with<&remote_gateway_fields>(of.gateways.remotes));
}

void check_remote_gateways_change(reload_plan& plan, const options& now, const options& next) {
  const auto is_same = [](const remote_gateway& one, const remote_gateway& other) {
    return one.name == other.name && std::ranges::equal(one.urls, other.urls, is_same_url);
  };
  const std::vector<remote_gateway>& before = now.gateways.remotes;
  if (!std::ranges::equal(before, next.gateways.remotes, is_same))
    plan.add_change("Reloaded: gateway");
  for (const remote_gateway& each : next.gateways.remotes) {
    const auto last = std::ranges::find(before, each.name, &remote_gateway::name);
    if (last != before.end() && (each.tls || !next.gateways.tls))
      judge_tls_block(plan, "tls of gateway " + quoted(each.name), last->tls, each.tls);
  }
}

constexpr auto gateway_rows = rows_for<options, &options::gateways>({
    {"name", read_by<read_gateway_name, &gateway_options::name>("text"), "Name of this cluster",
     refused_as("gateway name")},
    {"host net", as_text<&gateway_options::host>, "Address for gateways",
     refused_as("gateway host"),
     compared_as<canonical_host, &options::gateways, &listener_options::host>},
    {"port", as_port, "Port for gateways", refused_as("gateway port")},
    {"listen", as_listen<&options::gateways>, "Host and port in one"},
    {"allow_networks", as_allow_networks, "Networks from which gateways may connect (default: all)",
     for_new_connections, omit_default, with_flag("gateway_allow_networks", "networks")},
    {"advertise", as_text<&gateway_options::advertise>, "host[:port] that other clusters dial"},
    {"authorization", custom<read_gateway_login, gateway_login>("block: user, password, timeout"),
     "The user that other clusters need; also sent where a URL has none",
     judged_by(check_gateway_login_change, "changes"), authorization_fields},
    {"tls", as_tls<tls_use::cluster, &listener_options::tls>,
     "TLS on gateways, with certificates on both sides",
     judged_by(check_gateway_tls_change, "changes"), tls_fields},
    {"gateways", custom<read_remote_gateways, remote_gateways>("list of blocks"),
     "Other clusters to connect to", judged_by(check_remote_gateways_change, "changes"),
     remote_gateway_fields},
    {"reject_unknown_cluster reject_unknown", as_boolean<&gateway_options::rejects_unknown>,
     "Connect only with the clusters in that list"},
    {"connect_retries", named("number", as_bound<&gateway_options::connect_retries>),
     "Further attempts for a cluster that is known only by gossip"},
    {"connect_backoff", as_backoff<&gateway_options::backoff_max>,
     "Pauses between attempts to connect double up to this (0: always 1s)"},
    {"back_pressure", as_back_pressure<&options::limits, &client_limits::gateway_back_pressure>,
     "Publishers wait for slow subscribers at Wirebird peers; applies to new connections",
     omit_default, unless_variable},
    {"write_deadline", as_seconds_or_duration<&gateway_options::write_deadline>,
     "Time for a gateway to take its output (0: as for clients; 60s if that is 10s)", lenient},
    {"write_timeout", as_write_timeout<&gateway_options::write_timeout>, write_timeout_help},
});

result<> check_supercluster(const options& run) {
  const gateway_options& asked = run.gateways;
  if (asked.name.empty()) return std::unexpected("gateway has no name");
  if (!asked.port)
    return std::unexpected("gateway " + quoted(asked.name) +
                           " has no port specified (select -1 for random port)");
  if (!run.cluster.name.empty() && run.cluster.name != asked.name)
    return std::unexpected("cluster name conflicts between cluster and gateway definitions");
  return check_advertise(asked.advertise, "gateway", "Gateway");
}

void settle_gateway_tls(options& run) {
  gateway_options& asked = run.gateways;
  bool is_insecure = asked.tls && !asked.tls->rules.verifies_servers;
  for (const remote_gateway& each : asked.remotes)
    is_insecure = is_insecure || (each.tls && !each.tls->rules.verifies_servers);
  if (is_insecure)  // nats-server's words
    run.notes.emplace_back(
        "TLS certificate chain and hostname of solicited gateways will not be verified. DO NOT "
        "USE IN PRODUCTION!");
  if (!asked.tls) return;
  tls::settings& rules = asked.tls->rules;
  rules.checks_peer_name = asked.tls->maps_users || asked.tls->checks_known_urls;
  if (asked.tls->maps_users) rules.peer_user = asked.user;
  if (!asked.tls->checks_known_urls) return;
  for (const remote_gateway& each : asked.remotes)
    for (const route_url& one : each.urls) rules.peer_hosts.push_back(one.host);
}

}  // namespace

constexpr option_table gateway_table{"Gateway Options",
                                     "gateway",
                                     gateway_rows,
                                     applied_as("Reloaded: gateway"),
                                     "",
                                     [](const options& of) { return of.gateways.is_on(); }};

bool drop_faulty_gateways(options& run, const std::string& error) {
  if (!run.ignore_unsupported) return false;
  run.notes.push_back("starting without gateways because of ignore_unsupported: " + error);
  run.gateways = {};
  return true;
}

result<> settle_gateways(reading& to) {
  options& run = to.into;
  gateway_options& asked = run.gateways;
  if (asked.host.empty()) asked.host = gateway_options().host;
  if (!to.gateway_errors.empty()) {
    if (!drop_faulty_gateways(run, to.gateway_errors.front()))
      to.errors.insert(to.errors.end(), to.gateway_errors.begin(), to.gateway_errors.end());
    return {};
  }
  if (asked.name.empty() && !asked.port) return {};
  if (auto checked = check_supercluster(run); !checked)
    return drop_faulty_gateways(run, checked.error()) ? result<>() : checked;
  run.cluster.name = asked.name;
  settle_gateway_tls(run);
  return {};
}

}  // namespace wirebird::config
