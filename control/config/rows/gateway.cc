#include "control/config/rows/gateway.hh"

#include "control/config/host_port.hh"
#include "control/config/rows/address.hh"
#include "control/config/rows/authorization.hh"
#include "control/config/rows/link_fields.hh"
#include "control/config/rows/tls.hh"
#include "control/config/rows/types.hh"
#include "protocol/route/gateway.hh"

#include <algorithm>
#include <array>
#include <utility>

namespace wirebird::config {

namespace {

constexpr reload_rule applied_to_gateways = applied_as("Reloaded: gateway");

void read_gateway_name(reading& to, const entry& one, std::string& name) {
  read_text(to, one, name);
  if (!name.empty() && !protocol::is_gateway_name(name))
    to.error(one.content.where, "gateway name cannot contain spaces or exceed " +
                                    std::to_string(protocol::gateway_name_bytes_max) + " bytes");
}

void read_own_gateway_name(reading& to, const entry& one) {
  read_gateway_name(to, one, to.into.gateways.name);
}

void read_gateway_port(reading& to, const entry& one) {
  if (const auto number = to.integer(one.content))
    store_optional_port(to, one, *number, to.into.gateways.port);
}

void read_gateway_listen(reading& to, const entry& one) {
  const auto address = read_address(to, one);
  if (!address) return;
  if (address->host) to.into.gateways.host = *address->host;
  store_optional_port(to, one, address->port, to.into.gateways.port);
}

std::optional<value> gateway_port(const options& of) {
  return optional_port_value(of.gateways.port);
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
  map fields{{"timeout", *as_value(from.login_time())}};
  if (!from.user.empty()) {
    fields.push_back({"user", *as_value(from.user)});
    fields.push_back({"password", secret_value(from.password, "GATEWAY_PASSWORD")});
  }
  return value{std::move(fields), {}, false};
}

void judge_gateway_login(reload_plan& plan, const options& now, const options& next) {
  const gateway_options& before = now.gateways;
  const gateway_options& after = next.gateways;
  if (!before.user.empty() && after.user.empty() && plan.refusal.empty())
    plan.refusal =
        "gateways would need no login any more, because their authorization is missing: is an "
        "included file empty? To admit every gateway, restart the server";
  if (before.user != after.user || before.password.reveal() != after.password.reveal() ||
      before.login_time() != after.login_time())
    plan.add_change("Reloaded: gateway");
}

void read_gateway_tls(reading& to, const entry& one) {
  to.into.gateways.tls = read_tls_block(to, one, tls_use::cluster);
}

std::optional<value> gateway_tls(const options& of) {
  return tls_value(of.gateways.tls);
}

void judge_gateway_tls(reload_plan& plan, const options& now, const options& next) {
  judge_tls_block(plan, "gateway tls", now.gateways.tls, next.gateways.tls);
}

void read_gateway_backoff(reading& to, const entry& one) {
  read_link_backoff(to, one, to.into.gateways.backoff_max);
}

void read_gateway_url(reading& to, const value& written, remote_gateway& into) {
  const auto text = to.text(written);
  auto made = text ? read_link_url(to, written.where, *text, "gateway") : std::nullopt;
  if (!made) return;
  if (made->port == 0) to.note("gateway URL " + made->text + " is not dialled: it has no port");
  into.urls.push_back(std::move(*made));
}

remote_gateway read_remote_gateway(reading& to, const map& fields) {
  remote_gateway made;
  for (const entry& each : fields) {
    const auto* const list = each.content.as<array>();
    if (is_named("name", each.key))
      read_gateway_name(to, each, made.name);
    else if (is_named("tls", each.key))
      made.tls = read_tls_block(to, each, tls_use::remote_gateway);
    else if (!is_named("url urls", each.key))
      to.unknown(each);
    else if (list == nullptr)
      read_gateway_url(to, each.content, made);
    else
      for (const value& one : *list) read_gateway_url(to, one, made);
  }
  return made;
}

void read_remote_gateways(reading& to, const entry& one) {
  const auto* const list = one.content.as<array>();
  if (list == nullptr)
    return to.error(one.content.where, "Expected gateways field to be an array, got " +
                                           std::string(type_name(one.content)));
  std::vector<remote_gateway>& remotes = to.into.gateways.remotes;
  remotes.clear();
  for (const value& each : *list) {
    const map* const fields = to.fields(each);
    if (fields == nullptr) continue;
    remote_gateway made = read_remote_gateway(to, *fields);
    if (made.name.empty())
      to.error(each.where,
               "gateway in the list " + std::to_string(remotes.size()) + " has no name");
    else if (made.urls.empty())
      to.error(each.where, "gateway " + quoted(made.name) + " has no URL");
    else if (std::ranges::count(remotes, made.name, &remote_gateway::name) > 0)
      to.error(each.where, "gateway " + quoted(made.name) + " is in the list twice");
    remotes.push_back(std::move(made));
  }
  if (remotes.size() > protocol::gateways_max)
    to.error(one.content.where,
             "more than " + std::to_string(protocol::gateways_max) + " gateways are listed");
}

/// A URL with a user is a variable, since it may have a password.
std::optional<value> remote_gateways(const options& of) {
  array list;
  std::size_t secrets = 0;
  for (const remote_gateway& each : of.gateways.remotes) {
    array urls;
    for (const route_url& one : each.urls)
      urls.push_back(one.user.empty() && one.password.empty()
                         ? value{one.text, {}, false}
                         : value{"GATEWAY_URL_" + std::to_string(++secrets), {}, true});
    map fields{{"name", {each.name, {}, false}}, {"urls", {std::move(urls), {}, false}}};
    if (each.tls) fields.push_back({"tls", *tls_value(each.tls)});
    list.push_back({std::move(fields), {}, false});
  }
  return value{std::move(list), {}, false};
}

void judge_remote_gateways(reload_plan& plan, const options& now, const options& next) {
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

constexpr std::array gateway_table{
    option{"name",
           "",
           "",
           {"text", flag_kind::text, read_own_gateway_name,
            current<&options::gateways, &gateway_options::name>},
           refused_as("gateway name"),
           "Name of this cluster"},
    option{"host net", "", "", as_text<&options::gateways, &gateway_options::host>,
           refused_as("gateway host"), "Address for gateways"},
    option{"port",
           "",
           "",
           {"port; -1: any free one", flag_kind::number, read_gateway_port, gateway_port},
           refused_as("gateway port"),
           "Port for gateways"},
    option{"listen",
           "",
           "",
           {"host:port or port", flag_kind::text, read_gateway_listen},
           stateless,
           "Host and port in one"},
    option{"advertise", "", "", as_text<&options::gateways, &gateway_options::advertise>,
           applied_to_gateways, "host[:port] that other clusters dial"},
    option{"authorization",
           "",
           "",
           {"block: user, password, timeout", flag_kind::text, read_gateway_login, gateway_login},
           judged_by(judge_gateway_login, "changes"),
           "The user that other clusters need; also sent where a URL has none"},
    option{"tls",
           "",
           "",
           {"block: see --help_tls", flag_kind::text, read_gateway_tls, gateway_tls},
           judged_by(judge_gateway_tls, "changes"),
           "TLS on gateways, with certificates on both sides"},
    option{"gateways",
           "",
           "",
           {"list of blocks: see Remote Gateway", flag_kind::text, read_remote_gateways,
            remote_gateways},
           judged_by(judge_remote_gateways, "changes"),
           "Other clusters to connect to"},
    option{"reject_unknown_cluster reject_unknown", "", "",
           as_boolean<&options::gateways, &gateway_options::rejects_unknown>, applied_to_gateways,
           "Connect only with the clusters in that list"},
    option{"connect_retries", "", "",
           named("number", as_bound<&options::gateways, &gateway_options::connect_retries>),
           applied_to_gateways, "Further attempts for a cluster that is known only by gossip"},
    option{"connect_backoff",
           "",
           "",
           {"duration; true: 30s", flag_kind::text, read_gateway_backoff,
            current<&options::gateways, &gateway_options::backoff_max>},
           applied_to_gateways,
           "Pauses between attempts to connect double up to this (0: always 1s)"},
    option{
        "write_deadline", "", "",
        or_default<as_seconds_or_duration<&options::gateways, &gateway_options::write_deadline>>(),
        applied_to_gateways, "Time for a gateway to take its output (0: as for clients)"},
    option{"write_timeout", "", "",
           as_write_timeout<&options::gateways, &gateway_options::write_timeout>,
           applied_to_gateways, write_timeout_help},
};

std::string supercluster_conflict(const options& run) {
  const gateway_options& asked = run.gateways;
  if (asked.name.empty()) return "gateway has no name";
  if (!asked.port)
    return "gateway " + quoted(asked.name) + " has no port specified (select -1 for random port)";
  if (!run.cluster.name.empty() && run.cluster.name != asked.name)
    return "cluster name conflicts between cluster and gateway definitions";
  const std::string fault = address_fault(asked.advertise);
  if (asked.advertise.empty() || fault.empty() || fault.ends_with("missing port in address"))
    return "";
  return "Error setting gateway INFO with Gateway.Advertise value of " + asked.advertise +
         ", err=" + fault;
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

std::span<const option> gateway_rows() noexcept {
  return gateway_table;
}

void read_gateway_block(reading& to, const entry& one) {
  const map* const fields = one.content.as<map>();
  if (fields == nullptr) {
    if (!is_nothing(one.content)) to.unsupported(one);
    return;
  }
  std::swap(to.errors, to.gateway_errors);
  read_block(to, *fields, "gateway");
  std::swap(to.errors, to.gateway_errors);
  const auto asks = [](const entry& field) {
    return is_named("name port listen", field.key) && !is_nothing(field.content);
  };
  // Without these, nats-server opens no port and no connection, whatever else the block says.
  if (std::ranges::none_of(*fields, asks)) to.gateway_errors.clear();
}

bool drop_faulty_gateways(options& run, const std::string& error) {
  if (!run.ignore_unsupported) return false;
  run.notes.push_back("starting without gateways because of ignore_unsupported: " + error);
  run.gateways = {};
  return true;
}

std::string settle_gateways(reading& to) {
  options& run = to.into;
  gateway_options& asked = run.gateways;
  if (asked.host.empty()) asked.host = gateway_options().host;
  if (!to.gateway_errors.empty()) {
    if (!drop_faulty_gateways(run, to.gateway_errors.front()))
      to.errors.insert(to.errors.end(), to.gateway_errors.begin(), to.gateway_errors.end());
    return "";
  }
  if (asked.name.empty() && !asked.port) return "";
  if (std::string conflict = supercluster_conflict(run); !conflict.empty())
    return drop_faulty_gateways(run, conflict) ? "" : conflict;
  run.cluster.name = asked.name;
  settle_gateway_tls(run);
  return "";
}

}  // namespace wirebird::config
