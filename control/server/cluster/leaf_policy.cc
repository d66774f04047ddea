#include "control/server/cluster/leaf_policy.hh"

#include "control/config/file/file_reader.hh"
#include "control/jwt/keys.hh"
#include "control/server/cluster/client_urls.hh"
#include "control/server/network/identity.hh"
#include "dataplane/broker/types/leaf_rules.hh"
#include "protocol/url.hh"

#include <algorithm>
#include <string>
#include <utility>

namespace wirebird::agent {

namespace {

/// Escaped, it still fits one command to a worker.
constexpr std::size_t credentials_bytes_max = 10 * 1024;
/// wirebird-control gives the whole handshake no more.
constexpr duration leaf_attempt_max = std::chrono::minutes(1);

/// Runs on a worker, once for each attempt to connect that reaches a hub.
bool sign_leaf_login(protocol::leaf_connect& said, std::string_view nonce) {
  if (!said.jwt.empty()) {
    const auto found = jwt::read_credentials(std::exchange(said.jwt, {}));
    if (!found) return false;
    said.jwt = found->token;
    said.sig = found->key.sign(nonce);
  } else if (!said.nkey.empty()) {
    const auto key = jwt::key_pair::from_seed(auth::key_role::user, std::exchange(said.nkey, {}));
    if (!key) return false;
    said.nkey = key->public_text();
    said.sig = key->sign(nonce);
  }
  return true;
}

broker::leaf_remote leaf_remote_of(const config::remote_hub& from, duration dial_timeout) {
  broker::leaf_remote remote;
  protocol::assign_part<protocol::broker_remote_options>(remote, from);
  remote.needs_tls = from.has_secure_url || from.tls.has_value();
  remote.has_tls_first = from.tls && from.tls->rules.greeting_delay != duration::zero();
  if (from.dial_timeout > duration::zero()) dial_timeout = from.dial_timeout;
  remote.dial_timeout = std::min(dial_timeout, leaf_attempt_max);
  if (!from.proxy) return remote;
  const config::route_url& address = from.proxy->address;
  remote.has_proxy = true;
  if (from.proxy->tls) remote.proxy_tls_name = address.host;
  if (!address.user.empty())
    remote.proxy_login = (address.user + ":").append(address.password.reveal());
  remote.proxy_timeout = std::min(from.proxy->timeout, leaf_attempt_max);
  return remote;
}

}  // namespace

std::shared_ptr<const broker::leaf_rules> leaf_rules_of(const config::options& options,
                                                        const broker::login_rules& of_clients) {
  const config::leaf_options& from = options.leaf;
  auto rules = std::make_shared<broker::leaf_rules>();
  protocol::assign_part<protocol::broker_leaf_options>(*rules, from);
  rules->login.required = !from.users.empty() || of_clients.required;
  rules->login.timeout = from.login_time();
  if (from.users.empty() && of_clients.verdict_timeout != duration::zero())
    rules->login.verdict_timeout = std::max(of_clients.verdict_timeout, rules->login.timeout);
  const bool has_own_account = !from.account.empty() && options.authorization.is_open();
  rules->account = has_own_account ? from.account : std::string(accounts::global_name);
  rules->tls_required = from.tls.has_value();
  rules->tls_verify = from.tls && from.tls->rules.verifies_clients;
  static_cast<void>(use_advertised(from.advertise, rules->advertised_host, rules->advertised_port));
  rules->no_advertise = from.no_advertise;
  rules->cluster = options.cluster.name;
  for (const config::remote_hub& each : from.remotes)
    if (!each.is_disabled)
      rules->remotes.emplace(each.key, leaf_remote_of(each, from.dial_timeout));
  rules->sign = sign_leaf_login;
  rules->has_jetstream = options.jetstream.is_on;
  rules->domain = options.jetstream.domain;
  for (const auto& [account, domain] : options.jetstream.default_domains)
    if (domain.empty()) rules->accounts_without_domain.push_back(account);
  return rules;
}

protocol::plane::leaf_settings leaf_settings_of(const config::options& options,
                                                std::uint16_t port) {
  const config::leaf_options& from = options.leaf;
  protocol::plane::leaf_settings settings;
  protocol::assign_part<protocol::plane::leaf_block>(settings, from);
  settings.is_on = true;
  if (port != 0) {
    settings.host = from.host;
    settings.port = port;
    settings.auth_timeout = from.login_time();
    settings.tls_timeout = from.tls ? from.tls->rules.timeout : tls::default_timeout;
    settings.has_tls = from.tls.has_value();
    settings.tls_verifies = from.tls && from.tls->rules.verifies_clients;
    if (!from.no_advertise) settings.urls = std::vector{own_leaf_url(options, port)};
  }
  for (const config::remote_hub& each : from.remotes) {
    if (each.is_disabled) continue;
    const auto add = [&each](protocol::plane::keyed_list& to, const std::string& value) {
      to.push_back({each.key, value});
    };
    add(settings.remote_accounts, each.account);
    for (const config::route_url& one : each.urls)
      add(settings.remote_urls, protocol::join_host_port(one.host, one.port));
    for (const std::string& one : each.denied_imports) add(settings.denied_imports, one);
    for (const std::string& one : each.denied_exports) add(settings.denied_exports, one);
    if (each.is_ordered) add(settings.remote_flags, protocol::plane::leaf_settings::ordered_flag);
    if (each.ignores_gossip)
      add(settings.remote_flags, protocol::plane::leaf_settings::ignores_gossip_flag);
    if (each.proxy)
      add(settings.remote_proxies,
          protocol::join_host_port(each.proxy->address.host, each.proxy->address.port));
  }
  return settings;
}

void leaf_policy::use(const config::options& next) {
  remotes_ = next.leaf.remotes;
  uses_one_worker_ = !next.jetstream.is_on && !next.jetstream.domain.empty();
  const auto dialled = std::exchange(dialled_credentials_, {});
  for (const config::remote_hub& each : remotes_) {
    const auto last = dialled.find(each.key);
    if (last == dialled.end()) continue;
    dialled_credentials_.insert(*last);
    const std::string text = config::system_sources(false).open(each.credentials).value_or("");
    if (sha256(text) == last->second || !jwt::read_credentials(text)) continue;
    registry_.take_events();  // so that the registry knows a connection that has just opened
    registry_.close_if(
        protocol::link_kind::leaf,
        [&each](const route_registry::link& one) { return one.remote == each.key; }, "",
        "Credentials Changed");
  }
}

/// A URL from gossip has the login of the first configured URL that has one.
dial_terms leaf_policy::dial(const protocol::plane::dial_route& order) const {
  const auto remote = std::ranges::find(remotes_, order.remote, &config::remote_hub::key);
  if (remote == remotes_.end()) return {.connect = "{}"};
  const config::route_url* url = dialled_url(order, remote->urls);
  for (const config::route_url& each : remote->urls)
    if (url == nullptr || url->user.empty()) url = &each;
  protocol::leaf_connect said;
  said.user = url->user;
  said.pass = url->password.reveal();
  if (said.pass.empty()) said.auth_token = said.user;
  said.nkey = remote->seed.reveal();
  if (!remote->credentials.empty()) {
    said.jwt = config::system_sources(false).open(remote->credentials).value_or("");
    dialled_credentials_[remote->key] = sha256(said.jwt);
    // The worker reports it like any other invalid file.
    if (said.jwt.empty() || said.jwt.size() > credentials_bytes_max) said.jwt = "unreadable";
  }
  dial_terms parameters = with_server_names(order, remote->urls);
  parameters.connect = protocol::to_json(said);
  if (uses_one_worker_) parameters.worker = 0;
  return parameters;
}

}  // namespace wirebird::agent
