// Block `cluster`: routes to other servers.
#include "control/config/host_port.hh"
#include "control/config/rows/address.hh"
#include "control/config/rows/authorization.hh"
#include "control/config/rows/compression.hh"
#include "control/config/rows/link_fields.hh"
#include "control/config/rows/permissions.hh"
#include "control/config/rows/tls.hh"
#include "control/config/rows/types.hh"
#include "control/config/url.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <set>
#include <utility>

namespace wirebird::config {

namespace {

constexpr reload_rule applied_to_cluster = applied_as("Reloaded: cluster");

void read_host(reading& to, const entry& one) {
  read_text(to, one, to.into.cluster.host);
}

void read_port(reading& to, const entry& one) {
  if (const auto port = to.integer(one.content))
    store_optional_port(to, one, *port, to.into.cluster.port);
}

void read_listen(reading& to, const entry& one) {
  const auto address = read_address(to, one);
  if (!address) return;
  if (address->host) to.into.cluster.host = *address->host;
  store_optional_port(to, one, address->port, to.into.cluster.port);
}

std::optional<value> port(const options& of) {
  return optional_port_value(of.cluster.port);
}

/// `nats://[user:password@]host:port`; an empty text switches the cluster of a file off. A URL
/// without a user removes the user of a file.
void read_cluster_url(reading& to, const entry& one) {
  auto written = to.text(one.content);
  cluster_options& cluster = to.into.cluster;
  cluster.port.reset();
  if (!written || written->empty()) return;
  const bool any_port = written->ends_with(":-1");
  if (any_port) written->replace(written->size() - 2, 2, "0");
  const url read = parse_url(*written);
  if (!read.error.empty()) return to.error(read.error);
  if (std::string fault = address_fault(read.host); !fault.empty()) return to.error(fault);
  if (read.has_user && !read.password) return to.error("expected cluster password to be set");
  const auto parts = split_host_port(read.host);
  std::int64_t port_number = 0;
  const std::string digits = parts->port.value_or("");
  std::from_chars(digits.data(), digits.data() + digits.size(), port_number);
  cluster.host = parts->host;
  cluster.user = read.user;
  cluster.password = auth::secret(read.password.value_or(""));
  store_optional_port(to, one, any_port ? -1 : port_number, cluster.port);
}

/// A list; as a flag, text with commas.
void read_routes(reading& to, const entry& one) {
  std::vector<route_url> routes;
  const auto add = [&](const position& where, const std::string& written) {
    if (auto made = read_link_url(to, where, written, "route")) routes.push_back(std::move(*made));
  };
  if (const auto* list = one.content.as<array>()) {
    std::set<std::string> known;
    for (const value& each : *list) {
      const auto written = to.text(each);
      if (written && !known.insert(*written).second)
        to.warning(each.where,
                   "invalid use of field " + quoted(*written) + ": Duplicate route entry detected");
      else if (written)
        add(each.where, *written);
    }
  } else if (const auto* flag = one.content.as<std::string>();
             flag != nullptr && one.content.where.file == nullptr) {
    if (!flag->empty())
      for (const std::string& each : split(*flag, ',')) add(one.content.where, each);
    to.routes_by_flag = !flag->empty();
  } else {
    to.wrong_type(one.content, {array(), {}, false});
  }
  to.into.cluster.routes = std::move(routes);
}

/// A route with a user is a variable, since it may have a password.
std::optional<value> routes(const options& of) {
  array list;
  for (const route_url& one : of.cluster.routes)
    list.push_back(one.user.empty() && one.password.empty()
                       ? value{one.text, {}, false}
                       : value{"ROUTE_" + std::to_string(list.size() + 1), {}, true});
  return value{std::move(list), {}, false};
}

void judge_routes(reload_plan& plan, const options& now, const options& next) {
  if (!std::ranges::equal(now.cluster.routes, next.cluster.routes, is_same_url))
    plan.add_change("Reloaded: cluster routes");
}

void set_permissions(const auth::permissions& given, cluster_options& into) {
  into.imports = given.publish;
  into.exports = given.subscribe;
}

void read_cluster_permissions(reading& to, const entry& one) {
  if (one.content.as<map>() == nullptr)
    return to.error("Expected permissions to be a map/struct, got " + printed(one.content));
  const auth::permissions given = read_permissions(to, one.content);
  if (given.responses)
    to.error(one.content.where, "Cluster permissions do not support dynamic responses");
  to.has_cluster_permissions = true;
  set_permissions(given, to.into.cluster);
}

std::optional<value> subject_permissions(const options& of) {
  const cluster_options& cluster = of.cluster;
  if (cluster.imports == auth::permission() && cluster.exports == auth::permission())
    return std::nullopt;
  return value{map{{"import", permission_value(cluster.imports)},
                   {"export", permission_value(cluster.exports)}},
               {},
               false};
}

void read_cluster_authorization(reading& to, const entry& one) {
  const map* const fields = to.fields(one.content);
  if (fields == nullptr) return;
  const position& where = one.content.where;
  login_block found = read_login_block(to, *fields);
  if (found.users) return to.error(where, "Cluster authorization does not allow multiple users");
  if (found.token) return to.error(where, "Cluster authorization does not support tokens");
  cluster_options& cluster = to.into.cluster;
  cluster.user = found.name.value_or("");
  cluster.password = auth::secret(found.password.value_or(""));
  cluster.auth_timeout =
      found.timeout == duration::zero() ? cluster_options().auth_timeout : found.timeout;
  to.has_cluster_login_time = found.timeout != duration::zero();
  if (!found.usual) return;
  to.warning(where,
             "invalid use of field \"authorization\": setting \"permissions\" within cluster "
             "authorization block is deprecated");
  if (!to.has_cluster_permissions) set_permissions(*found.usual, cluster);
}

std::optional<value> authorization(const options& of) {
  const cluster_options& cluster = of.cluster;
  map fields{{"timeout", *as_value(cluster.auth_timeout)}};
  if (!cluster.user.empty() || !cluster.password.empty()) {
    fields.push_back({"user", *as_value(cluster.user)});
    fields.push_back({"password", secret_value(cluster.password, "CLUSTER_PASSWORD")});
  }
  return value{std::move(fields), {}, false};
}

void judge_cluster_authorization(reload_plan& plan, const options& now, const options& next) {
  const auto all = [](const cluster_options& of) {
    return std::tuple(std::string_view(of.user), of.password.reveal(), of.auth_timeout);
  };
  if (all(now.cluster) != all(next.cluster)) plan.add_change("Reloaded: cluster");
}

void read_backoff(reading& to, const entry& one) {
  read_link_backoff(to, one, to.into.cluster.backoff_max);
}

void read_user_timeout(reading& to, const entry& one) {
  const auto length = to.length(one);
  if (!length) return;
  to.into.cluster.user_timeout = *length;
  if (*length < duration::zero() ||
      (*length > duration::zero() && *length < std::chrono::seconds(1)))
    to.error(one.content.where, "user_timeout needs to be 0 or at least one second");
}

void read_connections_per_peer(reading& to, const entry& one) {
  constexpr std::int64_t most = 64;
  const auto number = to.integer(one.content);
  if (!number) return;
  if (*number < 1 || *number > most)
    to.error(one.content.where, "connections_per_peer needs to be from 1 to 64");
  else
    to.into.cluster.connections_per_peer = static_cast<std::uint32_t>(*number);
}

void read_route_tls(reading& to, const entry& one) {
  to.into.cluster.tls = read_tls_block(to, one, tls_use::cluster);
}

std::optional<value> route_tls(const options& of) {
  return tls_value(of.cluster.tls);
}

void judge_route_tls(reload_plan& plan, const options& now, const options& next) {
  judge_tls_block(plan, "cluster tls", now.cluster.tls, next.cluster.tls);
}

/// Options of routes between servers of 2.10 or later. With other peers, and so with us, those
/// servers do without.
void pass_over(reading& to, const entry& one) {
  to.note("cluster " + one.key + " has no effect: routes to nats-server are not pooled");
}

void read_route_compression(reading& to, const entry& one) {
  read_compression(to, one, protocol::compression_mode::fast, to.into.cluster.compression);
}

std::optional<value> route_compression(const options& of) {
  return compression_value(of.cluster.compression);
}

constexpr std::array cluster_table{
    option{"routes",
           "routes",
           "rurl-1, rurl-2",
           {"list of URLs", flag_kind::text, read_routes, routes},
           judged_by(judge_routes, "changes"),
           "Routes to solicit and connect"},
    option{"",
           "cluster",
           "cluster-url",
           {"URL", flag_kind::text, read_cluster_url},
           stateless,
           "Cluster URL for solicited routes"},
    option{"name", "cluster_name", "string", as_text<&options::cluster, &cluster_options::name>,
           applied_to_cluster, "Cluster Name, if not set one will be dynamically generated"},
    option{"no_advertise", "no_advertise", "bool",
           as_boolean<&options::cluster, &cluster_options::no_advertise>, applied_to_cluster,
           "Do not advertise known cluster information to clients"},
    option{"cluster_advertise advertise", "cluster_advertise", "string",
           as_text<&options::cluster, &cluster_options::advertise>, applied_to_cluster,
           "Cluster URL to advertise to other servers"},
    option{"connect_retries", "connect_retries", "number",
           named("number", as_bound<&options::cluster, &cluster_options::connect_retries>),
           applied_to_cluster, "For implicit routes, number of connect retries"},
    option{"",
           "cluster_listen",
           "url",
           {"URL", flag_kind::text, read_cluster_url},
           stateless,
           "Cluster url from which members can solicit routes"},
    option{"host net",
           "",
           "",
           {"text", flag_kind::text, read_host, current<&options::cluster, &cluster_options::host>},
           refused_as("cluster host"),
           "Address for routes"},
    option{"port",
           "",
           "",
           {"port; 0: no cluster; -1: any free one", flag_kind::number, read_port, port},
           refused_as("cluster port"),
           "Port for routes"},
    option{"listen",
           "",
           "",
           {"host:port or port", flag_kind::text, read_listen},
           stateless,
           "Host and port in one"},
    option{"authorization",
           "",
           "",
           {"block: user, password, timeout", flag_kind::text, read_cluster_authorization,
            authorization},
           judged_by(judge_cluster_authorization, "changes"),
           "The user that other servers need for a route"},
    option{
        "permissions",
        "",
        "",
        {"block: import, export", flag_kind::text, read_cluster_permissions, subject_permissions},
        applied_to_cluster,
        "Subjects that cross routes; requests to servers need $SYS.> and _R_.>"},
    option{"connect_backoff",
           "",
           "",
           {"duration; true: 30s", flag_kind::text, read_backoff,
            current<&options::cluster, &cluster_options::backoff_max>},
           applied_to_cluster,
           "Pauses between attempts to connect double up to this (0: always 1s)"},
    option{"connections_per_peer",
           "",
           "",
           {"1 to 64", flag_kind::number, read_connections_per_peer,
            current<&options::cluster, &cluster_options::connections_per_peer>},
           applied_to_cluster,
           "Connections of each new Wirebird route; only 1 keeps the order between publishers"},
    option{"user_timeout",
           "",
           "",
           {"duration from 1s on", flag_kind::text, read_user_timeout,
            current<&options::cluster, &cluster_options::user_timeout>},
           applied_to_cluster,
           "Close a route that leaves bytes unacknowledged so long (0: as TCP decides)"},
    option{"ping_interval", "", "",
           or_default<as_seconds_or_duration<&options::cluster, &cluster_options::ping_interval>>(),
           applied_to_cluster,
           "Time between two PINGs on a route (0: as for clients); 30s at most"},
    option{"ping_max", "", "",
           named("number", or_default<as_bound<&options::cluster, &cluster_options::ping_max>>()),
           applied_to_cluster,
           "PINGs without an answer before a route is closed (0: as for clients)"},
    option{
        "write_deadline", "", "",
        or_default<as_seconds_or_duration<&options::cluster, &cluster_options::write_deadline>>(),
        applied_to_cluster, "Time for a route to take its output (0: as for clients)"},
    option{
        "compression",
        "",
        "",
        {"mode, or block: mode, rtt_thresholds", flag_kind::text, read_route_compression,
         route_compression},
        applied_to_cluster,
        "off, accept, s2_fast (true), s2_better, s2_best or s2_auto; by default none is offered"},
    option{"write_timeout", "", "",
           as_write_timeout<&options::cluster, &cluster_options::write_timeout>, applied_to_cluster,
           write_timeout_help},
    option{"pool_size accounts",
           "",
           "",
           {"any", flag_kind::text, pass_over},
           stateless,
           "Accepted for compatibility; no effect"},
    option{"tls",
           "",
           "",
           {"block: see --help_tls", flag_kind::text, read_route_tls, route_tls},
           judged_by(judge_route_tls, "changes"),
           "TLS on routes"},
};

}  // namespace

std::span<const option> cluster_rows() noexcept {
  return cluster_table;
}

}  // namespace wirebird::config
