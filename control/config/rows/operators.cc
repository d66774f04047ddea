// Operator mode: `operator`, `resolver` and the options beside them. config/operators.hh reads the
// operator tokens and checks the combination.
#include "control/config/duration.hh"
#include "control/config/file/file_reader.hh"
#include "control/config/rows/meanings.hh"
#include "control/config/rows/tls.hh"
#include "control/config/rows/types.hh"
#include "control/jwt/claims.hh"
#include "protocol/credentials/nkey.hh"
#include "protocol/url.hh"

#include <algorithm>
#include <utility>

namespace wirebird::config {

namespace {

bool is_switched_off(const entry& one) {
  const auto* const truth = one.content.as<bool>();
  return truth != nullptr && !*truth;
}

/// One text or a list of texts. An empty one is an error, because it may have lost its content and
/// would leave the server more open than intended.
std::vector<std::string> read_guard_texts(reading& to, const entry& one) {
  if (!is_nothing(one.content)) return read_texts(to, one);
  if (!is_switched_off(one))
    to.error(one.content.where, one.key + " is empty: leave it out if it is not wanted");
  return {};
}

std::vector<std::string> read_public_keys(reading& to, const entry& one, auth::key_role role) {
  std::vector<std::string> keys = read_guard_texts(to, one);
  for (const std::string& each : keys)
    if (!auth::read_nkey(role, each))
      to.error(one.content.where,
               one.key + ": " + jwt::excerpt(each.substr(0, 8)) + "... is not a valid public " +
                   (role == auth::key_role::op ? "operator" : "account") + " nkey");
  std::ranges::sort(keys);
  return keys;
}

void read_operators(reading& to, const entry& one) {
  // Files use these names for variables.
  if (one.content.is_variable && is_named("root_operator root_operators", one.key)) return;
  to.into.operators.sources = read_guard_texts(to, one);
}

void read_trusted_keys(reading& to, const entry& one) {
  to.into.operators.trusted_keys = read_public_keys(to, one, auth::key_role::op);
}

void read_pinned_accounts(reading& to, const entry& one) {
  const auto* const list = one.content.as<array>();
  if (list != nullptr && list->empty()) return;
  to.into.operators.pinned_accounts = read_public_keys(to, one, auth::key_role::account);
}

/// returns: the address in `URL(address)`, which may be quoted; nothing for any other text.
std::optional<std::string> resolver_url_in(std::string_view text) {
  constexpr std::string_view padding = " \t\"";
  constexpr std::size_t word = 3;
  text = text.substr(0, text.find_last_not_of(" \t") + 1);
  if (text.size() < word + 2 || !is_named("url", text.substr(0, word)) || text[word] != '(' ||
      text.back() != ')')
    return std::nullopt;
  text = text.substr(word + 1, text.size() - word - 2);
  text.remove_prefix(std::min(text.find_first_not_of(padding), text.size()));
  return std::string(text.substr(0, text.find_last_not_of(padding) + 1));
}

void read_resolver_text(reading& to, const value& from, const std::string& text) {
  resolver_options& resolver = to.into.operators.resolver;
  if (const auto address = resolver_url_in(text)) {
    const protocol::url parsed = protocol::parse_url(*address);
    if (!parsed.error.empty() || parsed.host.empty() || !is_named("http https", parsed.scheme))
      to.error(from.where, "error parsing account resolver: the URL needs http:// or https://");
    resolver.kind = resolver_kind::url;
    resolver.url = *address;
  } else if (is_named("mem memory", text)) {
    resolver.kind = resolver_kind::memory;
  }
}

/// Zero is the default.
void read_resolver_duration(reading& to, const entry& field, duration& into) {
  const auto text = to.text(field.content);
  if (!text) return;
  const auto parsed = parse_duration(*text);
  if (!parsed)
    to.error(field.content.where, parsed.error());
  else if (*parsed < duration::zero())
    to.error(field.content.where, "resolver " + field.key + " can not be negative");
  else if (*parsed > duration::zero())
    into = std::min<duration>(*parsed, std::chrono::years(10));
}

resolver_kind read_resolver_type(reading& to, const entry& one) {
  const std::string type = to.text(one.content).value_or("");
  return is_named("full", type)         ? resolver_kind::full
         : is_named("cache", type)      ? resolver_kind::cache
         : is_named("mem memory", type) ? resolver_kind::memory
                                        : resolver_kind::none;
}

value resolver_type_value(resolver_kind kind) {
  return {std::string(kind == resolver_kind::full    ? "full"
                      : kind == resolver_kind::cache ? "cache"
                                                     : "")};
}

void read_sync_interval(reading& to, const entry& one, resolver_options& into) {
  read_resolver_duration(to, one, into.interval);
}

std::optional<value> sync_interval_value(const resolver_options& of) {
  return of.kind == resolver_kind::cache ? std::nullopt : as_value(of.interval);
}

constexpr auto resolver_rows = rows_for<resolver_options>({
    {"type", custom<read_resolver_type, resolver_type_value, &resolver_options::kind>("text"),
     "full, cache or memory"},
    {"dir", as_text<&resolver_options::directory>, "Directory of the account tokens"},
    {"allow_delete", as_boolean<&resolver_options::allows_delete>,
     "A full resolver accepts requests to delete accounts", omit_default},
    {"hard_delete", as_boolean<&resolver_options::deletes_files>,
     "Remove the files of deleted accounts instead of renaming them", omit_default},
    {"limit", named("number; 0: the default", as_bound<&resolver_options::limit>),
     "Tokens that are stored", omit_default},
    {"interval", custom<read_sync_interval, sync_interval_value>("duration"),
     "Time between comparisons of a full resolver with a peer"},
    {"ttl", read_by<read_resolver_duration, &resolver_options::ttl>("duration; 0: no limit"),
     "Time for which a cache keeps a token", omit_default},
    {"timeout", read_by<read_resolver_duration, &resolver_options::timeout>("duration"),
     "Time for one lookup"},
});
constexpr block_of<resolver_options> resolver_fields("Resolver", resolver_rows);

result<> check_resolver(const resolver_options& of) {
  if (!of.has_directory()) return {};
  if (of.directory.empty())
    return std::unexpected("dir has no value and needs to point to a directory");
  if (of.kind == resolver_kind::full) {
    if (of.ttl != duration::zero()) return std::unexpected("FULL does not accept ttl");
    if (of.deletes_files && !of.allows_delete)
      return std::unexpected("hard_delete has no effect without delete");
    return {};
  }
  if (of.interval != resolver_options().interval)
    return std::unexpected("CACHE does not accept sync");
  if (of.allows_delete) return std::unexpected("CACHE does not accept allow_delete");
  if (of.deletes_files) return std::unexpected("CACHE does not accept hard_delete");
  return {};
}

void read_resolver(reading& to, const entry& one) {
  if (is_switched_off(one) || (one.content.is_variable && !is_named("resolver", one.key))) return;
  resolver_options& resolver = to.into.operators.resolver = {};
  if (const auto* const text = one.content.as<std::string>())
    read_resolver_text(to, one.content, *text);
  std::string hint;
  if (const auto* const fields = one.content.as<map>())
    hint = resolver_fields.read_leniently(to, "resolver", *fields, resolver);
  if (resolver.kind == resolver_kind::none)
    to.error(one.content.where,
             "error parsing account resolver, should be MEM or URL(\"url\") or a map containing "
             "dir and type state=[FULL|CACHE]" +
                 hint);
  else if (const auto checked = check_resolver(resolver); !checked)
    to.error(one.content.where, checked.error() + hint);
}

void read_resolver_tls(reading& to, const entry& one) {
  if (is_switched_off(one)) return;
  const std::optional<tls_block> block = read_tls_block(to, one, tls_use::client);
  if (!block) return;
  if (block->checks_revocation())
    to.refuse(one.content.where,
              "A revoked certificate of the account server would be accepted, because resolver_tls "
              "cannot apply ocsp_peer.",
              {{"Delete ocsp_peer there. To trust only that server, pin its key instead:",
                R"(pinned_certs: ["SHA256_OF_ITS_PUBLIC_KEY"])"}});
  resolver_tls& tls_settings = to.into.operators.tls;
  tls_settings.ca_file = block->ca_file;
  tls_settings.pins = block->rules.pins;
  tls_settings.is_insecure = !block->rules.verifies_servers;
  if (block->certificates.empty()) return;
  tls_settings.cert_file = block->certificates.front().cert_file;
  tls_settings.key_file = block->certificates.front().key_file;
}

void read_preload(reading& to, const entry& one) {
  if (is_switched_off(one)) return;
  const auto* const entries = one.content.as<map>();
  if (entries == nullptr)
    return to.error(one.content.where, "preload should be a map of account_public_key:account_jwt");
  std::vector<preloaded_token> all;
  all.reserve(entries->size());
  for (const entry& each : *entries) {
    const auto* const token = each.content.as<std::string>();
    if (token == nullptr)
      to.error(each.content.where, "preload map value should be a string JWT");
    else if (const auto claims = jwt::decode_generic(*token); !claims)
      to.error(each.content.where, "invalid account JWT: " + claims.error());
    else if (claims->type != "account")
      to.error(each.content.where,
               "invalid account JWT: its type is " + jwt::excerpt(claims->type));
    else
      all.push_back({each.key, std::make_shared<const std::string>(*token)});
  }
  std::ranges::sort(all, {}, &preloaded_token::key);
  to.into.operators.preloaded =
      std::make_shared<const std::vector<preloaded_token>>(std::move(all));
}

void add_if_set(map& block, const char* key, std::optional<value> content) {
  if (content && !is_nothing(*content)) block.push_back({key, std::move(*content)});
}

std::optional<value> resolver_value(const options& of) {
  const resolver_options& resolver = of.operators.resolver;
  if (resolver.kind == resolver_kind::none) return std::nullopt;
  if (resolver.kind == resolver_kind::memory) return as_value(std::string("MEMORY"));
  if (resolver.kind == resolver_kind::url)
    return as_value("URL(" + protocol::without_credentials(resolver.url) + ")");
  return resolver_fields.print(resolver);
}

std::optional<value> resolver_tls_value(const options& of) {
  const resolver_tls& files = of.operators.tls;
  map block;
  add_if_set(block, "ca_file", as_value(files.ca_file));
  add_if_set(block, "cert_file", as_value(files.cert_file));
  add_if_set(block, "key_file", as_value(files.key_file));
  add_if_set(block, "insecure", as_value(files.is_insecure));
  add_if_set(block, "pinned_certs", as_value(files.pins));
  if (block.empty()) return std::nullopt;
  return value{std::move(block)};
}

std::optional<value> preload_value(const options& of) {
  if (of.operators.preloaded == nullptr) return std::nullopt;
  map block;
  for (const preloaded_token& each : *of.operators.preloaded)
    block.push_back({each.key, {*each.token}});
  return value{std::move(block)};
}

void check_operators_change(reload_plan& plan, const options& now, const options& next) {
  const auto tokens = [](const options& of) {
    std::set<std::string_view> all;
    for (const trusted_operator& each : of.operators.trusted) all.insert(each.token);
    return all;
  };
  if (tokens(now) != tokens(next))
    plan.refuse("config reload not supported for TrustedOperators: restart the server");
}

/// Another store would not know which tokens are outdated, so revoked users could return.
void check_resolver_change(reload_plan& plan, const options& now, const options& next) {
  const resolver_options& before = now.operators.resolver;
  const resolver_options& after = next.operators.resolver;
  if (before == after) return;
  plan.add_change("Reloaded: resolver");
  if (before.kind != after.kind || (after.has_directory() && canonical_path(before.directory) !=
                                                                 canonical_path(after.directory)))
    plan.refuse("config reload not supported for resolver: its type or dir has changed");
}

void check_resolver_tls_change(reload_plan& plan, const options& now, const options& next) {
  const resolver_tls& after = next.operators.tls;
  if (now.operators.tls == after) return;
  plan.add_change("Reloaded: resolver_tls");
  if (!plan.refusal.empty()) return;
  if (!now.operators.tls.ca_file.empty() && after.ca_file.empty() && !after.is_insecure &&
      now.operators.resolver.url == next.operators.resolver.url)
    plan.refusal =
        "resolver_tls would trust other authorities, because ca_file is missing: is an included "
        "file empty? If you mean that, restart the server";
  if (!now.operators.tls.pins.empty() && after.pins.empty() &&
      now.operators.resolver.url == next.operators.resolver.url)
    plan.refusal =
        "resolver_tls would trust other keys, because pinned_certs is missing: is an included file "
        "empty? If you mean that, restart the server";
  for (const std::string* const path : {&after.ca_file, &after.cert_file, &after.key_file})
    if (!path->empty() && system_sources(false).open(*path).value_or("").empty())
      plan.refusal = "resolver_tls: cannot read " + *path;
}

void check_preload_change(reload_plan& plan, const options& now, const options& next) {
  const auto& before = now.operators.preloaded;
  const auto& after = next.operators.preloaded;
  if (before == nullptr || after == nullptr ? before != after : *before != *after)
    plan.add_change("Reloaded: resolver_preload");
}

constexpr auto operator_rows = rows_for<options, &options::operators>({
    {"operator operators root roots root_operator root_operators",
     read_by<read_operators, &operator_options::sources>("file or token, or a list of them"),
     "Operators whose keys sign accounts; turns operator mode on",
     judged_by(check_operators_change, "refused"), omit_default},
    {"trusted trusted_keys",
     read_by<read_trusted_keys, &operator_options::trusted_keys>("key, or a list of keys"),
     "Public keys that sign accounts, in place of operator tokens", refused_as("TrustedKeys"),
     compared_as<as_set, &options::operators, &operator_options::trusted_keys>, omit_default},
    {"resolver account_resolver accounts_resolver",
     custom<read_resolver, resolver_value>("MEMORY, URL(address) or a block"),
     "Where account tokens come from (default: the operator's account_server_url)",
     judged_by(check_resolver_change, "changes, except type and dir"), resolver_fields},
    {"resolver_preload", custom<read_preload, preload_value>("block of keys and tokens"),
     "Account tokens that the resolver has from the start",
     judged_by(check_preload_change, "changes")},
    {"resolver_tls", custom<read_resolver_tls, resolver_tls_value>("block"),
     "ca_file, cert_file, key_file, pinned_certs and insecure for a resolver with an https URL",
     judged_by(check_resolver_tls_change, "changes"), tls_fields},
    {"resolver_pinned_accounts",
     read_by<read_pinned_accounts, &operator_options::pinned_accounts>("key, or a list of keys"),
     "The only accounts whose users may log in, besides the system account", applied, omit_default},
});

}  // namespace

constexpr option_table operator_table{"Operator Mode Options", "", operator_rows};

}  // namespace wirebird::config
