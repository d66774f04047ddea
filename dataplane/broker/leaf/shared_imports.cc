#include "dataplane/broker/leaf/shared_imports.hh"

#include "dataplane/broker/types/topology_names.hh"
#include "protocol/json_reader.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

namespace wirebird::broker {
namespace {

/// An offer begins with the digest of the import and that of the open marker. The hub confirms it
/// with this part.
constexpr std::size_t offer_digest_bytes = 2 * sizeof(std::uint64_t);
constexpr std::size_t offer_key_bytes = 2 * offer_digest_bytes;
/// The list has to fit the line of an INFO. This is room for about 1,700 imports.
constexpr std::size_t import_list_bytes_max = std::size_t{60} * 1024;
constexpr std::string_view import_list_front = R"({"wirebird_imports":[)";
/// The responses to imported requests have these subjects. A hub accepts them from any spoke.
constexpr std::string_view import_responses = "_R_.>";

std::string open_marker_of(std::uint64_t digest) {
  return std::string(open_marker_prefix) + hex_of(digest);
}

/// returns: the digest of the marker for a part of what a connection can carry.
std::uint64_t digest_of_part(std::uint64_t connection, std::string_view pattern,
                             link_direction of_spoke) {
  return connection ^ digest_of(of_spoke == link_direction::out ? "out" : "in", pattern);
}

std::span<const protocol::subject_mapping> mappings_in(const account_state& account) noexcept {
  if (!account.has_mappings) return {};
  return account.defined->mappings.all();
}

std::uint64_t digest_of_mapping(const protocol::subject_mapping& mapping) {
  std::uint64_t sum = digest_of(mapping.source());
  for (const protocol::mapping_destination& to : mapping.destinations())
    sum += digest_of(mapping.source() + " " + to.transform.destination() + " " +
                     std::to_string(to.weight) + " " + to.cluster);
  return sum;
}

/// A message that a hub maps does not return to its site in the same account, but it does through
/// a stream import. So the import is shared only if the site has mapped the message itself.
std::vector<std::string> mappings_into(const account_state& exporter, std::string_view subject) {
  const auto leads_there = [subject](const protocol::mapping_destination& to) {
    return protocol::overlap(to.transform.covering_pattern(), subject);
  };
  std::vector<std::string> digests;
  for (const protocol::subject_mapping& each : mappings_in(exporter))
    if (std::ranges::any_of(each.destinations(), leads_there))
      digests.push_back("." + hex_of(digest_of_mapping(each)));
  return digests;
}

}  // namespace

std::set<std::string> shared_imports::open_markers(const leaf_permissions& permissions) const {
  const account_state& exporter = *link_.only_account();
  const std::uint64_t connection = digest_of(server_id_, exporter.name);
  if (permissions.is_open()) return {open_marker_of(connection)};
  local_accounts& tenants = link_.flow().tenants;
  std::set<std::string> markers;
  if (&exporter == &tenants.system()) return markers;
  const auto add = [&](std::string_view pattern, link_direction way) {
    if (!is_server_subject(pattern) && permissions.carries_all(pattern, way))
      markers.insert(open_marker_of(digest_of_part(connection, pattern, way)));
  };
  const auto add_imports = [&](std::span<const accounts::import_rule> rules, bool are_services) {
    for (const accounts::import_rule& each : rules) {
      if (each.account != exporter.name) continue;
      add(each.subject, link_direction::in);
      add(each.subject, link_direction::out);
      if (are_services) add(import_responses, link_direction::in);
    }
  };
  for (account_id id = 0; id < tenants.table().size(); ++id)
    if (const auto& importer = tenants.table().find(id); importer != nullptr) {
      add_imports(importer->stream_imports, false);
      add_imports(importer->service_imports, true);
    }
  return markers;
}

std::vector<shared_imports::own_import> shared_imports::own_imports() const {
  local_accounts& tenants = link_.flow().tenants;
  const account_state& account = *link_.only_account();
  std::vector<own_import> all;
  const auto add = [&](const accounts::import_rule& rule, account_id exporter,
                       const accounts::export_rule* service) {
    if (!is_server_subject(rule.subject) && &tenants[exporter] != &tenants.system())
      all.push_back({&rule, &tenants[exporter], service != nullptr, service});
  };
  for (const stream_source& each : account.streams) add(*each.rule, each.exporter, nullptr);
  for (const service_target& each : account.services) add(*each.rule, each.exporter, each.offer);
  return all;
}

std::string shared_imports::digest_of_import(const own_import& one) const {
  const accounts::import_rule& rule = *one.rule;
  std::uint64_t sum = digest_of((one.is_service ? "service " : "stream ") + rule.subject + " " +
                                rule.local() + " " + rule.to_exporter.destination());
  // Only the requester's end applies the export, so both must treat its responses alike.
  if (one.is_service)
    sum += digest_of(std::to_string(std::to_underlying(one.offer->responses)) + " " +
                     std::to_string(one.offer->response_threshold.count()) + " " +
                     (one.offer->latency ? one.offer->latency->subject : ""));
  for (const protocol::subject_mapping& each : mappings_in(*one.exporter))
    if (protocol::overlap(each.source(), rule.subject)) sum += digest_of_mapping(each);
  // A service import never applies to a message that a mapping has renamed.
  for (const protocol::subject_mapping& each : mappings_in(*link_.only_account()))
    if (!one.is_service && protocol::overlap(each.source(), rule.local()))
      sum -= digest_of_mapping(each);
  return hex_of(sum);
}

bool shared_imports::offer(const own_import& one, std::vector<std::string>& list) const {
  const std::string key = digest_of_import(one) + hex_of(digest_of(server_id_, one.exporter->name));
  std::string& text = list.emplace_back(key);
  if (!one.is_service)
    for (const std::string& each : mappings_into(*one.exporter, one.rule->subject)) text += each;
  return std::ranges::binary_search(received_, key);
}

bool shared_imports::sees_marker(std::uint64_t digest, const account_state& exporter) {
  const std::string marker = open_marker_of(digest);
  std::string buffer;
  const std::string_view key = table_subject(marker, exporter.id, buffer);
  watches_.push_back(watchers_.watch_marker(std::string(key), *this));
  const queue_group* const holders = table_.find_group(key, {});
  if (holders == nullptr) return false;
  const route_rules& routes = link_.flow().rules.route;
  const bool has_open_routes = routes.imports.allow.empty() && routes.imports.deny.empty() &&
                               routes.exports.allow.empty() && routes.exports.deny.empty();
  return std::ranges::any_of(holders->remotes.items(), [&](const subscription* one) {
    const link_peer& holder = peer_of(*one);
    // Sites of one name hear each other through the import, but not in the exporter's account.
    return (holder.of == link_class::leaf || has_open_routes) &&
           (holder.of == link_class::gateway || census_.is_one_site(holder, exporter.id));
  });
}

bool shared_imports::is_carried(const own_import& one, std::uint64_t connection,
                                link_direction way) {
  const std::string_view subject = one.rule->subject;
  const auto sees = [&](std::string_view pattern, link_direction of_spoke) {
    return sees_marker(digest_of_part(connection, pattern, of_spoke), *one.exporter);
  };
  if (!one.is_service) return sees(subject, way);
  // A mapped request would cross under a subject that no marker names.
  const auto renames = [subject](const protocol::subject_mapping& each) {
    return protocol::overlap(each.source(), subject);
  };
  return std::ranges::none_of(mappings_in(*one.exporter), renames) && sees(subject, way) &&
         (way == link_direction::in || sees(import_responses, link_direction::in));
}

bool shared_imports::confirm(const own_import& one, std::vector<std::string>& list) {
  const std::string digest = digest_of_import(one);
  bool is_shared = false;
  for (auto at = std::ranges::lower_bound(received_, digest);
       at != received_.end() && at->starts_with(digest); ++at) {
    const auto spoke = read_hex<std::uint64_t>(std::string_view(*at).substr(offer_digest_bytes));
    const auto is_offered = [&at](const std::string& mapping) { return at->contains(mapping); };
    if (!spoke ||
        (!one.is_service &&
         !std::ranges::all_of(mappings_into(*one.exporter, one.rule->subject), is_offered)))
      continue;
    // A stream import applies to what an end sends, and a service import to what it receives.
    const link_direction for_spoke = one.is_service ? link_direction::in : link_direction::out;
    const link_direction for_hub = one.is_service ? link_direction::out : link_direction::in;
    const bool is_open = sees_marker(*spoke, *one.exporter);
    if (is_open || is_carried(one, *spoke, for_spoke))
      list.push_back(at->substr(0, offer_key_bytes));
    is_shared = is_shared || is_open || is_carried(one, *spoke, for_hub);
  }
  return is_shared;
}

void shared_imports::follow_accounts() {
  const bool is_spoke = link_.terms().link == link_class::hub;
  watches_.clear();
  if (!is_spoke && !received_.empty() && !name_watch_)
    name_watch_.emplace(watchers_.watch_name(link_.view().origin, *this));
  std::vector<std::string> list;
  std::vector<const accounts::import_rule*> shared;
  if (is_spoke || !received_.empty())
    for (const own_import& one : own_imports())
      if (is_spoke ? offer(one, list) : confirm(one, list)) shared.push_back(one.rule);
  link_.set_shared_imports(std::move(shared));
  if (list == sent_) return;
  sent_ = std::move(list);
  std::string line = std::string("INFO ").append(import_list_front);
  for (const std::string& each : sent_)
    if (line.size() + each.size() <= import_list_bytes_max)
      line.append(line.ends_with('[') ? "\"" : ",\"").append(each).append("\"");
  link_.write(line.append("]}\r\n"));
}

bool shared_imports::take_info(std::string_view json) {
  if (!json.starts_with(import_list_front)) return false;
  received_.clear();
  const std::array wanted{protocol::json_member{"wirebird_imports", &received_}};
  if (!protocol::read_json_object(json, wanted)) received_.clear();
  std::erase_if(received_, [](const std::string& each) { return each.size() < offer_key_bytes; });
  received_ = std::vector(received_);  // Many short strings would leave a large vector.
  std::ranges::sort(received_);
  link_.flow().tasks.wake(*this);
  return true;
}

}  // namespace wirebird::broker
