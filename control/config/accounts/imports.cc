#include "control/config/accounts/imports.hh"

#include "control/config/accounts/fields.hh"
#include "protocol/mapping/subject_transform.hh"
#include "protocol/subject.hh"

#include <map>
#include <tuple>
#include <utility>

namespace wirebird::config {

namespace {

/// An import as it is written, with the options that decide its local subject.
struct import_fields {
  written_import made;
  std::string prefix;
  std::string local;  ///< the value of `to`
  const value* allow_trace = nullptr;
};

/// Reads `stream: {account: A, subject: a}`, or the same for a service.
void read_import_source(reading& to, const entry& one, written_import& into) {
  const bool is_service = is_named("service", one.key);
  if (!into.rule.subject.empty() && is_service != into.is_service)
    return to.error(one.content.where, is_service ? "Detected service but already saw a stream"
                                                  : "Detected stream but already saw a service");
  const std::string kind = is_service ? "Service" : "Stream";
  const map* const fields =
      expect_type<map>(to, one.content, kind + " entry should be an account map");
  if (fields == nullptr) return;
  std::string account;
  std::string subject;
  for (const entry& field : *fields) {
    if (is_named("account", field.key))
      account = to.text(field.content).value_or("");
    else if (is_named("subject", field.key))
      subject = to.text(field.content).value_or("");
    else
      to.unknown(field);
  }
  if (account.empty() || subject.empty())
    return to.error(one.content.where, "Expect an account name and a subject");
  into.rule.account = std::move(account);
  into.rule.subject = std::move(subject);
  into.is_service = is_service;
  into.where = one.content.where;
}

import_fields read_import_fields(reading& to, const map& fields) {
  import_fields found;
  for (const entry& field : fields) {
    if (is_named("stream service", field.key)) {
      read_import_source(to, field, found.made);
    } else if (is_named("prefix", field.key)) {
      found.prefix = to.text(field.content).value_or("");
    } else if (is_named("to", field.key)) {
      found.local = to.text(field.content).value_or("");
    } else if (is_named("share", field.key)) {
      found.made.rule.shares = to.boolean(field.content).value_or(false);
    } else if (is_named("allow_trace", field.key)) {
      found.allow_trace = &field.content;
      found.made.rule.allows_trace = to.boolean(field.content).value_or(false);
    } else {
      to.unknown(field);
    }
  }
  return found;
}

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

std::optional<written_import> read_import(reading& to, const map& fields) {
  import_fields found = read_import_fields(to, fields);
  written_import& made = found.made;
  if (made.rule.subject.empty()) return std::nullopt;
  if (made.is_service && found.allow_trace != nullptr)
    to.error(found.allow_trace->where, "Detected allow_trace directive on a non-stream");
  const bool has_prefix = !made.is_service && !found.prefix.empty();
  if (has_prefix && !found.local.empty())
    to.error(made.where, "Stream import can not have a 'prefix' and a 'to' property");
  made.rule.shares = made.rule.shares && made.is_service;
  std::string reason;
  if (!protocol::is_valid_pattern(made.rule.subject))
    reason = made.is_service ? "sublist: invalid subject" : "stream import not authorized";
  else
    reason = has_prefix ? apply_prefix(made, found.prefix) : apply_renaming(made, found.local);
  if (reason.empty()) return std::move(made);
  refuse_import(to, made, reason);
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

}  // namespace

std::vector<written_import> read_imports(reading& to, const value& from) {
  std::vector<written_import> all;
  const auto* const list = expect_type<array>(to, from, "Imports should be an array");
  if (list == nullptr) return all;
  for (const value& element : *list) {
    const map* const fields =
        expect_type<map>(to, element, "Import Items should be a map with type entry");
    if (fields == nullptr) continue;
    if (auto made = read_import(to, *fields)) all.push_back(std::move(*made));
  }
  refuse_duplicate_imports(to, all);
  return all;
}

void refuse_import(reading& to, const written_import& one, const std::string& reason) {
  to.error(one.where, std::string("Error adding ") + (one.is_service ? "service" : "stream") +
                          " import " + quoted(one.rule.subject) + ": " + reason);
}

}  // namespace wirebird::config
