#include "control/server/control_link/directory_text.hh"

#include "control/jwt/account_claims.hh"
#include "protocol/json_writer.hh"
#include "protocol/plane/messages.hh"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::agent {

namespace {

using protocol::json_text;

void add_mappings(json_text& out, const protocol::subject_mappings& mappings) {
  if (mappings.empty()) return;
  out.begin_object("mappings");
  for (const protocol::subject_mapping& mapping : mappings.all()) {
    out.begin_array(mapping.source());
    for (const protocol::mapping_destination& each : mapping.destinations()) {
      out.begin_object();
      out.add("subject", each.transform.destination());
      out.add("weight", unsigned{each.weight});
      out.add_unless_empty("cluster", each.cluster);
      out.end_object();
    }
    out.end_array();
  }
  out.end_object();
}

void add_service_settings(json_text& out, const accounts::export_rule& service) {
  switch (service.responses) {
    case accounts::response_type::singleton: out.add("response_type", "Singleton"); break;
    case accounts::response_type::streamed: out.add("response_type", "Streamed"); break;
    case accounts::response_type::chunked: out.add("response_type", "Chunked"); break;
  }
  if (!service.latency) return;
  out.begin_object("service_latency");
  if (service.latency->sampling == 0)
    out.add("sampling", "headers");
  else
    out.add("sampling", unsigned{service.latency->sampling});
  out.add("results", service.latency->subject);
  out.end_object();
}

void add_export(json_text& out, const accounts::export_rule& one, bool is_service) {
  out.begin_object();
  out.add("subject", one.subject);
  out.add("type", is_service ? "service" : "stream");
  if (is_service) add_service_settings(out, one);
  if (one.importers && !one.importers->empty()) out.add("approved_accounts", *one.importers);
  out.end_object();
}

void add_import(json_text& out, const accounts::import_rule& one, bool is_service, bool is_valid) {
  out.begin_object();
  out.add("subject", one.subject);
  out.add("account", one.account);
  if (is_service) out.add("to", one.local());
  out.add("local_subject", one.local());
  out.add("type", is_service ? "service" : "stream");
  out.add("invalid", !is_valid);
  out.add("share", one.shares);
  out.add("tracking", false);
  out.end_object();
}

void add_token_claims(json_text& out, const accounts::account& of) {
  const jwt::account_claims& claims = *of.claims;
  out.add("jwt", claims.token);
  out.add("issuer_key", claims.issuer);
  if (!claims.tags.empty()) out.add("tags", claims.tags);
  if (of.is_expired) out.add("expired", true);
}

template <typename Rule, typename Writer>
void add_rules(json_text& out, std::string_view key, const std::vector<Rule>& streams,
               const std::vector<Rule>& services, const Writer& add) {
  if (streams.empty() && services.empty()) return;
  out.begin_array(key);
  for (const Rule& each : streams) add(out, each, false);
  for (const Rule& each : services) add(out, each, true);
  out.end_array();
}

/// The accounts whose line has their rules.
enum class described_rules : std::uint8_t { none, file_accounts, all };

std::string line_of(const accounts::account_table& table, accounts::account_id id,
                    described_rules which) {
  const accounts::account* const defined = table.find(id).get();
  protocol::json_object_writer out;
  out.add("name", table.record(id).name);
  if (defined == nullptr) out.add("is_removed", true);
  if (defined != nullptr && defined->limits.connections)
    out.add("max_connections", *defined->limits.connections);
  if (defined != nullptr && defined->limits.leaf_nodes)
    out.add("max_leafnodes", *defined->limits.leaf_nodes);
  const bool has_token = defined != nullptr && defined->claims != nullptr;
  if (has_token) out.add("has_token", true);
  if (has_token && which != described_rules::none) out.add("name_tag", defined->claims->name);
  if (defined != nullptr && !defined->has_jetstream && which != described_rules::none)
    out.add("no_jetstream", true);
  if (defined != nullptr &&
      which >= (has_token ? described_rules::all : described_rules::file_accounts)) {
    add_mappings(out, defined->mappings);
    add_rules(out, "exports", defined->stream_exports, defined->service_exports, add_export);
    add_rules(out, "imports", defined->stream_imports, defined->service_imports,
              [&](json_text& to, const accounts::import_rule& one, bool is_service) {
                // The configuration reader has checked the imports of a file.
                add_import(
                    to, one, is_service,
                    !has_token || table.find_export(one, is_service, defined->name) != nullptr);
              });
    if (has_token) add_token_claims(out, *defined);
  }
  return std::move(out).finish() + '\n';
}

}  // namespace

std::string directory_text(const accounts::account_table& table, std::size_t bytes_max) {
  std::vector<std::string> short_lines;
  std::size_t needed = 0;
  for (accounts::account_id id = 0; id < table.size(); ++id)
    needed += short_lines.emplace_back(line_of(table, id, described_rules::none)).size();
  std::size_t spare = bytes_max - std::min(bytes_max, needed);
  std::string text;
  for (accounts::account_id id = 0; id < table.size(); ++id) {
    const std::string whole = line_of(table, id, described_rules::file_accounts);
    const std::size_t more = whole.size() - short_lines[id].size();
    text += more <= spare ? whole : short_lines[id];
    if (more <= spare) spare -= more;
  }
  return text;
}

std::string account_details_text(const accounts::account_table& table, std::string_view keys,
                                 std::size_t bytes_max) {
  constexpr std::size_t key_bytes = protocol::plane::refresh::key_bytes;
  std::string text;
  for (; keys.size() >= key_bytes; keys.remove_prefix(key_bytes)) {
    const auto id = table.id_of(keys.substr(0, key_bytes));
    const std::string line = id ? line_of(table, *id, described_rules::all) : "";
    if (line.size() <= bytes_max - text.size()) text += line;
  }
  return text;
}

const std::string& directory_cache::describe(const accounts::account_table& table) {
  const bool is_update = number_ && table.is_update_of(*number_);
  std::span<const accounts::account_id> changed = table.changed();
  std::string text;
  text.reserve(text_.size() + text_.size() / 8);
  std::string_view old = is_update ? std::string_view(text_) : std::string_view();
  for (accounts::account_id id = 0; id < table.size() && text.size() <= bytes_max_; ++id) {
    const std::string_view line = old.substr(0, old.find('\n') + 1);
    old.remove_prefix(line.size());
    const bool has_changed = !changed.empty() && changed.front() == id;
    if (has_changed) changed = changed.subspan(1);
    if (has_changed || line.empty())
      text += line_of(table, id, described_rules::file_accounts);
    else
      text += line;
  }
  const bool fits = text.size() <= bytes_max_;
  number_ = fits ? std::optional(table.number()) : std::nullopt;
  text_ = fits ? std::move(text) : directory_text(table, bytes_max_);
  return text_;
}

}  // namespace wirebird::agent
