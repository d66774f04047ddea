#include "control/config/engine/derivation.hh"

#include "control/config/effective.hh"
#include "control/config/engine/fields.hh"
#include "control/config/letters.hh"
#include "control/config/rows/jetstream.hh"
#include "control/config/rows/permissions.hh"
#include "control/config/rows/types.hh"
#include "protocol/percent_encoding.hh"
#include "protocol/statsz_role.hh"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <variant>

namespace wirebird::config {

namespace {

constexpr const char* any_loopback_port = "127.0.0.1:-1";
constexpr const char* locked_user = "wirebird-locked";
/// Wirebird adds a header to requests between accounts, which may then exceed `max_payload`.
constexpr std::int64_t header_allowance = 64 * 1024;
/// nats-server refuses a `max_payload` above this.
constexpr std::int64_t engine_payload_max = INT32_MAX;

/// Users by account; `$G` has the empty name.
using engine_users = std::map<std::string, array>;

array list_of(const std::vector<std::string>& texts) {
  array list;
  for (const std::string& each : texts) list.push_back({each});
  return list;
}

/// An empty `allow` permits everything here, but nothing in some releases of nats-server.
void drop_empty_lists(map& fields) {
  for (entry& each : fields)
    if (auto* const inner = std::get_if<map>(&each.content.content)) drop_empty_lists(*inner);
  std::erase_if(fields, [](const entry& each) {
    return (each.content.as<array>() != nullptr || each.content.as<map>() != nullptr) &&
           is_nothing(each.content);
  });
}

value engine_user(std::string name, std::string password, const char* connection_type,
                  const std::optional<auth::permissions>& may = {}) {
  map fields;
  put(fields, "user", std::move(name));
  put(fields, "password", std::move(password));
  put(fields, "allowed_connection_types", list_of({connection_type}));
  if (may) fields.push_back({"permissions", permission_fields.print(*may)});
  drop_empty_lists(fields);
  return {std::move(fields)};
}

map account_blocks(const options& run, const engine_inputs& inputs, engine_users& users) {
  std::map<std::string, map> all;
  for (const std::string& name : inputs.former) all.try_emplace(name);
  for (const auto& one : run.accounts) all.try_emplace(one->name);
  for (const engine_account& one : inputs.accounts)
    all[one.name].push_back({"jetstream", limits_value(one.limits)});
  for (auto& [name, list] : users)
    if (!name.empty()) put(all[name], "users", std::move(list));
  all.erase(std::string(accounts::global_name));
  map blocks;
  for (auto& [name, fields] : all) put(blocks, name, std::move(fields));
  return blocks;
}

/// Adds accounts and users such that the client port admits only the supervisor.
void add_logins(map& file, const options& run, const engine_inputs& inputs) {
  if (!inputs.operator_token.empty()) {
    put(file, "operator", inputs.operator_token);
    put(file, "resolver", "URL(" + inputs.resolver_url + ")");
    return put(file, "system_account", inputs.system_key);
  }
  map authorization;
  engine_users users;
  const auth::permission nothing{.allow = {}, .deny = {{">", ""}}};
  users[""].push_back(engine_user(locked_user, inputs.secret, "WEBSOCKET",
                                  auth::permissions{nothing, nothing, std::nullopt}));
  users[run.system_account].push_back(
      engine_user(std::string(engine_supervisor_user), inputs.secret, "STANDARD"));
  map blocks = account_blocks(run, inputs, users);
  // If there is only the system account, these releases admit everybody to `$G` unless
  // `no_auth_user` is set (CVE-2023-47090).
  if (blocks.size() == 1 && inputs.version < engine_version{2, 10, 2})
    put(file, "no_auth_user", std::string(locked_user));
  put(authorization, "users", std::move(users[""]));
  put(file, "authorization", std::move(authorization));
  put(file, "accounts", std::move(blocks));
  put(file, "system_account", run.system_account);
}

/// returns: the engine's `max_pending`.
std::int64_t add_engine_limits(map& file, const options& run) {
  const client_limits& limits = run.limits;
  const std::int64_t payload = std::min(limits.max_payload + header_allowance, engine_payload_max);
  const auto pending = static_cast<std::int64_t>(
      std::clamp<std::uint64_t>(limits.max_pending, client_limits().max_pending, INT64_MAX));
  put(file, "max_payload", payload);
  put(file, "max_pending", std::max(pending, payload));
  put(file, "max_control_line", std::min<std::int64_t>(limits.max_control_line, INT32_MAX));
  put(file, "max_connections", std::min<std::int64_t>(limits.max_connections, INT32_MAX));
  file.push_back({"write_deadline", *as_value(limits.write_deadline)});
  return std::max(pending, payload);
}

/// A negative limit also asks for the default.
void add_default_memory_store(map& jetstream, std::int64_t bytes) {
  if (bytes <= 0) return;
  const auto given = std::ranges::find(jetstream, "max_memory_store", &entry::key);
  if (given == jetstream.end()) return put(jetstream, "max_memory_store", bytes);
  if (const auto* const limit = given->content.as<std::int64_t>(); limit != nullptr && *limit < 0)
    given->content = value{bytes};
}

/// From 2.15 on, the leader of a mirror writes Raft entries on which releases before 2.14 crash.
/// Only 2.15 has a flag against that.
map engine_feature_flags(const options& run, const engine_version& version) {
  constexpr const char* delete_range = "js_raft_delete_range";
  map flags = run.jetstream.feature_flags;
  if (has_clustered_engine(run) && version.major == 2 && version.minor == 15 &&
      !std::ranges::contains(flags, std::string_view(delete_range), &entry::key))
    put(flags, delete_range, false);
  return flags;
}

std::string link_url(std::string_view user, const std::string& secret, std::uint16_t port) {
  return "nats://" + protocol::percent_encoded(user) + ":" + secret +
         "@127.0.0.1:" + std::to_string(port);
}

/// A new cluster elects its first leader with a majority of so many servers.
std::size_t expected_servers(const options& run) {
  std::size_t count = run.cluster.routes.size();
  for (const remote_gateway& each : run.gateways.remotes)
    if (each.name != run.gateways.name) count += each.urls.size();
  return std::max<std::size_t>(count, run.discovery.is_on() ? 3 : 1);
}

map engine_cluster_block(const options& run, const engine_inputs& inputs) {
  map login;
  put(login, "user", std::string(locked_user));
  put(login, "password", inputs.secret);
  // nats-server takes the size of a new cluster from the number of routes. Port 0 leads nowhere.
  std::vector<std::string> routes{link_url("engine", inputs.secret, inputs.link_port)};
  while (routes.size() < expected_servers(run))
    routes.push_back("nats://peer" + std::to_string(routes.size()) + "@127.0.0.1:0");
  map fields;
  put(fields, "name", run.cluster.name);
  put(fields, "listen", std::string(any_loopback_port));
  put(fields, "authorization", std::move(login));
  put(fields, "no_advertise", true);
  put(fields, "routes", list_of(routes));
  if (inputs.version >= engine_version{2, 10, 0}) {
    put(fields, "pool_size", std::int64_t{-1});
    put(fields, "compression", std::string("off"));
  }
  return fields;
}

/// Wirebird answers and publishes in `$SYS` for both, so the engine need not announce these.
std::vector<std::string> denied_system_imports() {
  std::vector<std::string> all{"$SYS.REQ.SERVER.PING", "$SYS.SERVER.>", "$SYS.ACCOUNT.>",
                               "$SYS.DEBUG.>", "$SYS.REQ.USER.>"};
  for (const char* const name :
       {"STATSZ", "IDZ", "VARZ", "SUBSZ", "CONNZ", "ROUTEZ", "GATEWAYZ", "LEAFZ", "ACCOUNTZ",
        "HEALTHZ", "IPQUEUESZ", "EXPVARZ", "PROFILEZ", "JSZ", "RAFTZ"})
    all.push_back(std::string("$SYS.REQ.SERVER.PING.") + name);
  for (const char* const name : {"CONNZ", "SUBSZ", "LEAFZ", "INFO", "STATZ", "CONNS", "JSZ"})
    all.push_back(std::string("$SYS.REQ.ACCOUNT.*.") + name);
  return all;
}

/// In other accounts Wirebird keeps `$SYS.REQ` off the link itself. With any permission on a link,
/// the engine would check and cache the subject of every acknowledgement.
value leaf_remote(const std::string& account, bool is_later,
                  const engine_link_options& link_options) {
  const bool is_system = account == link_options.system_account;
  map fields;
  put(fields, "url",
      link_url(account, link_options.secret + std::string(is_later ? later_link_suffix : ""),
               link_options.port));
  put(fields, "account", is_system ? link_options.system_account_in_engine : account);
  // The first links wait until the workers run.
  if (link_options.version.reloads_remotes()) put(fields, "first_info_timeout", std::string("30s"));
  if (is_system) {
    put(fields, "deny_imports", list_of(denied_system_imports()));
    put(fields, "deny_exports", list_of({"$SYS.SERVER.>", "$SYS.ACCOUNT.>", "$SYS.REQ.>"}));
  }
  if (link_options.version >= engine_version{2, 10, 0})
    put(fields, "compression", std::string("off"));
  return {std::move(fields)};
}

}  // namespace

std::string derive_engine_links(const engine_link_options& link_options,
                                const std::set<std::string>& first,
                                const std::optional<std::set<std::string>>& linked) {
  map leafnodes;
  if (link_options.version.reloads_remotes()) put(leafnodes, "reconnect", std::string("100ms"));
  if (linked) {
    array remotes{leaf_remote(link_options.system_account, false, link_options)};
    for (const std::string& name : *linked)
      remotes.push_back(leaf_remote(name, !first.contains(name), link_options));
    put(leafnodes, "remotes", std::move(remotes));
  }
  map domains;  // without an entry here, nats-server keeps JetStream off a leaf connection
  for (const std::string& name : first) put(domains, name, std::string());
  map file;
  put(file, "leafnodes", std::move(leafnodes));
  put(file, "default_js_domain", std::move(domains));
  return file_text(file);
}

std::string derive_clustered_remotes(const plain_remotes& plain,
                                     const std::set<std::string>& migrating) {
  array remotes;
  const auto add = [&remotes](const std::string& name, std::uint16_t port, bool migrates) {
    map fields;
    put(fields, "url", "nats://127.0.0.1:" + std::to_string(port));
    put(fields, "account", name);
    put(fields, "compression", std::string("off"));
    put(fields, "first_info_timeout", std::string("30s"));
    if (migrates) put(fields, "js_cluster_migrate", true);
    remotes.push_back({std::move(fields)});
  };
  for (const std::string& name : plain.accounts) add(name, plain.port, false);
  for (const std::string& name : migrating) add(name, 0, true);
  if (remotes.empty()) return "";
  map leafnodes;
  put(leafnodes, "remotes", std::move(remotes));
  map file;
  put(file, "leafnodes", std::move(leafnodes));
  return file_text(file);
}

std::vector<engine_account> jetstream_accounts(const options& run) {
  const bool has_others = std::ranges::any_of(run.accounts, [&run](const auto& one) {
    return one->name != accounts::global_name && one->name != run.system_account;
  });
  if (has_others || run.operators.is_on()) return run.jetstream.accounts;
  return {{std::string(accounts::global_name)}};
}

bool engine_syncs_always(const options& run) {
  return std::ranges::any_of(run.jetstream.passed, [](const entry& field) {
    const auto* const text = field.content.as<std::string>();
    return field.key == "sync_interval" && text != nullptr && lower_case(*text) == "always";
  });
}

bool engine_has_group_commit(const options& run) {
  return !std::ranges::contains(run.jetstream.passed, "sync_interval", &entry::key);
}

engine_configuration derive_engine_configuration(const options& run, const engine_inputs& inputs) {
  map file;
  put(file, "listen", std::string(any_loopback_port));
  if (!run.server_name.empty()) put(file, "server_name", run.server_name);
  std::vector<std::string> tags = run.server_tags;
  tags.emplace_back(protocol::engine_tag);
  if (!inputs.operator_token.empty()) tags.emplace_back(protocol::token_engine_tag);
  put(file, "server_tags", list_of(tags));
  if (map flags = engine_feature_flags(run, inputs.version);
      !flags.empty() && inputs.version.has_feature_flags())
    put(file, "feature_flags", std::move(flags));
  put(file, "logtime", false);
  put(file, "debug", run.log.debug);
  // Nearly all subjects that the engine matches are unique, such as acknowledgements and inboxes.
  // For the others, each connection has a cache of its own.
  put(file, "disable_sublist_cache", true);
  const std::int64_t pending = add_engine_limits(file, run);
  map jetstream = run.jetstream.passed;
  add_default_memory_store(jetstream, inputs.default_memory_store);
  // Release 2.9 lacks the option and always has this interval, which turns group commit off.
  std::erase_if(jetstream, [&inputs](const entry& field) {
    const auto* const text = field.content.as<std::string>();
    return inputs.version < engine_version{2, 10, 0} && field.key == "sync_interval" &&
           text != nullptr && *text == "2m";
  });
  put(jetstream, "store_dir", inputs.store_dir);
  if (!run.jetstream.domain.empty()) put(jetstream, "domain", run.jetstream.domain);
  put(file, "jetstream", std::move(jetstream));
  add_logins(file, run, inputs);
  if (has_clustered_engine(run)) put(file, "cluster", engine_cluster_block(run, inputs));
  return {file_text(file), std::min(pending, engine_payload_max)};
}

}  // namespace wirebird::config
