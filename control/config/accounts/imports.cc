#include "control/config/accounts/imports.hh"

#include "control/config/accounts/fields.hh"
#include "protocol/mapping/subject_transform.hh"
#include "protocol/subject.hh"

#include <map>
#include <tuple>
#include <utility>

namespace wirebird::config {

/// An import as it is written, with the options that decide its local subject.
struct import_draft {
  written_import imported;
  std::string prefix;
  std::string local;  ///< the value of `to`
};

namespace {

using accounts::import_rule;

constexpr auto import_source_rows = rows_for<import_rule>({
    {"account", as_text<&import_rule::account>, "Account that exports"},
    {"subject", as_text<&import_rule::subject>, "Subject in that account"},
});
constexpr block_of<import_rule> import_source_fields("Import Source", import_source_rows);

/// Reads `stream: {account: A, subject: a}`, or the same for a service.
void read_import_source(reading& to, const entry& one, written_import& into) {
  const bool is_service = is_named("service", one.key);
  if (!into.rule.subject.empty() && is_service != into.is_service)
    return to.error(one.content.where, is_service ? "Detected service but already saw a stream"
                                                  : "Detected stream but already saw a service");
  const std::string kind = is_service ? "Service" : "Stream";
  const map* const fields = to.expect<map>(one.content, kind + " entry should be an account map");
  if (fields == nullptr) return;
  import_rule source;
  import_source_fields.read(to, *fields, source);
  if (source.account.empty() || source.subject.empty())
    return to.error(one.content.where, "Expect an account name and a subject");
  into.rule.account = std::move(source.account);
  into.rule.subject = std::move(source.subject);
  into.is_service = is_service;
  into.where = one.content.where;
}

template <bool IsService>
std::optional<value> source_value(const written_import& of) {
  return of.is_service == IsService ? print_with<&import_source_fields>(of.rule) : std::nullopt;
}

constexpr auto import_rows = rows_for<import_draft, &import_draft::imported,
                                      &written_import::rule>({
    {"stream", custom<read_import_source, source_value<false>, &import_draft::imported>("block"),
     "Messages of another account", import_source_fields},
    {"service", custom<read_import_source, source_value<true>, &import_draft::imported>("block"),
     "A service of another account", import_source_fields},
    {"prefix", as_text<&import_draft::prefix>, "Prefix of a stream's local subjects", omit_default},
    {"to", as_text<&import_draft::local>, "Local subject (default: that of the exporter)"},
    {"share", as_boolean<&import_rule::shares>,
     "The service learns details about the clients that call it", omit_default},
    {"allow_trace", as_boolean<&import_rule::allows_trace>,
     "Message traces follow a stream into this account", omit_default},
});

/// For a local pattern whose wildcards, if any, are in the same order as the exporter's.
std::string rename_in_order(written_import& one, const std::string& local) {
  using protocol::subject_transform;
  if (!protocol::is_valid_pattern(local)) return "sublist: invalid subject";
  one.rule.to_exporter = subject_transform::in_order(local, one.rule.subject);
  if (!one.is_service) one.rule.to_importer = subject_transform::in_order(one.rule.subject, local);
  return {};
}

/// Sets the transforms from `prefix`. returns: the reason for a refusal, if any.
std::string apply_prefix(written_import& one, const std::string& prefix) {
  if (protocol::has_wildcard(prefix)) return "stream import prefix can not contain wildcard tokens";
  return rename_in_order(one, prefix + (prefix.ends_with('.') ? "" : ".") + one.rule.subject);
}

/// Sets the transforms from `to`. returns: the reason for a refusal, if any.
std::string apply_renaming(written_import& one, const std::string& local) {
  accounts::import_rule& rule = one.rule;
  if (local.empty() || local == rule.subject) return rename_in_order(one, rule.subject);
  // Many local subjects may lead to one service, but a stream must know where it arrives.
  if (!protocol::has_wildcard(rule.subject) && (one.is_service || !protocol::has_wildcard(local)))
    return rename_in_order(one, local);
  std::string error;
  auto renaming = protocol::subject_transform::reversible(rule.subject, local, error);
  if (!renaming) {
    const std::string& from = one.is_service ? local : rule.subject;
    return std::string("failed to create mapping transform for ") +
           (one.is_service ? "service" : "stream") + " import subject from " + quoted(from) +
           " to " + quoted(one.is_service ? rule.subject : local) + ": " + error;
  }
  rule.to_exporter = renaming->reversed();
  if (!one.is_service) rule.to_importer = std::move(*renaming);
  return {};
}

std::optional<written_import> read_import(reading& to, const value& block) {
  const map* const fields = to.expect<map>(block, "Import Items should be a map with type entry");
  if (fields == nullptr) return std::nullopt;
  import_draft found;
  import_fields.read(to, *fields, found);
  written_import& parsed_import = found.imported;
  if (parsed_import.rule.subject.empty()) return std::nullopt;
  if (const value* const trace = find_field(block, "allow_trace");
      parsed_import.is_service && trace != nullptr)
    to.error(trace->where, "Detected allow_trace directive on a non-stream");
  const bool has_prefix = !parsed_import.is_service && !found.prefix.empty();
  if (has_prefix && !found.local.empty())
    to.error(parsed_import.where, "Stream import can not have a 'prefix' and a 'to' property");
  parsed_import.rule.shares = parsed_import.rule.shares && parsed_import.is_service;
  std::string reason;
  if (!protocol::is_valid_pattern(parsed_import.rule.subject))
    reason = parsed_import.is_service ? "sublist: invalid subject" : "stream import not authorized";
  else
    reason = has_prefix ? apply_prefix(parsed_import, found.prefix)
                        : apply_renaming(parsed_import, found.local);
  if (reason.empty()) return std::move(parsed_import);
  refuse_import(to, parsed_import, reason);
  return std::nullopt;
}

/// An account imports a stream once from each exporter, and uses a local service subject once for
/// each exporter.
void refuse_duplicate_imports(reading& to, const std::vector<written_import>& all) {
  using identity = std::tuple<bool, std::string_view, std::string_view>;
  std::map<identity, const accounts::import_rule*> known;
  for (const written_import& each : all) {
    const accounts::import_rule& rule = each.rule;
    const identity key(each.is_service, rule.account,
                       each.is_service ? rule.local() : rule.subject);
    const auto [first, is_new] = known.emplace(key, &rule);
    if (is_new) continue;
    if (each.is_service)
      to.error(each.where, "Duplicate service import subject " + quoted(rule.local()) +
                               ", previously used in import for account " + quoted(rule.account) +
                               ", subject " + quoted(first->second->subject));
    else
      refuse_import(to, each, "stream import already exists");
  }
}

/// The value of `to`.
std::string renaming_text(const accounts::import_rule& rule, bool is_service) {
  if (!is_service) return rule.to_importer.destination();
  if (!protocol::has_wildcard(rule.subject)) return rule.local();
  return rule.to_exporter.reversed().destination();
}

}  // namespace

constexpr block_of<import_draft> import_fields("Import", import_rows);

value import_value(const written_import& of) {
  return import_fields.print({of, "", renaming_text(of.rule, of.is_service)});
}

std::vector<written_import> read_imports(reading& to, const entry& one) {
  std::vector<written_import> all;
  const auto* const list = to.expect<array>(one.content, "Imports should be an array");
  if (list == nullptr) return all;
  for (const value& element : *list)
    if (auto parsed_import = read_import(to, element)) all.push_back(std::move(*parsed_import));
  refuse_duplicate_imports(to, all);
  return all;
}

void refuse_import(reading& to, const written_import& one, const std::string& reason) {
  to.error(one.where, std::string("Error adding ") + (one.is_service ? "service" : "stream") +
                          " import " + quoted(one.rule.subject) + ": " + reason);
}

}  // namespace wirebird::config
