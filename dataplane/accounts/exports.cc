#include "dataplane/accounts/exports.hh"

#include "protocol/subject.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>
#include <cstdint>

namespace wirebird::accounts {

export_index::export_index(std::span<const export_rule> exports) : exports_(exports) {
  for (std::size_t position = 0; position < exports.size(); ++position) {
    const export_rule& rule = exports[position];
    std::size_t node = 0;
    for (const std::string_view token : protocol::tokens(rule.subject))
      node = children_.try_emplace({node, token}, children_.size() + 1).first->second;
    ends_.emplace(node, position);
    if (rule.importers)
      for (const std::string& name : *rule.importers) importers_.emplace_back(position, name);
  }
  std::ranges::sort(importers_);
}

const export_rule* export_index::find(const import_rule& wanted, std::string_view importer) const {
  const std::optional<std::size_t> position = narrowest(wanted.subject);
  return position && admits(*position, wanted, importer) ? &exports_[*position] : nullptr;
}

std::optional<std::size_t> export_index::narrowest(std::string_view subject) const {
  const auto follow = [this](numbered_name edge, std::vector<std::size_t>& into) {
    if (const auto child = children_.find(edge); child != children_.end())
      into.push_back(child->second);
  };
  std::vector<std::size_t> reached{0};
  std::vector<std::size_t> covering;
  for (const std::string_view token : protocol::tokens(subject))
    for (const std::size_t node : std::exchange(reached, {})) {
      follow({node, ">"}, covering);
      if (token != ">") follow({node, "*"}, reached);
      if (token != ">" && token != "*") follow({node, token}, reached);
    }
  covering.insert(covering.end(), reached.begin(), reached.end());
  std::vector<std::size_t> positions;
  for (const std::size_t node : covering)
    for (auto [each, end] = ends_.equal_range(node); each != end; ++each)
      positions.push_back(each->second);
  // Of two exports that only overlap, the first one in the list decides.
  std::ranges::sort(positions);
  if (positions.empty()) return std::nullopt;
  std::size_t found = positions.front();
  for (const std::size_t each : positions)
    if (protocol::includes(exports_[found].subject, exports_[each].subject)) found = each;
  return found;
}

bool export_index::admits(std::size_t position, const import_rule& wanted,
                          std::string_view importer) const {
  const export_rule& rule = exports_[position];
  if (rule.account_token_position == 0 && rule.requires_activation) return wanted.is_activated;
  if (rule.account_token_position == 0)
    return !rule.importers ||
           std::ranges::binary_search(importers_, numbered_name(position, importer));
  std::uint32_t count = 0;
  for (const std::string_view token : protocol::tokens(wanted.subject))
    if (++count == rule.account_token_position)
      return token == importer && !protocol::has_wildcard(token);
  return false;
}

}  // namespace wirebird::accounts
