#include "control/config/resolve.hh"

#include "control/config/access/refusals.hh"
#include "control/config/duration.hh"
#include "control/config/nics.hh"
#include "control/config/rows/accounts.hh"
#include "control/config/rows/authorization.hh"
#include "control/config/rows/callout.hh"
#include "control/config/rows/gateway.hh"
#include "control/config/rows/jetstream.hh"
#include "control/config/rows/leafnodes.hh"
#include "control/config/rows/link_fields.hh"
#include "control/config/rows/ocsp.hh"
#include "control/config/rows/option.hh"
#include "control/config/rows/proxy_protocol.hh"
#include "control/config/rows/tls.hh"
#include "control/config/rows/unix_socket.hh"
#include "control/config/rows/websocket.hh"
#include "protocol/url.hh"

#include <algorithm>

namespace wirebird::config {

namespace {

result<> check_no_auth_user(const auth::rules& rules, const std::string& name) {
  if (name.empty()) return {};
  const std::string option = "no_auth_user: " + quoted(name) + " ";
  if (rules.users.empty() || rules.single_user)
    return std::unexpected(option + "present, but users are not defined");
  const bool known =
      std::ranges::any_of(rules.users, [&name](const auth::user& one) { return one.name == name; });
  if (known) return {};
  return std::unexpected(option +
                         "not present as user in authorization block or account configuration");
}

/// Blocks that name no credential leave the server open. An empty list may have lost its users.
result<> settle_open_server(reading& to) {
  const auth::rules& rules = to.into.authorization;
  if (rules.required() || (!rules.mentioned && !to.has_accounts)) return {};
  // The accounts of a hub may be for its leaf nodes alone.
  if (to.has_empty_user_list && (rules.mentioned || !to.into.leaf.is_on()))
    return std::unexpected(
        "accounts names no user: leave the empty list out to admit every client");
  to.note(std::string(rules.mentioned ? "authorization names no user and no token"
                                      : "accounts names no user") +
          ": the server is open, and every client may publish and subscribe to everything in $G");
  return {};
}

result<> check_lame_duck(const lame_duck& leave) {
  if (leave.grace < leave.length) return {};
  return std::unexpected("lame duck grace period (" + to_text(leave.grace) +
                         ") should be strictly lower than lame duck duration (" +
                         to_text(leave.length) + ")");
}

result<> check_payload(const client_limits& limits) {
  if (limits.max_payload == UINT32_MAX || limits.max_payload <= limits.max_pending) return {};
  return std::unexpected("max_payload (" + std::to_string(limits.max_payload) +
                         ") cannot be higher than max_pending (" +
                         std::to_string(limits.max_pending) + ")");
}

result<> check_cluster(const reading& read, const cluster_options& cluster) {
  if (!cluster.port) {
    if (read.into.discovery.is_on())
      return std::unexpected(
          "discovery is for servers of a cluster: it needs a cluster port, e.g. --cluster");
    if (read.routes_by_flag)
      return std::unexpected("solicited routes require cluster capabilities, e.g. --cluster");
    return {};
  }
  return check_advertise(cluster.advertise, "route", "Cluster");
}

/// `name`: `etcd` or `consul`, with which the options begin.
result<> check_registry(const std::string& name, const std::vector<std::string>& urls,
                        const std::string& ca_file, const std::string& cert_file,
                        const std::string& key_file) {
  if (!key_file.empty() && cert_file.empty())
    return std::unexpected("discovery " + name + "_key_file needs " + name + "_cert_file");
  const auto plain = std::ranges::find_if(
      urls, [](const std::string& each) { return protocol::parse_url(each).scheme != "https"; });
  if (plain == urls.end() || (ca_file.empty() && cert_file.empty())) return {};
  return std::unexpected("discovery has TLS files for " + name +
                         ", so it needs https:// URLs, and URL " +
                         std::to_string(plain - urls.begin() + 1) + " is none");
}

result<> check_discovery(const discovery_options& of) {
  auto checked =
      check_registry("etcd", of.etcd_urls, of.etcd_ca_file, of.etcd_cert_file, of.etcd_key_file);
  if (!checked) return checked;
  return check_registry("consul", of.consul_urls, of.consul_ca_file, of.consul_cert_file,
                        of.consul_key_file);
}

result<> check_control(const options& run) {
  const control_plane& asked = run.control;
  if (asked.external && asked.link.empty())
    return std::unexpected("control: external needs control_link, the socket on which it connects");
  if (!asked.external && !asked.link.empty())
    return std::unexpected("control_link is for control: external");
  const bool wants = asked.external || !asked.socket.empty() || asked.listen.has_value();
  if (wants && !run.monitor.http_port)
    return std::unexpected(
        "wirebird-control has options but there is no monitoring port for it to serve");
  return {};
}

result<> check_services(const options& run) {
  const services_options& asked = run.services;
  if (!asked.is_on()) return {};
  if (!run.limits.headers)
    return std::unexpected("the catalogue of services does not work with no_header_support");
  if (asked.max_memory / 4 < asked.max_body)
    return std::unexpected("services max_memory needs to be at least four times max_body");
  return {};
}

/// A server that owns a network card has the machine to itself: each core that the card's NUMA node
/// can spare gets a worker. The worker polls all the time, unless interrupts can wake it.
void suit_transport(const reading& read, options& run) {
  for (const nic_options& each : run.nics) {
    const bool polls = each.is_hardware() && each.nic.find(",interrupts") == std::string::npos;
    if (polls && !read.asked_idle) run.idle = idle_strategy::spin;
    const bool needs_node = each.is_hardware() || each.node || run.nics.size() > 1;
    if (needs_node && !read.any_core) run.pin_workers = true;
  }
}

/// As many workers as there are cores in the list.
result<> place_workers(const reading& read, options& run) {
  if (read.any_core) run.pin_workers = false;
  if (run.cores.empty()) return {};
  const auto listed = static_cast<unsigned>(run.cores.size());
  if (read.asked_workers && *read.asked_workers != listed)
    return std::unexpected("--workers " + std::to_string(*read.asked_workers) + " and --cores of " +
                           std::to_string(listed) + " do not agree");
  run.workers = listed;
  return {};
}

/// This option changes how others are read, wherever it stands.
bool ignores_unsupported(const map& file, std::span<const given_flag> flags) {
  constexpr std::string_view name = "ignore_unsupported";
  bool ignores = false;
  const auto take = [&ignores](const value& given) {
    if (const bool* const truth = given.as<bool>()) ignores = *truth;
  };
  for (const entry& one : file)
    if (is_named(name, one.key)) take(one.content);
  for (const given_flag& one : flags)
    if (one.which->name() == name) take(one.content);
  return ignores;
}

void place_listeners(const map& file, options& run) {
  const std::initializer_list<std::pair<std::string_view, listener_options*>> blocks{
      {"cluster", &run.cluster},
      {"gateway", &run.gateways},
      {"leafnodes leaf", &run.leaf},
      {"websocket ws", &run.websocket},
      {"mqtt", &run.mqtt}};
  for (const entry& one : file)
    for (const auto& [names, listener] : blocks)
      if (is_named(names, one.key)) listener->place = placed(one.content.where, "");
}

void add_notes(const reading& read, options& run) {
  if (read.limits_connections && run.mqtt.port)
    run.notes.push_back("MQTT and NATS clients share max_connections (" +
                        std::to_string(run.limits.max_connections) +
                        "): make sure that it covers their sum");
  if (run.cluster.port && run.cluster.name.empty())
    run.notes.emplace_back("Cluster name was dynamically generated, consider setting one");
  constexpr std::uint32_t payload_discouraged = 8 * 1024 * 1024;
  if (run.limits.max_payload > payload_discouraged && run.limits.max_payload != UINT32_MAX)
    run.notes.emplace_back(
        "Maximum payloads over 8.00 MB are generally discouraged and could lead to poor "
        "performance");
}

}  // namespace

resolved resolve(const map& file, std::span<const given_flag> flags) {
  resolved made;
  reading to(made.run, file);
  made.run.ignore_unsupported = ignores_unsupported(file, flags);
  read_block(to, file, "");
  for (const given_flag& one : flags)
    one.which->read(to, {std::string(one.which->name()), one.content}, &to.into);
  if (!to.login_flags.empty())
    read_authorization(to, {"authorization", {std::move(to.login_flags), {}, false}});
  place_accounts(to);
  to.into.authorization.by_tokens = to.into.operators.is_on();
  to.judge_unsupported();
  options& run = made.run;
  // `listen: ":4222"` and `-a ""` name no host, which means every address.
  for (std::string* const host : {&run.host, &run.cluster.host, &run.websocket.host})
    if (host->empty()) *host = options().host;
  run.log.trace = run.log.trace || run.log.trace_verbose || run.log.trace_headers;
  for (const auto& checked :
       {settle_tls(to), settle_token_logins(to), settle_gateways(to), settle_leaf_nodes(to),
        check_payload(run.limits), check_lame_duck(run.leave),
        check_no_auth_user(run.authorization, run.authorization.no_auth_user), check_websocket(run),
        check_proxy_protocol(run),
        check_no_auth_user(run.authorization,
                           run.websocket.port ? run.authorization.over_websocket.no_auth_user : ""),
        settle_open_server(to), settle_nics(run), check_cluster(to, run.cluster),
        check_system_account(to), check_account_name(run), check_control(run), check_services(run),
        check_discovery(run.discovery), place_workers(to, run)})
    if (!checked) made.conflicts.push_back(checked.error());
  settle_jetstream(to);
  settle_ocsp(to);
  settle_unix_socket(to);
  drop_unwanted_system_account(to);
  suit_transport(to, run);
  add_notes(to, run);
  place_listeners(file, run);
  if (to.errors.empty()) refuse_unsafe_combinations(to);
  made.has_written_idle = to.asked_idle;
  made.errors = std::move(to.errors);
  made.warnings = std::move(to.warnings);
  made.refusals = std::move(to.refusals);
  return made;
}

}  // namespace wirebird::config
