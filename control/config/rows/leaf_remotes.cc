// The list `remotes` in the block `leafnodes`.
#include "control/config/rows/compression.hh"
#include "control/config/rows/leafnodes.hh"
#include "control/config/rows/link_fields.hh"
#include "control/config/rows/permissions.hh"
#include "control/config/rows/tls.hh"
#include "control/config/rows/types.hh"
#include "control/jwt/keys.hh"
#include "dataplane/accounts/account.hh"
#include "protocol/route/leaf.hh"
#include "protocol/subject.hh"
#include "protocol/url.hh"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

namespace wirebird::config {

namespace {

/// So that the settings fit the memory that wirebird-control reads.
constexpr std::size_t leaf_remotes_max = 1024;

std::string path_of_url(std::string_view text) {
  text = protocol::split_url(text).rest;
  text = text.substr(0, text.find_first_of("?#"));
  return std::string(text.substr(0, text.find_last_not_of("/ \t\r\n") + 1));
}

void read_remote_url(reading& to, const position& where, const std::string& text,
                     const std::string& name, remote_hub& into) {
  std::optional<route_url> parsed_url = read_link_url(to, where, text, name);
  if (!parsed_url) return;
  const protocol::url parts = protocol::parse_url(parsed_url->text);
  if (parts.host.empty()) return to.error(where, name + " has no host: write nats://HOST:PORT");
  const bool is_websocket = parts.scheme == "ws" || parts.scheme == "wss";
  if (!into.urls.empty() && is_websocket != into.is_websocket)
    to.error(where,
             "remote leaf node configuration cannot have a mix of websocket and "
             "non-websocket urls");
  if (const auto address = protocol::split_authority(parts.host);
      address.error.empty() && address.port.value_or("").empty())
    parsed_url->port = protocol::default_leaf_port;
  if (parsed_url->port == 0) to.error(where, name + " has an invalid port");
  const std::string path = is_websocket ? path_of_url(text) : "";
  if (path.find_first_of(" \t") != path.npos) to.error(where, name + " has a blank");
  into.is_websocket = is_websocket;
  into.has_secure_url = into.has_secure_url || parts.scheme == "tls" || parts.scheme == "wss";
  into.urls.push_back(std::move(*parsed_url));
  into.paths.push_back(path);
}

void read_remote_urls(reading& to, const entry& one, remote_hub& into) {
  std::size_t number = 0;
  for (const value& each : elements_of(one.content)) {
    const std::string name = url_name("leafnode", ++number);
    if (const auto text = to.text(each)) read_remote_url(to, each.where, *text, name, into);
  }
}

value remote_urls_value(const remote_hub& of) {
  array urls;
  for (const route_url& each : of.urls) urls.push_back(link_url_value(each, "LEAF_URL_"));
  return {std::move(urls)};
}

void read_denied(reading& to, const entry& one, std::vector<std::string>& into) {
  for (const value& each : elements_of(one.content)) {
    const auto subject = to.text(each);
    if (subject && !protocol::is_valid_subscription(into.emplace_back(*subject)))
      to.error(each.where, "subject " + quoted(*subject) + " is not a valid subject");
    if (subject) refuse_literal_token(to, each.where, *subject);
  }
}

void read_remote_seed(reading& to, const entry& one, remote_hub& into) {
  std::string seed = to.text(one.content).value_or("");
  if (!jwt::key_pair::from_seed(auth::key_role::user, seed))
    to.error(one.content.where, "invalid nkey: the seed of a user is needed, which begins with SU");
  into.seed = auth::secret(std::move(seed));
}

value remote_seed_value(const remote_hub& of) {
  return secret_value(of.seed, "LEAF_SEED_");
}

constexpr auto migration_rows = rows_for<duration>({
    {"leader_migrate_delay", as_seconds_or_duration<>, "Time that the remote may be down"},
});
constexpr block_of<duration> migration_fields("Leader Migration", migration_rows);

void read_migration(reading& to, const entry& one, std::optional<duration>& delay) {
  delay.emplace();
  if (const map* const fields = one.content.as<map>()) {
    for (const entry& field : *fields)
      if (!migration_fields.read_field(to, field, *delay))
        to.without_effect(field, "the only field is leader_migrate_delay");
  } else if (to.boolean(one.content) != true) {
    delay.reset();
  }
}

std::optional<value> remote_compression(const protocol::compression_settings& of) {
  return is_on(of.mode) ? std::optional(compression_value(of)) : std::nullopt;
}

constexpr auto leaf_remote_rows = rows_for<remote_hub>({
    {"urls url", custom<read_remote_urls, remote_urls_value>("URL or list"),
     "Servers of one hub, as SCHEME://[user:password@]host[:port] with nats, tls, ws or wss"},
    {"account local", as_text<&remote_hub::account>, "Account of this server that is connected",
     defaults_to(accounts::global_name)},
    {"first_info_timeout", as_deadline<&remote_hub::first_info_timeout>,
     "Time for the hub's first INFO"},
    {"credentials creds", named("path", as_text<&remote_hub::credentials>),
     "File with a user token and its seed", omit_default},
    {"deny_imports deny_import",
     read_by<read_denied, &remote_hub::denied_imports>("subject or list"),
     "Subjects whose messages the hub does not send", omit_default},
    {"deny_exports deny_export",
     read_by<read_denied, &remote_hub::denied_exports>("subject or list"),
     "Subjects whose messages the hub does not get", omit_default},
    {"nkey seed", custom<read_remote_seed, remote_seed_value>("text"), "Seed of a user's nkey",
     omit_default},
    {"dial_timeout", as_seconds_or_duration<&remote_hub::dial_timeout>,
     "Time for the TCP connection (default: as in the block leafnodes)", omit_default},
    {"js_cluster_migrate jetstream_cluster_migrate",
     custom<read_migration, &migration_fields, &remote_hub::migrate_delay>("boolean or block"),
     "Lead no stream or consumer of the account while this remote is down", lenient},
    {"tls", as_tls<tls_use::client, &remote_hub::tls>,
     "Certificates for the connection; the hub then has to use TLS", tls_fields},
    {"compression",
     custom<read_compression_as<protocol::compression_mode::automatic>, remote_compression,
            &remote_hub::compression>("mode or block"),
     "off, accept, s2_fast, s2_better, s2_best or s2_auto (true)", compression_fields, lenient,
     defaults_to("off")},
    {"ws_compression ws_compress websocket_compression websocket_compress",
     as_boolean<&remote_hub::asks_for_deflate>, "Ask a WebSocket hub for permessage-deflate",
     lenient, omit_default},
    {"proxy", custom<read_leaf_proxy, leaf_proxy_value, &remote_hub::proxy>("block"),
     "HTTP proxy through which the hub is dialled", leaf_proxy_fields},
    {"hub", as_boolean<&remote_hub::is_hub>, "This server is the hub, although it dials",
     omit_default},
    {"no_randomize dont_randomize", as_boolean<&remote_hub::is_ordered>,
     "Try the URLs in their order", omit_default},
    {"ignore_discovered_servers", as_boolean<&remote_hub::ignores_gossip>,
     "Dial no servers that the hub announces", omit_default},
    {"ws_no_masking websocket_no_masking", as_boolean<&remote_hub::asks_for_no_masking>,
     "Send WebSocket frames without a mask if the hub agrees", omit_default},
    {"isolate_leafnode_interest isolate", as_boolean<&remote_hub::is_isolated>,
     "The hub does not learn the subscriptions of this server's leaf nodes", omit_default},
    {"request_isolation", as_boolean<&remote_hub::asks_for_isolation>,
     "Ask the hub not to send the subscriptions of its other leaf nodes", omit_default},
    {"disabled", as_boolean<&remote_hub::is_disabled>, "Do not connect", omit_default},
});

/// Passwords are left out, because wirebird-control sees the key.
std::string identity_of(const remote_hub& one) {
  std::string text = one.account + "\n" + one.credentials + "\n";
  text.append(one.seed.reveal());
  if (one.proxy) text.append("\n").append(one.proxy->address.text);
  for (const route_url& each : one.urls) text += "\n" + each.user + "@" + each.text;
  return std::to_string(std::hash<std::string>()(text));
}

}  // namespace

constexpr block_of<remote_hub> leaf_remote_fields("Leaf Remote", leaf_remote_rows);

void read_leaf_remotes(reading& to, const entry& one) {
  const auto* const list = to.expect<array>(one.content, "Expected remotes field to be an array");
  if (list == nullptr) return;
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
    remote_hub& hub = remotes.emplace_back();
    const std::size_t errors = to.errors.size();
    leaf_remote_fields.read(to, *fields, hub);
    if (hub.urls.empty() && errors == to.errors.size())
      to.error(each.where, "remote leaf node has no url");
    if (hub.account.empty()) hub.account = accounts::global_name;
    const std::string identity = identity_of(hub);
    hub.key = identity + "." + std::to_string(++occurrences[identity]);
  }
}

std::optional<value> leaf_remotes_value(const options& of) {
  return with_numbered_secrets(*print_with<&leaf_remote_fields>(of.leaf.remotes));
}

void check_leaf_remotes_change(reload_plan& plan, const options& now, const options& next) {
  const auto is_same = [](const remote_hub& one, const remote_hub& other) {
    return one.key == other.key && std::ranges::equal(one.urls, other.urls, is_same_url) &&
           (!one.proxy || !other.proxy || is_same_url(one.proxy->address, other.proxy->address));
  };
  if (!std::ranges::equal(now.leaf.remotes, next.leaf.remotes, is_same) ||
      printed(*leaf_remotes_value(now)) != printed(*leaf_remotes_value(next)))
    plan.add_change("Reloaded: LeafNode remotes");
  for (const remote_hub& each : next.leaf.remotes)
    if (const auto last = std::ranges::find(now.leaf.remotes, each.key, &remote_hub::key);
        last != now.leaf.remotes.end()) {
      judge_tls_block(plan, "tls of a leafnode remote", last->tls, each.tls);
      if (last->proxy && each.proxy)
        judge_tls_block(plan, "tls of a leafnode proxy", last->proxy->tls, each.proxy->tls);
    }
}

}  // namespace wirebird::config
