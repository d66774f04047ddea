#include "control/server/resolver/token_account.hh"

#include "protocol/subject.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

namespace wirebird::agent {

namespace {

using protocol::subject_transform;

std::optional<std::uint32_t> limit_of_token(std::int64_t claimed) noexcept {
  if (claimed < 0) return std::nullopt;
  return static_cast<std::uint32_t>(
      std::min<std::int64_t>(claimed, std::numeric_limits<std::int32_t>::max()));
}

bool is_literal_subject(std::string_view subject) noexcept {
  return protocol::is_valid_pattern(subject) && !protocol::has_wildcard(subject);
}

accounts::response_type response_type_of(jwt::response_kind kind) noexcept {
  switch (kind) {
    case jwt::response_kind::stream: return accounts::response_type::streamed;
    case jwt::response_kind::chunked: return accounts::response_type::chunked;
    case jwt::response_kind::singleton: break;
  }
  return accounts::response_type::singleton;
}

/// Results that reach a service of the same account would be tracked again.
bool can_track(const jwt::account_claims& of, const jwt::export_claim& service,
               const std::string& results) {
  const auto takes_results = [&results](const jwt::export_claim& one) {
    return one.kind == jwt::export_kind::service && protocol::matches(one.subject, results);
  };
  return service.responses == jwt::response_kind::singleton && is_literal_subject(results) &&
         std::ranges::none_of(of.exports, takes_results);
}

/// returns: why a part of it does not apply, or an empty text.
std::string add_token_export(accounts::account& to, const jwt::export_claim& claim) {
  if (!protocol::is_valid_pattern(claim.subject)) return "invalid subject";
  const bool is_service = claim.kind == jwt::export_kind::service;
  accounts::export_rule& rule =
      (is_service ? to.service_exports : to.stream_exports).emplace_back();
  rule.subject = claim.subject;
  rule.account_token_position = claim.account_token_position;
  rule.requires_activation = claim.requires_token;
  if (!is_service) return "";
  rule.responses = response_type_of(claim.responses);
  if (claim.response_threshold > duration::zero())
    rule.response_threshold = std::min<duration>(claim.response_threshold, std::chrono::years(10));
  rule.allows_trace = claim.allows_trace;
  if (!claim.latency) return "";
  if (!can_track(*to.claims, claim, claim.latency->results)) return "latency cannot be tracked";
  rule.latency = accounts::latency_tracking{claim.latency->sampling, claim.latency->results};
  return "";
}

/// Sets the transforms. returns: why that is impossible, or an empty text.
std::string rename_token_import(accounts::import_rule& rule, const jwt::import_claim& claim) {
  const bool is_service = claim.kind == jwt::export_kind::service;
  if (!protocol::is_valid_pattern(rule.subject)) return "invalid subject";
  std::string local = claim.local_subject;
  bool is_in_order = local.empty() || local == rule.subject;
  if (local.empty() && protocol::has_wildcard(claim.prefix)) return "the prefix has a wildcard";
  if (local.empty())
    local = claim.prefix + (claim.prefix.empty() || claim.prefix.ends_with('.') ? "" : ".") +
            rule.subject;
  // Many local subjects may lead to one service, but a stream must know where it arrives.
  if (!protocol::has_wildcard(rule.subject) && (is_service || !protocol::has_wildcard(local)))
    is_in_order = true;
  if (is_in_order) {
    if (!protocol::is_valid_pattern(local)) return "invalid local subject";
    rule.to_exporter = subject_transform::in_order(local, rule.subject);
    if (!is_service) rule.to_importer = subject_transform::in_order(rule.subject, local);
    return "";
  }
  std::string error;
  auto renaming = subject_transform::reversible(rule.subject, local, error);
  if (!renaming) return "invalid local subject: " + jwt::excerpt(error);
  rule.to_exporter = renaming->reversed();
  if (!is_service) rule.to_importer = std::move(*renaming);
  return "";
}

/// The kind, the exporter, and the local subject of a service or the exporter's of a stream.
using import_identities = std::set<std::tuple<bool, std::string, std::string>>;

std::string add_token_import(accounts::account& to, const jwt::import_claim& claim,
                             bool is_activated, import_identities& known) {
  const bool is_service = claim.kind == jwt::export_kind::service;
  accounts::import_rule rule{.account = claim.account,
                             .subject = claim.subject,
                             .to_exporter = {},
                             .shares = is_service && claim.shares,
                             .allows_trace = !is_service && claim.allows_trace,
                             .is_activated = is_activated};
  if (std::string error = rename_token_import(rule, claim); !error.empty()) return error;
  if (!known.emplace(is_service, rule.account, is_service ? rule.local() : rule.subject).second)
    return "it is a duplicate";
  (is_service ? to.service_imports : to.stream_imports).push_back(std::move(rule));
  return "";
}

std::string add_token_mapping(std::vector<protocol::subject_mapping>& to,
                              const jwt::mapping_claim& claim) {
  if (!protocol::is_valid_pattern(claim.source)) return "invalid subject";
  protocol::subject_mapping mapping(claim.source);
  for (const jwt::mapping_destination& each : claim.destinations)
    if (const std::string error = mapping.add(each.subject, each.weight, each.cluster);
        !error.empty())
      return jwt::excerpt(error);
  if (!claim.destinations.empty()) to.push_back(std::move(mapping));
  return "";
}

/// Negative values have no limit, and so has their sum.
std::int64_t sum_of_limits(std::int64_t one, std::int64_t other) noexcept {
  if (one < 0 || other < 0 || one > std::numeric_limits<std::int64_t>::max() - other) return -1;
  return one + other;
}

/// Values that are not positive have no limit.
std::int64_t wider_limit(std::int64_t one, std::int64_t other) noexcept {
  return one <= 0 || other <= 0 ? -1 : std::max(one, other);
}

}  // namespace

jwt::jetstream_limits without_tiers(const jetstream_claims& of) {
  std::optional<jwt::jetstream_limits> all;
  for (auto [name, tier] : of.tiers) {
    const int replicas = name.size() == 2 && name[1] >= '1' && name[1] <= '5' ? name[1] - '0' : 1;
    for (std::int64_t* const bytes : {&tier.memory_storage, &tier.disk_storage}) {
      const std::int64_t once = *bytes;
      for (int i = 1; i < replicas; ++i) *bytes = sum_of_limits(*bytes, once);
    }
    if (all) {
      tier.memory_storage = sum_of_limits(tier.memory_storage, all->memory_storage);
      tier.disk_storage = sum_of_limits(tier.disk_storage, all->disk_storage);
      tier.streams =
          tier.streams <= 0 || all->streams <= 0 ? -1 : sum_of_limits(tier.streams, all->streams);
      tier.consumers = wider_limit(tier.consumers, all->consumers);
      tier.max_ack_pending = wider_limit(tier.max_ack_pending, all->max_ack_pending);
      tier.memory_max_stream_bytes =
          wider_limit(tier.memory_max_stream_bytes, all->memory_max_stream_bytes);
      tier.disk_max_stream_bytes =
          wider_limit(tier.disk_max_stream_bytes, all->disk_max_stream_bytes);
      tier.max_bytes_required = tier.max_bytes_required && all->max_bytes_required;
    }
    all = tier;
  }
  return all.value_or(jwt::jetstream_limits());
}

bool accepts_activation(const jwt::account_claims& exporter, const jwt::import_claim& claim,
                        auth::unix_seconds now) {
  if (!claim.activation || !claim.activation->time_error(now).empty()) return false;
  const jwt::activation_claims& activation = *claim.activation;
  if (activation.issuer != exporter.subject &&
      exporter.logins->find_signing_key(activation.issuer) == nullptr)
    return false;
  // Any export that covers the subject can revoke it, whichever of them the workers choose.
  return std::ranges::none_of(exporter.exports, [&](const jwt::export_claim& one) {
    return one.kind == claim.kind && !one.revocations.empty() &&
           protocol::includes(one.subject, claim.subject) &&
           auth::is_revoked(one.revocations, activation.subject, activation.issued_at);
  });
}

std::shared_ptr<const accounts::account> account_of_token(
    const std::shared_ptr<const jwt::account_claims>& claims, const std::vector<bool>& activated,
    bool is_expired, std::vector<std::string>& warnings) {
  auto new_account = std::make_shared<accounts::account>();
  new_account->name = claims->subject;
  new_account->claims = claims;
  new_account->logins = claims->logins;
  new_account->is_expired = is_expired;
  new_account->limits = {.connections = limit_of_token(claims->limits.connections),
                         .subscriptions = limit_of_token(claims->limits.subscriptions),
                         .payload = limit_of_token(claims->limits.payload),
                         .leaf_nodes = limit_of_token(claims->limits.leaf_nodes)};
  if (is_expired) return new_account;
  new_account->has_jetstream = new_account->claims->limits.enables_jetstream();
  if (is_literal_subject(claims->trace_destination))
    new_account->trace = {claims->trace_destination, claims->trace_sampling};

  const auto report = [&](const char* what, const std::string& subject, const std::string& error) {
    if (!error.empty())
      warnings.push_back("Account " + new_account->name + ": error in the " + what + " of " +
                         jwt::excerpt(subject) + ": " + error);
  };
  for (const jwt::export_claim& each : claims->exports)
    report("export", each.subject, add_token_export(*new_account, each));
  import_identities known;
  for (std::size_t i = 0; i < claims->imports.size(); ++i)
    report("import", claims->imports[i].subject,
           add_token_import(*new_account, claims->imports[i], activated[i], known));
  std::vector<protocol::subject_mapping> mappings;
  for (const jwt::mapping_claim& each : claims->mappings)
    report("mapping", each.source, add_token_mapping(mappings, each));
  if (!mappings.empty()) new_account->mappings = protocol::subject_mappings(std::move(mappings));
  return new_account;
}

}  // namespace wirebird::agent
