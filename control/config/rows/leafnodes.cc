#include "control/config/rows/leafnodes.hh"

#include "control/config/rows/accounts.hh"
#include "control/config/rows/address.hh"
#include "control/config/rows/allow_networks.hh"
#include "control/config/rows/authorization.hh"
#include "control/config/rows/back_pressure.hh"
#include "control/config/rows/compression.hh"
#include "control/config/rows/link_fields.hh"
#include "control/config/rows/meanings.hh"
#include "control/config/rows/tls.hh"
#include "control/config/rows/types.hh"
#include "dataplane/accounts/account.hh"
#include "protocol/route/leaf.hh"

#include <algorithm>
#include <array>
#include <memory>
#include <set>
#include <utility>

namespace wirebird::config {

namespace {

/// Takes the entries with these names out of `fields`.
map take_fields(map& fields, std::string_view names) {
  map taken;
  const auto is_wanted = [names](const entry& each) { return is_named(names, each.key); };
  std::ranges::copy_if(fields, std::back_inserter(taken), is_wanted);
  std::erase_if(fields, is_wanted);
  return taken;
}

/// As a user of clients, with `account` besides.
void read_leaf_user(reading& to, map fields, const position& where) {
  std::string account;
  for (const entry& each : take_fields(fields, "account")) read_text(to, each, account);
  const entry list{"users", {array{value{std::move(fields), where, false}}, where, false}};
  for (auth::user& one : read_users(to, list)) {
    one.account = account.empty() ? std::string(accounts::global_name) : account;
    to.into.leaf.users.push_back(std::move(one));
  }
}

void read_leaf_users(reading& to, const entry& one) {
  const auto* const list = one.content.as<array>();
  if (list == nullptr) return static_cast<void>(read_users(to, one));  // for its error
  if (list->empty()) to.error(one.content.where, "authorization names no user: leave the list out");
  for (const value& each : *list)
    if (const map* const fields = to.fields(each)) read_leaf_user(to, *fields, each.where);
  std::set<std::string_view> names;
  for (const auth::user& each : to.into.leaf.users)
    if (!names.insert(each.name).second)
      to.error(one.content.where,
               "duplicate user " + quoted(each.name) + " detected in leafnode authorization");
}

std::optional<value> leaf_login_time(const leaf_options& of) {
  return as_value(of.login_time());
}

value leaf_users_value(const leaf_options& of) {
  constexpr std::size_t first_number = 1'000'001;  // behind the passwords of clients
  array users;
  for (const auth::user& one : of.users) {
    users.push_back(user_value(one, first_number + users.size()));
    std::get<map>(users.back().content).push_back({"account", {one.account}});
  }
  return {std::move(users)};
}

/// read_leaf_login() passes the fields with `read_nothing` to the rows of the logins of clients.
constexpr auto leaf_login_rows = rows_for<leaf_options>({
    {"timeout", custom<read_nothing, leaf_login_time>("seconds or duration"),
     "Time to log in; with TLS the default is the TLS timeout plus 1s"},
    {"account", as_text<&leaf_options::account>, "Account that the leaf nodes join", omit_default,
     defaults_to(accounts::global_name)},
    {"users", custom<read_nothing, leaf_users_value>("list of blocks"),
     "Several users; each may have a field account", user_fields, omit_default},
    {"user username", unprinted<read_nothing>("text"), "Name of the user"},
    {"password pass", unprinted<read_nothing>("text"), "Password, in clear or as a bcrypt hash"},
    {"nkey", unprinted<read_nothing>("text"),
     "Public key of the user, in place of name and password"},
    {"proxy_required", unprinted<read_nothing>("boolean"),
     "Admit only connections that a trusted proxy has signed"},
});
constexpr block_of<leaf_options> leaf_login_fields("Leaf Authorization", leaf_login_rows);

void read_leaf_login(reading& to, const entry& one) {
  const map* const given = to.fields(one.content);
  if (given == nullptr) return;
  const position& where = one.content.where;
  leaf_options& into = to.into.leaf;
  into.users.clear();
  map fields = *given;
  const map lists = take_fields(fields, "users");
  map single = take_fields(fields, "user username pass password nkey");
  const map account = take_fields(fields, "account");
  leaf_login_fields.read(to, account, into);
  bool requires_proxy = false;
  if (!lists.empty() || !single.empty())
    for (const entry& each : take_fields(fields, "proxy_required"))
      read_boolean_or_variable(to, each, requires_proxy);
  into.auth_timeout = read_login_block(to, take_fields(fields, "timeout proxy_required")).timeout;
  leaf_login_fields.read(to, fields, into);
  if (!lists.empty())
    std::erase_if(single, [](const entry& each) { return each.content.is_variable; });
  if (!lists.empty() && !single.empty())
    return to.error(where, "can not have a single user/pass and a users array");
  for (const entry& each : lists) read_leaf_users(to, each);
  if (!single.empty()) {
    single.insert(single.end(), account.begin(), account.end());
    read_leaf_user(to, std::move(single), where);
  }
  for (auth::user& each : into.users) each.requires_proxy = each.requires_proxy || requires_proxy;
}

void check_leaf_login_change(reload_plan& plan, const options& now, const options& next) {
  if (!now.leaf.users.empty() && next.leaf.users.empty())
    plan.refuse(
        "leaf nodes would have no users of their own any more: is an included file empty? If you "
        "mean that, restart the server");
  const auto has_same_password = [](const auth::user& one, const auth::user& other) {
    return one.password.reveal() == other.password.reveal();
  };
  if (printed(leaf_login_fields.print(now.leaf)) == printed(leaf_login_fields.print(next.leaf)) &&
      std::ranges::equal(now.leaf.users, next.leaf.users, has_same_password))
    return;
  plan.add_change("Reloaded: LeafNode authorization");
  plan.logins_change = true;
}

void read_leaf_tls(reading& to, const entry& one) {
  const auto& block = to.into.leaf.tls = read_tls_block(to, one, tls_use::client);
  if (block && block->certificates.empty())
    to.error(one.content.where, "tls of leafnodes needs cert_file and key_file");
}

void check_leaf_tls_change(reload_plan& plan, const options& now, const options& next) {
  judge_tls_block(plan, "LeafNode TLS", now.leaf.tls, next.leaf.tls);
  if (next.leaf.tls && (!now.leaf.tls || now.leaf.tls->maps_users != next.leaf.tls->maps_users))
    plan.logins_change = true;
}

void read_leaf_version(reading& to, const entry& one, std::string& text) {
  read_text(to, one, text);
  const auto version = protocol::read_version(text);
  if (!text.empty() && !version)
    to.error(one.content.where, "invalid leafnode's minimum version: " + quoted(text));
  else if (version && *version < std::array{2U, 8U, 0U})  // older ones do not say theirs
    to.error(one.content.where, "the minimum version should be at least 2.8.0");
}

void read_leaf_reconnect(reading& to, const entry& one, duration& pause) {
  if (const auto* const seconds = one.content.as<std::int64_t>(); seconds && *seconds >= 0)
    pause = std::chrono::seconds(std::clamp<std::int64_t>(*seconds, 1, 1'000'000));
  else
    read_deadline(to, one, pause, leaf_options().reconnect);
}

constexpr auto leaf_rows = rows_for<options, &options::leaf>({
    {"host net", as_text<&leaf_options::host>, "Address for leaf nodes",
     refused_as("LeafNode host"),
     compared_as<canonical_host, &options::leaf, &listener_options::host>},
    {"port", as_port,
     "Port for leaf nodes, usually 7422; the WebSocket listener then accepts them too",
     refused_as("LeafNode port")},
    {"listen", as_listen<&options::leaf>, "Host and port in one"},
    {"allow_networks", as_allow_networks,
     "Networks from which leaf nodes may connect (default: all)", for_new_connections,
     omit_default},
    {"advertise leafnode_advertise", as_text<&leaf_options::advertise>,
     "host[:port] that leaf nodes dial"},
    {"no_advertise", as_boolean<&leaf_options::no_advertise>,
     "Do not tell leaf nodes the addresses of this server and its cluster"},
    {"authorization authentication",
     custom<read_leaf_login, &leaf_login_fields, &options::leaf>("block"),
     "Users of leaf nodes (default: those of clients)",
     judged_by(check_leaf_login_change, "changes")},
    {"allow_no_auth_user",
     as_boolean<&options::authorization, &auth::rules::allows_leaf_no_auth_user>,
     "A leaf node without credentials logs in as no_auth_user", refused},
    {"allow_mqtt_subjects", as_boolean<&leaf_options::allows_mqtt_subjects>,
     "All $MQTT subjects pass the allow lists of leaf connections", refused},
    {"tls", custom<read_leaf_tls, tls_value, &leaf_options::tls>("block"),
     "TLS on the port for leaf nodes", judged_by(check_leaf_tls_change, "changes"), tls_fields},
    {"min_version minimum_version", read_by<read_leaf_version, &leaf_options::min_version>("text"),
     "Oldest nats-server release that may connect"},
    {"isolate_leafnode_interest isolate", as_boolean<&leaf_options::isolates>,
     "Leaf nodes that connect do not learn each other's subscriptions"},
    {"remotes", custom<read_leaf_remotes, leaf_remotes_value>("list of blocks"),
     "Hubs to connect to", judged_by(check_leaf_remotes_change, "changes"), leaf_remote_fields},
    {"reconnect reconnect_delay reconnect_interval",
     read_by<read_leaf_reconnect, &leaf_options::reconnect>("seconds or duration"),
     "Pause between attempts to connect to a remote"},
    {"compression",
     as_compression<protocol::compression_mode::automatic, &leaf_options::compression>,
     "Of accepted connections: off, accept, s2_fast, s2_better, s2_best or s2_auto (true)",
     compression_fields, lenient},
    {"back_pressure", as_back_pressure<&options::limits, &client_limits::leaf_back_pressure>,
     "Publishers wait for slow subscribers at Wirebird peers; applies to new connections",
     omit_default, unless_variable},
    {"write_deadline", as_seconds_or_duration<&leaf_options::write_deadline>,
     "Time for a leaf connection to take its output (0: as for clients; 60s if that is 10s)",
     lenient},
    {"write_timeout", as_write_timeout<&leaf_options::write_timeout>, write_timeout_help},
    {"dial_timeout", as_seconds_or_duration<&leaf_options::dial_timeout>,
     "Time for the TCP connection to a remote (0: 1s); 1m at most", lenient},
});

/// With operators, accounts arrive later.
result<> check_leaf(const options& run) {
  if (auto checked = check_advertise(run.leaf.advertise, "leafnode", "LeafNode"); !checked)
    return checked;
  const auto is_unknown = [&run](const std::string& name) {
    return !name.empty() && !run.operators.is_on() && !has_account(run, name);
  };
  for (const remote_hub& each : run.leaf.remotes) {
    if (is_unknown(each.account))
      return std::unexpected("cannot find local account " + quoted(each.account) +
                             " specified in leafnode remote");
    if (run.operators.is_on() && !auth::read_nkey(auth::key_role::account, each.account))
      return std::unexpected(
          "operator mode requires account nkeys in remotes. Please add an `account` key to "
          "each remote in your `leafnodes` section");
  }
  std::vector<std::string> named{run.leaf.account};
  for (const auth::user& each : run.leaf.users) named.push_back(each.account);
  if (const auto lacking = std::ranges::find_if(named, is_unknown); lacking != named.end())
    return std::unexpected("cannot find account " + quoted(*lacking) +
                           " specified in leafnode authorization");
  if (run.operators.is_on() && !run.leaf.users.empty())
    return std::unexpected("operator mode does not allow specifying users in leafnode config");
  return {};
}

void settle_leaf_logins(options& run) {
  std::uint8_t certified = 0;
  if (run.leaf.tls && run.leaf.tls->maps_users) certified |= auth::leafnode;
  if (run.websocket.tls && run.websocket.tls->maps_users) certified |= auth::leafnode_websocket;
  if (run.leaf.users.empty()) {
    run.authorization.kinds_by_certificate |= certified;
    if (run.authorization.is_open() && !run.leaf.account.empty())
      run.notes.push_back("leaf nodes join the account " + run.leaf.account + " without a login");
    return;
  }
  auto own = std::make_shared<auth::rules>();
  own->users = run.leaf.users;
  own->kinds_by_certificate = certified;
  own->allows_users_without_password = run.authorization.allows_users_without_password;
  own->proxies = run.authorization.proxies;
  own->timeout = run.leaf.login_time();
  run.authorization.leaf = std::move(own);
}

}  // namespace

constexpr option_table leaf_table{"Leaf Node Options",
                                  "leafnodes",
                                  leaf_rows,
                                  applied_as("Reloaded: LeafNode"),
                                  "leaf",
                                  [](const options& of) { return of.leaf.is_on(); }};

bool drop_faulty_leaf_nodes(options& run, const std::string& error) {
  if (!run.ignore_unsupported) return false;
  run.notes.push_back("starting without leaf nodes because of ignore_unsupported: " + error);
  run.leaf = {};
  run.authorization.leaf = nullptr;
  return true;
}

result<> settle_leaf_nodes(reading& to) {
  options& run = to.into;
  leaf_options& asked = run.leaf;
  if (asked.host.empty()) asked.host = leaf_options().host;
  if (!to.leaf_errors.empty()) {
    if (!drop_faulty_leaf_nodes(run, to.leaf_errors.front()))
      to.errors.insert(to.errors.end(), to.leaf_errors.begin(), to.leaf_errors.end());
    return {};
  }
  if (!asked.is_on()) return {};
  if (auto checked = check_leaf(run); !checked)
    return drop_faulty_leaf_nodes(run, checked.error()) ? result<>() : checked;
  if (asked.port) settle_leaf_logins(run);
  for (const remote_hub& each : asked.remotes) {
    if (!each.tls) asked.usual_remote_tls.emplace();
    if (each.tls && !each.tls->rules.verifies_servers)  // nats-server's words
      run.notes.emplace_back(
          "TLS certificate chain and hostname of solicited leafnodes will not be verified. DO NOT "
          "USE IN PRODUCTION!");
  }
  return {};
}

}  // namespace wirebird::config
