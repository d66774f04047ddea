#include "control/jwt/sharing.hh"

#include "protocol/subject.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>
#include <charconv>
#include <utility>

namespace wirebird::jwt {

namespace {

/// Bounds the time for a token with thousands of patterns that share a prefix: about 50 ms.
constexpr std::size_t comparisons_max = 2'000'000;

export_kind read_kind(const field& from) {
  const std::string name = from.text();
  require(name == "stream" || name == "service", "unknown export type", name);
  return name == "stream" ? export_kind::stream : export_kind::service;
}

/// Throws if one subject includes another. The first token of each names its group, and is not
/// part of the subject.
void refuse_included(std::vector<std::string> subjects, const char* error) {
  std::erase_if(subjects, [](const auto& one) { return !protocol::is_valid_subscription(one); });
  std::ranges::sort(subjects);
  std::size_t comparisons = 0;
  for (const std::string& whole : subjects) {
    const std::size_t wildcard = whole.find_first_of("*>");
    const std::string_view prefix = std::string_view(whole).substr(0, wildcard);
    for (auto part = std::ranges::lower_bound(subjects, prefix);
         part != subjects.end() &&
         (wildcard == std::string::npos ? *part == prefix : part->starts_with(prefix));
         ++part) {
      require(++comparisons <= comparisons_max, "too many wildcard subjects with the same prefix");
      require(&*part == &whole || !protocol::includes(whole, *part), error,
              std::string_view(*part).substr(part->find('.') + 1));
    }
  }
}

response_kind read_response_kind(const field& from) {
  const std::string name = from.text();
  if (name == "Stream") return response_kind::stream;
  if (name == "Chunked") return response_kind::chunked;
  require(name.empty() || name == "Singleton", "invalid response type", name);
  return response_kind::singleton;
}

service_latency read_latency(const field& from) {
  const field sampling = from["sampling"];
  const bool by_headers = sampling.is_text() && equals_ignoring_case(sampling.text(), "headers");
  const std::int64_t percent = by_headers ? 0 : sampling.number();
  require(percent >= 0 && percent <= 100, "sampling percentage needs to be between 1-100");
  service_latency latency{static_cast<std::uint8_t>(percent), from["results"].subject()};
  require(protocol::is_literal(latency.results), "results subject has wildcards:", latency.results);
  return latency;
}

std::uint32_t read_token_position(const field& from, std::string_view subject) {
  const std::int64_t wanted = from.number();
  if (wanted == 0) return 0;
  std::uint32_t position = 0;
  for (const std::string_view token : protocol::tokens(subject))
    if (++position == wanted && token == "*") return position;
  throw invalid_token("account_token_position must match a * in " + excerpt(subject));
}

export_claim read_export(const field& from) {
  require(from.is_set(), "null export is not allowed");
  export_claim exported;
  exported.name = from["name"].text();
  exported.subject = from["subject"].subject();
  exported.kind = read_kind(from["type"]);
  exported.requires_token = from["token_req"].flag();
  exported.revocations = read_revocations(from["revocations"]);
  exported.responses = read_response_kind(from["response_type"]);
  exported.response_threshold = duration(from["response_threshold"].number());
  require(exported.response_threshold >= duration::zero(),
          "negative response threshold is invalid");
  if (from["service_latency"].is_set()) exported.latency = read_latency(from["service_latency"]);
  exported.account_token_position =
      read_token_position(from["account_token_position"], exported.subject);
  exported.is_advertised = from["advertise"].flag();
  exported.allows_trace = from["allow_trace"].flag();
  const bool has_service_fields = !from["response_type"].text().empty() || exported.latency ||
                                  exported.response_threshold != duration::zero() ||
                                  exported.allows_trace;
  require(exported.kind == export_kind::service || !has_service_fields,
          "a stream export has fields that only a service may have:", exported.subject);
  return exported;
}

/// returns: N for the token `$N`.
std::optional<std::size_t> wildcard_reference(std::string_view token) {
  std::size_t index = 0;
  if (!token.starts_with('$')) return std::nullopt;
  const auto [end, error] = std::from_chars(token.data() + 1, token.data() + token.size(), index);
  if (error != std::errc{} || end != token.data() + token.size()) return std::nullopt;
  return index;
}

void check_renaming(std::string_view local, std::string_view exported) {
  const auto ends_with_all = [](std::string_view one) { return one == ">" || one.ends_with(".>"); };
  std::size_t wildcards = 0;
  std::size_t used = 0;
  for (const std::string_view token : protocol::tokens(exported))
    if (token == "*") ++wildcards;
  for (const std::string_view token : protocol::tokens(local)) {
    const auto index = wildcard_reference(token);
    require(!index || *index <= wildcards, "local_subject refers to a missing wildcard:", local);
    if (index || token == "*") ++used;
  }
  require(used == wildcards && ends_with_all(local) == ends_with_all(exported),
          "local_subject does not have the wildcards of the subject:", local);
}

activation_claims read_activation(const std::string& token, const import_claim& of,
                                  std::string_view importer) {
  auto found = decode_activation(token);
  if (!found)
    throw invalid_token("import " + excerpt(of.subject) +
                        " contains an invalid activation token: " + found.error());
  require(found->issuer == of.account || found->issuer_account == of.account,
          "the activation token is from another exporter, in import", of.subject);
  require(found->subject == importer, "the activation token is for another account, in import",
          of.subject);
  require(found->kind == of.kind, "the activation token has another type, in import", of.subject);
  const std::string& granted = found->import_subject;
  require(granted == of.subject ||
              (protocol::is_valid_subscription(granted) && protocol::includes(granted, of.subject)),
          "the activation token does not cover the subject of import", of.subject);
  return std::move(*found);
}

import_claim read_import(const field& from, std::string_view importer) {
  require(from.is_set(), "null import is not allowed");
  import_claim imported;
  imported.name = from["name"].text();
  imported.account = from["account"].key(auth::key_role::account);
  imported.kind = read_kind(from["type"]);
  imported.subject = from["subject"].subject();
  imported.shares = from["share"].flag();
  imported.allows_trace = from["allow_trace"].flag();
  const bool is_service = imported.kind == export_kind::service;
  require(is_service || !imported.shares,
          "share is only valid for a service import:", imported.subject);
  require(!is_service || !imported.allows_trace,
          "allow_trace is only valid for a stream import:", imported.subject);
  const bool has_to = !from["to"].text().empty();
  if (!from["local_subject"].text().empty()) {
    require(!has_to, "an import has both local_subject and to:", imported.subject);
    imported.local_subject = from["local_subject"].subject();
    check_renaming(imported.local_subject, imported.subject);
  } else if (has_to && is_service) {
    imported.local_subject = std::exchange(imported.subject, from["to"].subject());
  } else if (has_to) {
    imported.prefix = from["to"].subject();
  }
  if (const std::string token = from["token"].text(); !token.empty())
    imported.activation =
        std::make_shared<const activation_claims>(read_activation(token, imported, importer));
  return imported;
}

/// returns: the exporter's key, then the tokens of the pattern in the importer's account.
std::string local_pattern(const import_claim& of) {
  if (of.local_subject.empty()) return of.account + "." + of.subject;
  std::string pattern = of.account;
  for (const std::string_view token : protocol::tokens(of.local_subject))
    pattern.append(".").append(wildcard_reference(token) ? "*" : token);
  return pattern;
}

}  // namespace

std::vector<auth::revocation> read_revocations(const field& from) {
  std::vector<auth::revocation> all;
  for (const field& entry : from.members())
    all.push_back({std::string(entry.name()), entry.number()});
  std::ranges::sort(all, {}, &auth::revocation::key);
  return all;
}

std::vector<export_claim> read_exports(const field& from) {
  std::vector<export_claim> all;
  std::vector<std::string> subjects;
  for (const field& each : from.elements()) {
    const export_claim& exported = all.emplace_back(read_export(each));
    subjects.push_back((exported.kind == export_kind::stream ? "stream." : "service.") +
                       exported.subject);
  }
  refuse_included(std::move(subjects), "another export already includes");
  return all;
}

std::vector<import_claim> read_imports(const field& from, std::string_view importer) {
  std::vector<import_claim> all;
  std::vector<std::string> services;
  for (const field& each : from.elements()) {
    const import_claim& imported = all.emplace_back(read_import(each, importer));
    if (imported.kind == export_kind::service) services.push_back(local_pattern(imported));
  }
  refuse_included(std::move(services), "another service import already includes");
  return all;
}

result<activation_claims> decode_activation(std::string_view text) {
  return decode_with<activation_claims>([text](activation_claims& found) {
    const signed_token token(text, "activation", found);
    if (!found.issuer.starts_with('O'))
      found.issuer = token.top()["iss"].key(auth::key_role::account);
    found.import_subject = token.nats()["subject"].subject();
    found.kind = read_kind(token.nats()[found.version == 1 ? "type" : "kind"]);
    found.issuer_account = token.typed()["issuer_account"].optional_key(auth::key_role::account);
  });
}

}  // namespace wirebird::jwt
