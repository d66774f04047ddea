#include "control/config/accounts/account_value.hh"

#include "control/config/duration.hh"
#include "control/config/rows/flow_rules.hh"
#include "protocol/subject.hh"

#include <cstdint>
#include <utility>

namespace wirebird::config {

namespace {

template <typename Content>
value plain_value(Content content) {
  return {std::move(content), {}, false};
}

template <typename Content>
void add_field(map& fields, std::string key, Content content) {
  fields.push_back({std::move(key), plain_value(std::move(content))});
}

template <typename Content>
void add_unless_empty(map& fields, std::string key, Content content) {
  if (!content.empty()) add_field(fields, std::move(key), std::move(content));
}

map latency_fields(const accounts::latency_tracking& latency) {
  map fields;
  if (latency.sampling == 0)
    add_field(fields, "sampling", std::string("headers"));
  else
    add_field(fields, "sampling", std::int64_t{latency.sampling});
  add_field(fields, "subject", latency.subject);
  return fields;
}

value export_value(const accounts::export_rule& rule, bool is_service) {
  map fields;
  add_field(fields, is_service ? "service" : "stream", rule.subject);
  array names;
  if (rule.importers)
    for (const std::string& name : *rule.importers) names.push_back(plain_value(name));
  add_unless_empty(fields, "accounts", std::move(names));
  if (rule.account_token_position != 0)
    add_field(fields, "account_token_position", std::int64_t{rule.account_token_position});
  if (rule.responses != accounts::response_type::singleton) {
    const bool is_streamed = rule.responses == accounts::response_type::streamed;
    add_field(fields, "response_type", std::string(is_streamed ? "stream" : "chunked"));
  }
  if (is_service) add_field(fields, "response_threshold", to_text(rule.response_threshold));
  if (rule.latency) add_field(fields, "latency", latency_fields(*rule.latency));
  if (rule.allows_trace) add_field(fields, "allow_trace", true);
  return plain_value(std::move(fields));
}

/// The value of `to`.
std::string renaming_text(const accounts::import_rule& rule, bool is_service) {
  if (!is_service) return rule.to_importer.destination();
  if (!protocol::has_wildcard(rule.subject)) return rule.local();
  return rule.to_exporter.reversed().destination();
}

value import_value(const accounts::import_rule& rule, bool is_service) {
  map source;
  add_field(source, "account", rule.account);
  add_field(source, "subject", rule.subject);
  map fields;
  add_field(fields, is_service ? "service" : "stream", std::move(source));
  add_field(fields, "to", renaming_text(rule, is_service));
  if (rule.shares) add_field(fields, "share", true);
  if (rule.allows_trace) add_field(fields, "allow_trace", true);
  return plain_value(std::move(fields));
}

map limit_fields(const accounts::account_limits& limits) {
  map fields;
  const auto add = [&fields](const char* key, const std::optional<std::uint32_t>& limit) {
    if (limit) add_field(fields, key, std::int64_t{*limit});
  };
  add("max_connections", limits.connections);
  add("max_subscriptions", limits.subscriptions);
  add("max_payload", limits.payload);
  add("max_leafnodes", limits.leaf_nodes);
  return fields;
}

}  // namespace

value mappings_value(const protocol::subject_mappings& mappings) {
  map entries;
  for (const protocol::subject_mapping& mapping : mappings.all()) {
    array destinations;
    for (const protocol::mapping_destination& each : mapping.destinations()) {
      map fields;
      add_field(fields, "destination", each.transform.destination());
      add_field(fields, "weight", std::int64_t{each.weight});
      add_unless_empty(fields, "cluster", each.cluster);
      destinations.push_back(plain_value(std::move(fields)));
    }
    add_field(entries, mapping.source(), std::move(destinations));
  }
  return plain_value(std::move(entries));
}

value account_value(const accounts::account& account, array users) {
  array exports;
  for (const auto& each : account.stream_exports) exports.push_back(export_value(each, false));
  for (const auto& each : account.service_exports) exports.push_back(export_value(each, true));
  array imports;
  for (const auto& each : account.stream_imports) imports.push_back(import_value(each, false));
  for (const auto& each : account.service_imports) imports.push_back(import_value(each, true));
  map fields;
  add_unless_empty(fields, "nkey", account.nkey);
  add_field(fields, "users", std::move(users));
  add_unless_empty(fields, "exports", std::move(exports));
  add_unless_empty(fields, "imports", std::move(imports));
  if (!account.mappings.empty()) fields.push_back({"mappings", mappings_value(account.mappings)});
  add_unless_empty(fields, "limits", limit_fields(account.limits));
  add_flow_fields(fields, account.flow);
  if (!account.trace.destination.empty()) {
    map trace;
    add_field(trace, "dest", account.trace.destination);
    add_field(trace, "sampling", std::int64_t{account.trace.sampling});
    add_field(fields, "msg_trace", std::move(trace));
  }
  return plain_value(std::move(fields));
}

}  // namespace wirebird::config
