#include "control/jwt/account_claims.hh"

#include "control/jwt/decoding.hh"
#include "control/jwt/permissions.hh"
#include "control/jwt/sharing.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <map>

namespace wirebird::jwt {

namespace {

jetstream_limits read_jetstream_limits(const field& from) {
  return {from["mem_storage"].number(),
          from["disk_storage"].number(),
          from["streams"].number(),
          from["consumer"].number(),
          from["max_ack_pending"].number(),
          from["mem_max_stream_bytes"].number(),
          from["disk_max_stream_bytes"].number(),
          from["max_bytes_required"].flag()};
}

account_limits read_account_limits(const field& from) {
  account_limits limits;
  limits.subscriptions = from["subs"].number();
  limits.data = from["data"].number();
  limits.payload = from["payload"].number();
  limits.imports = from["imports"].number();
  limits.exports = from["exports"].number();
  limits.connections = from["conn"].number();
  limits.leaf_nodes = from["leaf"].number();
  limits.wildcard_exports = from["wildcards"].flag();
  for (const field& tier : from["tiered_limits"].members()) {
    require(!tier.name().empty(), "a tier of the JetStream limits has no name");
    limits.tiers.emplace_back(tier.name(), read_jetstream_limits(tier));
  }
  if (limits.tiers.empty()) limits.jetstream = read_jetstream_limits(from);
  return limits;
}

void check_counts(const account_claims& of) {
  require(of.limits.imports < 0 || std::ssize(of.imports) <= of.limits.imports,
          "the account contains more imports than allowed by the operator");
  if (of.limits.exports < 0) return;
  require(std::ssize(of.exports) <= of.limits.exports,
          "the account contains more exports than allowed by the operator");
  for (const export_claim& each : of.exports)
    require(of.limits.wildcard_exports || !protocol::has_wildcard(each.subject),
            "the operator does not allow wildcard exports such as", each.subject);
}

mapping_claim read_mapping(const field& from) {
  mapping_claim mapping{std::string(from.name()), {}};
  require(has_subject_form(mapping.source) && protocol::is_valid_subscription(mapping.source),
          "invalid source of a mapping:", mapping.source);
  std::map<std::string, std::int64_t> totals;
  for (const field& each : from.elements()) {
    const std::int64_t given = each["weight"].number();
    const std::int64_t weight = given == 0 ? 100 : given;
    mapping_destination to{each["subject"].text(), static_cast<std::uint8_t>(weight),
                           each["cluster"].text()};
    require(has_subject_form(to.subject), "invalid destination of a mapping:", to.subject);
    require(weight > 0 && weight <= 100 && (totals[to.cluster] += weight) <= 100,
            "the weights are negative or exceed 100 in the mapping of", mapping.source);
    mapping.destinations.push_back(std::move(to));
  }
  return mapping;
}

void read_trace(const field& from, account_claims& into) {
  if (!from.is_set()) return;
  into.trace_destination = from["dest"].subject();
  require(protocol::is_literal(into.trace_destination),
          "the trace destination has wildcards:", into.trace_destination);
  const std::int64_t sampling = from["sampling"].number();
  require(sampling >= 0 && sampling <= 100, "trace sampling needs to be between 1-100");
  if (sampling != 0) into.trace_sampling = static_cast<std::uint8_t>(sampling);
}

std::vector<auth::signing_key> read_signing_keys(const field& from) {
  std::map<std::string, std::shared_ptr<const auth::user_scope>> scopes;  // the last entry counts
  for (const field& each : from.elements()) {
    if (each.is_text()) {
      scopes[each.key(auth::key_role::account)] = nullptr;
    } else if (each.is_set()) {
      const std::string kind = each["kind"].text();
      require(kind == "user_scope", "unknown signing key scope", kind);
      auth::user_scope scope{each["role"].text(),
                             read_user_restrictions(each["template"], auth::no_limit)};
      scopes[each["key"].key(auth::key_role::account)] =
          std::make_shared<const auth::user_scope>(std::move(scope));
    }
  }
  std::vector<auth::signing_key> keys;
  keys.reserve(scopes.size());
  for (auto& [key, scope] : scopes) keys.push_back({key, std::move(scope)});
  return keys;
}

std::shared_ptr<const auth::account_callout> read_callout(const field& from) {
  auth::account_callout callout;
  for (const field& each : from["auth_users"].elements())
    callout.auth_users.push_back(each.key(auth::key_role::user));
  const std::vector<field> allowed = from["allowed_accounts"].elements();
  for (const field& each : allowed)
    callout.allowed_accounts.push_back(
        allowed.size() == 1 && each.text() == "*" ? "*" : each.key(auth::key_role::account));
  callout.xkey =
      auth::read_nkey(auth::key_role::curve, from["xkey"].optional_key(auth::key_role::curve));
  if (!callout.auth_users.empty())
    return std::make_shared<const auth::account_callout>(std::move(callout));
  require(allowed.empty(), "authorization has allowed_accounts without auth_users");
  return nullptr;
}

std::shared_ptr<const auth::account_logins> read_logins(const field& nats, const claims& of) {
  auth::account_logins logins;
  logins.key = of.subject;
  logins.name = of.name;
  logins.tags = of.tags;
  logins.expires = of.expires;
  logins.disallows_bearer = nats["limits"]["disallow_bearer"].flag();
  logins.signing_keys = read_signing_keys(nats["signing_keys"]);
  logins.revocations = read_revocations(nats["revocations"]);
  const auth::permission_lists usual = read_user_restrictions(nats["default_permissions"], 0).may;
  check_permissions(usual);
  if (auto may = permissions_of(usual))
    logins.default_permissions = std::make_shared<const auth::permissions>(std::move(*may));
  logins.callout = read_callout(nats["authorization"]);
  return std::make_shared<const auth::account_logins>(std::move(logins));
}

}  // namespace

bool account_limits::enables_jetstream() const noexcept {
  const auto stores = [](const jetstream_limits& one) {
    return one.memory_storage != 0 || one.disk_storage != 0;
  };
  return stores(jetstream) ||
         std::ranges::any_of(tiers, [&](const auto& tier) { return stores(tier.second); });
}

result<account_claims> decode_account(std::string_view text) {
  return decode_with<account_claims>([text](account_claims& found) {
    const signed_token token(text, "account", found);
    if (!found.issuer.starts_with('A')) found.issuer = token.top()["iss"].key(auth::key_role::op);
    found.subject = token.top()["sub"].key(auth::key_role::account);
    const field nats = token.nats();
    found.limits = read_account_limits(nats["limits"]);
    found.exports = read_exports(nats["exports"]);
    found.imports = read_imports(nats["imports"], found.subject);
    check_counts(found);
    for (const field& each : nats["mappings"].members())
      found.mappings.push_back(read_mapping(each));
    read_trace(nats["trace"], found);
    found.owns_cluster_traffic = nats["cluster_traffic"].text() == "owner";
    found.description = nats["description"].text();
    found.info_url = nats["info_url"].text();
    found.logins = read_logins(nats, found);
    found.token = text;
  });
}

}  // namespace wirebird::jwt
