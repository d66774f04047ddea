// The list `remotes` in the block `leafnodes`.
#include "control/config/host_port.hh"
#include "control/config/rows/authorization.hh"
#include "control/config/rows/compression.hh"
#include "control/config/rows/leafnodes.hh"
#include "control/config/rows/link_fields.hh"
#include "control/config/rows/tls.hh"
#include "control/config/rows/types.hh"
#include "control/config/url.hh"
#include "control/jwt/keys.hh"
#include "dataplane/accounts/account.hh"
#include "protocol/route/leaf.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <utility>

namespace wirebird::config {

namespace {

/// So that the settings fit the memory that wirebird-control reads.
constexpr std::size_t leaf_remotes_max = 1024;

struct remote_switch {
  std::string_view names;
  bool remote_hub::*field;
};
constexpr std::array remote_switches{
    remote_switch{"hub", &remote_hub::is_hub},
    remote_switch{"no_randomize dont_randomize", &remote_hub::is_ordered},
    remote_switch{"ignore_discovered_servers", &remote_hub::ignores_gossip},
    remote_switch{"ws_no_masking websocket_no_masking", &remote_hub::asks_for_no_masking},
    remote_switch{"isolate_leafnode_interest isolate", &remote_hub::is_isolated},
    remote_switch{"request_isolation", &remote_hub::asks_for_isolation},
    remote_switch{"disabled", &remote_hub::is_disabled},
};

/// Calls `read` for a text, or for each element of a list.
void for_each_text(reading& to, const value& written,
                   const std::function<void(const position&, std::string)>& read) {
  const auto* const list = written.as<array>();
  for (const value& each : list == nullptr ? std::span(&written, 1) : std::span(*list))
    if (auto text = to.text(each)) read(each.where, std::move(*text));
}

std::string path_of_url(std::string_view text) {
  const std::size_t authority = text.find("//");
  text = text.substr(0, text.find_first_of("?#"));
  const std::size_t begin = authority == text.npos ? text.npos : text.find('/', authority + 2);
  if (begin == text.npos) return "";
  text = text.substr(begin, text.find_last_not_of("/ \t\r\n") + 1 - std::min(begin, text.size()));
  return text.find_first_not_of("/ \t\r\n") == text.npos ? "" : std::string(text);
}

void read_remote_url(reading& to, const position& where, const std::string& text,
                     remote_hub& into) {
  std::optional<route_url> made = read_link_url(to, where, text, "leafnode");
  if (!made) return;
  const url parts = parse_url(made->text);
  if (parts.host.empty())
    return to.error(where, "leafnode url has no host: write nats://HOST:PORT");
  const bool is_websocket = parts.scheme == "ws" || parts.scheme == "wss";
  if (!into.urls.empty() && is_websocket != into.is_websocket)
    to.error(where,
             "remote leaf node configuration cannot have a mix of websocket and "
             "non-websocket urls");
  if (const auto address = split_host_port(parts.host);
      address && address->port.value_or("").empty())
    made->port = protocol::default_leaf_port;
  if (made->port == 0) to.error(where, "leafnode url " + made->text + " has an invalid port");
  const std::string path = is_websocket ? path_of_url(text) : "";
  if (path.find_first_of(" \t") != path.npos) to.error(where, "leafnode url has a blank");
  into.is_websocket = is_websocket;
  into.has_secure_url = into.has_secure_url || parts.scheme == "tls" || parts.scheme == "wss";
  into.urls.push_back(std::move(*made));
  into.paths.push_back(path);
}

void read_denied(reading& to, const entry& one, std::vector<std::string>& into) {
  for_each_text(to, one.content, [&](const position& where, std::string subject) {
    if (!protocol::is_valid_subscription(subject))
      to.error(where, "subject " + quoted(subject) + " is not a valid subject");
    into.push_back(std::move(subject));
  });
}

void read_remote_seed(reading& to, const entry& one, remote_hub& into) {
  std::string seed = to.text(one.content).value_or("");
  if (!jwt::key_pair::from_seed(auth::key_role::user, seed))
    to.error(one.content.where, "invalid nkey: the seed of a user is needed, which begins with SU");
  into.seed = auth::secret(std::move(seed));
}

/// Earlier releases accepted any value.
void read_remote_deflate(reading& to, const entry& one, remote_hub& into) {
  const std::size_t first_error = to.errors.size();
  read_boolean(to, one, into.asks_for_deflate);
  excuse_errors_from(to, first_error);
}

/// Earlier releases accepted any value.
void read_remote_migration(reading& to, const entry& one, remote_hub& into) {
  const std::size_t first_error = to.errors.size();
  const map* const fields = one.content.as<map>();
  bool migrates = fields != nullptr;
  duration delay{};
  if (fields == nullptr) {
    read_boolean(to, one, migrates);
  } else {
    for (const entry& field : *fields) {
      if (is_named("leader_migrate_delay", field.key))
        read_seconds_or_duration(to, field, delay);
      else
        to.without_effect(field, "the only field is leader_migrate_delay");
    }
  }
  into.migrate_delay = migrates ? std::optional(delay) : std::nullopt;
  excuse_errors_from(to, first_error);
}

void read_remote_field(reading& to, const entry& one, remote_hub& into) {
  const auto is = [&one](std::string_view names) { return is_named(names, one.key); };
  if (const auto* const known = std::ranges::find_if(remote_switches, is, &remote_switch::names);
      known != remote_switches.end())
    read_boolean(to, one, into.*known->field);
  else if (is("url urls"))
    for_each_text(to, one.content, [&](const position& where, const std::string& text) {
      read_remote_url(to, where, text, into);
    });
  else if (is("account local"))
    read_text(to, one, into.account);
  else if (is("creds credentials"))
    read_text(to, one, into.credentials);
  else if (is("nkey seed"))
    read_remote_seed(to, one, into);
  else if (is("tls"))
    into.tls = read_tls_block(to, one, tls_use::client);
  else if (is("deny_imports deny_import"))
    read_denied(to, one, into.denied_imports);
  else if (is("deny_exports deny_export"))
    read_denied(to, one, into.denied_exports);
  else if (is("first_info_timeout"))
    read_deadline(to, one, into.first_info_timeout, remote_hub().first_info_timeout);
  else if (is("dial_timeout"))
    read_seconds_or_duration(to, one, into.dial_timeout);
  else if (is("compression"))
    read_compression(to, one, protocol::compression_mode::automatic, into.compression);
  else if (is("ws_compress ws_compression websocket_compress websocket_compression"))
    read_remote_deflate(to, one, into);
  else if (is("jetstream_cluster_migrate js_cluster_migrate"))
    read_remote_migration(to, one, into);
  else if (is("proxy"))
    into.proxy = read_leaf_proxy(to, one);
  else
    to.unknown(one);
}

/// Passwords are left out, because wirebird-control sees the key.
std::string identity_of(const remote_hub& one) {
  std::string text = one.account + "\n" + one.credentials + "\n";
  text.append(one.seed.reveal());
  if (one.proxy) text.append("\n").append(one.proxy->address.text);
  for (const route_url& each : one.urls) text += "\n" + each.user + "@" + each.text;
  return std::to_string(std::hash<std::string>()(text));
}

value remote_value(const remote_hub& one, std::size_t& secrets) {
  array urls;
  for (const route_url& each : one.urls)
    urls.push_back(each.user.empty() && each.password.empty()
                       ? value{each.text, {}, false}
                       : value{"LEAF_URL_" + std::to_string(++secrets), {}, true});
  map fields{{"urls", {std::move(urls), {}, false}},
             {"account", *as_value(one.account)},
             {"first_info_timeout", *as_value(one.first_info_timeout)}};
  const auto add_unless_empty = [&fields](const char* name, const auto& content) {
    if (!content.empty()) fields.push_back({name, *as_value(content)});
  };
  add_unless_empty("credentials", one.credentials);
  add_unless_empty("deny_imports", one.denied_imports);
  add_unless_empty("deny_exports", one.denied_exports);
  if (!one.seed.empty())
    fields.push_back({"nkey", secret_value(one.seed, "LEAF_SEED_" + std::to_string(++secrets))});
  if (one.dial_timeout != duration::zero())
    fields.push_back({"dial_timeout", *as_value(one.dial_timeout)});
  if (one.migrate_delay) {
    map migration{{"leader_migrate_delay", *as_value(*one.migrate_delay)}};
    fields.push_back({"js_cluster_migrate", {std::move(migration), {}, false}});
  }
  if (one.tls) fields.push_back({"tls", *tls_value(one.tls)});
  if (is_on(one.compression.mode))
    fields.push_back({"compression", compression_value(one.compression)});
  if (one.asks_for_deflate) fields.push_back({"ws_compression", *as_value(true)});
  if (one.proxy)
    fields.push_back({"proxy", leaf_proxy_value(*one.proxy, "LEAF_PROXY_PASSWORD_" +
                                                                std::to_string(++secrets))});
  for (const auto& [names, field] : remote_switches)
    if (one.*field)
      fields.push_back({std::string(names.substr(0, names.find(' '))), *as_value(true)});
  return {std::move(fields), {}, false};
}

}  // namespace

void read_leaf_remotes(reading& to, const entry& one) {
  const auto* const list = one.content.as<array>();
  if (list == nullptr)
    return to.error(one.content.where, "Expected remotes field to be an array, got " +
                                           std::string(type_name(one.content)));
  if (list->size() > leaf_remotes_max)
    return to.error(one.content.where,
                    "more than " + std::to_string(leaf_remotes_max) + " remotes are listed");
  std::vector<remote_hub>& remotes = to.into.leaf.remotes;
  remotes.clear();
  std::map<std::string, unsigned> occurrences;
  for (const value& each : *list) {
    const map* const fields = each.as<map>();
    if (fields == nullptr) {
      to.error(each.where, "a remote must be a block: write { url: \"nats://HOST:PORT\" }");
      continue;
    }
    remote_hub& made = remotes.emplace_back();
    const std::size_t errors = to.errors.size();
    for (const entry& field : *fields) read_remote_field(to, field, made);
    if (made.urls.empty() && errors == to.errors.size())
      to.error(each.where, "remote leaf node has no url");
    if (made.account.empty()) made.account = accounts::global_name;
    const std::string identity = identity_of(made);
    made.key = identity + "." + std::to_string(++occurrences[identity]);
  }
}

std::optional<value> leaf_remotes_value(const options& of) {
  array list;
  std::size_t secrets = 0;
  for (const remote_hub& each : of.leaf.remotes) list.push_back(remote_value(each, secrets));
  return value{std::move(list), {}, false};
}

void judge_leaf_remotes(reload_plan& plan, const options& now, const options& next) {
  const auto is_same = [](const remote_hub& one, const remote_hub& other) {
    return one.key == other.key && std::ranges::equal(one.urls, other.urls, is_same_url) &&
           (!one.proxy || !other.proxy || is_same_url(one.proxy->address, other.proxy->address));
  };
  if (!std::ranges::equal(now.leaf.remotes, next.leaf.remotes, is_same) ||
      printed(*leaf_remotes_value(now)) != printed(*leaf_remotes_value(next)))
    plan.add_change("Reloaded: LeafNode remotes");
  for (const remote_hub& each : next.leaf.remotes)
    if (const auto last = std::ranges::find(now.leaf.remotes, each.key, &remote_hub::key);
        last != now.leaf.remotes.end())
      judge_tls_block(plan, "tls of a leafnode remote", last->tls, each.tls);
}

}  // namespace wirebird::config
