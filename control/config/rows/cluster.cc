// Block `cluster`: routes to other servers.
#include "control/config/letters.hh"
#include "control/config/rows/address.hh"
#include "control/config/rows/allow_networks.hh"
#include "control/config/rows/authorization.hh"
#include "control/config/rows/compression.hh"
#include "control/config/rows/link_fields.hh"
#include "control/config/rows/meanings.hh"
#include "control/config/rows/permissions.hh"
#include "control/config/rows/tls.hh"
#include "control/config/rows/types.hh"
#include "protocol/url.hh"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <set>
#include <utility>

namespace wirebird::config {

namespace {

/// `nats://[user:password@]host:port`; an empty text switches the cluster of a file off. A URL
/// without a user removes the user of a file.
void read_cluster_url(reading& to, const entry& one) {
  auto written = to.text(one.content);
  cluster_options& cluster = to.into.cluster;
  cluster.port.reset();
  if (!written || written->empty()) return;
  const bool any_port = written->ends_with(":-1");
  if (any_port) written->replace(written->size() - 2, 2, "0");
  const protocol::url read = protocol::parse_url(*written);
  const auto parts = protocol::split_authority(read.host);
  std::string fault = url_fault(read);
  if (fault.empty()) fault = parts.port ? parts.error : "missing port in address";
  if (!fault.empty()) return to.error("cluster url: " + fault);
  if (read.has_user && !read.password) return to.error("expected cluster password to be set");
  const auto port_number = parse_number<std::int64_t>(parts.port.value_or("")).value_or(0);
  cluster.host = parts.host;
  cluster.user = read.user;
  cluster.password = auth::secret(read.password.value_or(""));
  store_optional_port(to, one, any_port ? -1 : port_number, cluster.port);
}

/// A list; as a flag, text with commas.
void read_routes(reading& to, const entry& one) {
  std::vector<route_url> routes;
  std::size_t number = 0;
  const auto add = [&](const position& where, const std::string& written) {
    if (auto made = read_link_url(to, where, written, url_name("route", number)))
      routes.push_back(std::move(*made));
  };
  if (const auto* list = one.content.as<array>()) {
    std::set<std::string> known;
    for (const value& each : *list) {
      ++number;
      const auto written = to.text(each);
      if (written && !known.insert(*written).second)
        to.warning(each.where, url_name("route", number) + ": Duplicate route entry detected");
      else if (written)
        add(each.where, *written);
    }
  } else if (const auto* flag = one.content.as<std::string>();
             flag != nullptr && one.content.where.file == nullptr) {
    for (const std::string& each : split(*flag, ',')) {
      ++number;
      if (!flag->empty()) add(one.content.where, each);
    }
    to.routes_by_flag = !flag->empty();
  } else {
    to.wrong_type(one.content, {array()});
  }
  to.into.cluster.routes = std::move(routes);
}

std::optional<value> routes(const options& of) {
  array list;
  for (const route_url& one : of.cluster.routes)
    list.push_back(link_url_value(one, "ROUTE_" + std::to_string(list.size() + 1)));
  return value{std::move(list)};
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
  const auth::permissions given = read_permissions(to, one);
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
                   {"export", permission_value(cluster.exports)}}};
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

value cluster_login(const options& of) {
  return login_value("CLUSTER_", of.cluster.auth_timeout, of.cluster.user, of.cluster.password);
}

void judge_cluster_authorization(reload_plan& plan, const options& now, const options& next) {
  const auto all = [](const cluster_options& of) {
    return std::tuple(std::string_view(of.user), of.password.reveal(), of.auth_timeout);
  };
  if (all(now.cluster) != all(next.cluster)) plan.add_change("Reloaded: cluster");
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
  if (printed(one.content) == "auto") return to.into.cluster.connections_per_peer.reset();
  const auto number = to.integer(one.content);
  if (!number) return;
  if (*number < 1 || *number > most)
    to.error(one.content.where, "connections_per_peer needs to be from 1 to 64");
  else
    to.into.cluster.connections_per_peer = static_cast<std::uint32_t>(*number);
}

std::optional<value> connections_per_peer(const options& of) {
  const std::optional<std::uint32_t>& count = of.cluster.connections_per_peer;
  return count ? as_value(*count) : as_value(std::string("auto"));
}

void judge_route_tls(reload_plan& plan, const options& now, const options& next) {
  judge_tls_block(plan, "cluster tls", now.cluster.tls, next.cluster.tls);
}

/// Options of routes between servers of 2.10 or later. With other peers, and so with us, those
/// servers do without.
void pass_over(reading& to, const entry& one) {
  std::string text = "cluster " + one.key + " has no effect: routes to nats-server are not pooled";
  if (lower_case(one.key) == "pool_size")
    text +=
        ". If clients come through a balancer that ignores their source address, set "
        "connections_per_peer to the number of workers for routes between Wirebird servers";
  to.note(text);
}

constexpr auto cluster_rows = rows_for<options, &options::cluster>({
    {"routes", custom<read_routes, routes>("list of URLs"), "Routes to solicit and connect",
     judged_by(judge_routes, "changes"), with_flag("routes", "rurl-1, rurl-2")},
    {"", unprinted<read_cluster_url>("URL"), "Cluster URL for solicited routes",
     with_flag("cluster", "cluster-url")},
    {"name", as_text<&cluster_options::name>,
     "Cluster Name, if not set one will be dynamically generated",
     with_flag("cluster_name", "string")},
    {"no_advertise", as_boolean<&cluster_options::no_advertise>,
     "Do not advertise known cluster information to clients", with_flag("no_advertise", "bool")},
    {"cluster_advertise advertise", as_text<&cluster_options::advertise>,
     "Cluster URL to advertise to other servers", with_flag("cluster_advertise", "string")},
    {"connect_retries", named("number", as_bound<&cluster_options::connect_retries>),
     "For implicit routes, number of connect retries", with_flag("connect_retries", "number")},
    {"", unprinted<read_cluster_url>("URL"), "Cluster url from which members can solicit routes",
     with_flag("cluster_listen", "url")},
    {"host net", as_text<&cluster_options::host>, "Address for routes", refused_as("cluster host"),
     compared_as<canonical_host, &options::cluster, &listener_options::host>},
    {"port", as_port, "Port for routes", refused_as("cluster port")},
    {"listen", as_listen<&options::cluster>, "Host and port in one"},
    {"allow_networks", as_allow_networks, "Networks from which routes may connect (default: all)",
     for_new_connections, omit_default, with_flag("cluster_allow_networks", "networks")},
    {"authorization",
     custom<read_cluster_authorization, cluster_login>("block: user, password, timeout"),
     "The user that other servers need for a route",
     judged_by(judge_cluster_authorization, "changes"), authorization_fields},
    {"permissions", custom<read_cluster_permissions, subject_permissions>("block: import, export"),
     "Subjects that cross routes; requests to servers need $SYS.> and _R_.>", permission_fields},
    {"connect_backoff", as_backoff<&cluster_options::backoff_max>,
     "Pauses between attempts to connect double up to this (0: always 1s)"},
    {"connections_per_peer",
     custom<read_connections_per_peer, connections_per_peer>("1 to 64, or auto"),
     "Connections of each new Wirebird route; only auto and 1 keep the order between publishers"},
    {"user_timeout",
     read_by<read_user_timeout, &cluster_options::user_timeout>("duration from 1s on"),
     "Close a route that leaves bytes unacknowledged so long (0: as TCP decides)"},
    {"ping_interval", as_seconds_or_duration<&cluster_options::ping_interval>,
     "Time between two PINGs on a route (0: as for clients); 30s at most", lenient},
    {"ping_max", named("number", as_bound<&cluster_options::ping_max>),
     "PINGs without an answer before a route is closed (0: as for clients)", lenient},
    {"write_deadline", as_seconds_or_duration<&cluster_options::write_deadline>,
     "Time for a route to take its output (0: as for clients; 60s if that is 10s)", lenient},
    {"compression", as_compression<protocol::compression_mode::fast, &cluster_options::compression>,
     "off, accept, s2_fast (true), s2_better, s2_best or s2_auto; by default none is offered",
     compression_fields, lenient},
    {"write_timeout", as_write_timeout<&cluster_options::write_timeout>, write_timeout_help},
    {"pool_size accounts", unprinted<pass_over>("any"), "Accepted for compatibility; no effect"},
    {"tls", as_tls<tls_use::cluster, &listener_options::tls>, "TLS on routes",
     judged_by(judge_route_tls, "changes"), tls_fields},
});

}  // namespace

constexpr option_table cluster_table{"Cluster Options",
                                     "cluster",
                                     cluster_rows,
                                     applied_as("Reloaded: cluster"),
                                     "",
                                     [](const options& of) { return of.cluster.port.has_value(); }};

}  // namespace wirebird::config
