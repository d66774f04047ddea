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

std::string shared_imports::open_marker(std::string_view server_id, const account_state& account) {
  return std::string(open_marker_prefix) + hex_of(digest_of(server_id, account.name));
}

std::vector<shared_imports::own_import> shared_imports::own_imports() const {
  local_accounts& tenants = link_.flow().tenants;
  const account_state& account = *link_.only_account();
  std::vector<own_import> all;
  const auto add = [&](const accounts::import_rule& rule, account_id exporter, bool is_service) {
    if (!is_server_subject(rule.subject) && &tenants[exporter] != &tenants.system())
      all.push_back({&rule, &tenants[exporter], is_service});
  };
  for (const stream_source& each : account.streams) add(*each.rule, each.exporter, false);
  for (const service_target& each : account.services) add(*each.rule, each.exporter, true);
  return all;
}

std::string shared_imports::digest_of_import(const own_import& one) const {
  const accounts::import_rule& rule = *one.rule;
  std::uint64_t sum = digest_of((one.is_service ? "service " : "stream ") + rule.subject + " " +
                                rule.local() + " " + rule.to_exporter.destination());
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

bool shared_imports::sees_marker(std::string_view table_subject) const {
  const queue_group* const holders = table_.find_group(table_subject, {});
  if (holders == nullptr) return false;
  const route_rules& routes = link_.flow().rules.route;
  const bool has_open_routes = routes.imports.allow.empty() && routes.imports.deny.empty() &&
                               routes.exports.allow.empty() && routes.exports.deny.empty();
  return std::ranges::any_of(holders->remotes.items(), [&](const subscription* one) {
    const link_peer& holder = peer_of(*one);
    // Sites of one name hear each other through the import, but not in the exporter's account.
    return (holder.of == link_class::leaf || has_open_routes) &&
           (holder.of == link_class::gateway ||
            census_.is_one_site(holder, account_of(table_subject)));
  });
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
    const std::string marker = std::string(open_marker_prefix) + hex_of(*spoke);
    std::string buffer;
    const std::string_view key = table_subject(marker, one.exporter->id, buffer);
    watches_.push_back(watchers_.watch_marker(std::string(key), *this));
    if (!sees_marker(key)) continue;
    list.push_back(at->substr(0, offer_key_bytes));
    is_shared = true;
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
