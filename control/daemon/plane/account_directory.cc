#include "control/daemon/plane/account_directory.hh"

#include "protocol/json_reader.hh"

#include <algorithm>
#include <array>
#include <utility>

namespace wirebird::control {

account_directory::account_directory(std::vector<entry> entries) : entries_(std::move(entries)) {
  for (std::size_t id = 0; id < entries_.size(); ++id)
    if (!entries_[id].is_removed) by_name_.push_back(id);
  std::ranges::sort(by_name_, {},
                    [this](std::size_t id) { return std::string_view(entries_[id].name); });
}

account_directory account_directory::parse(std::string_view lines) {
  std::vector<entry> entries;
  for (std::size_t end = lines.find('\n'); end != std::string_view::npos; end = lines.find('\n')) {
    entry& next = entries.emplace_back();
    next.json = lines.substr(0, end);
    lines.remove_prefix(end + 1);
    std::int64_t limit = -1;
    std::int64_t leaves = -1;
    const std::array<protocol::json_member, 6> members{{{"name", &next.name},
                                                        {"is_removed", &next.is_removed},
                                                        {"max_connections", &limit},
                                                        {"max_leafnodes", &leaves},
                                                        {"name_tag", &next.name_tag},
                                                        {"has_token", &next.has_token}}};
    if (!protocol::read_json_object(next.json, members)) next.is_removed = true;
    if (limit >= 0) next.max_connections = static_cast<std::uint64_t>(limit);
    if (leaves >= 0) next.max_leafnodes = static_cast<std::uint64_t>(leaves);
  }
  return account_directory(std::move(entries));
}

std::optional<std::size_t> account_directory::id_of(std::string_view name) const noexcept {
  const auto found = std::ranges::lower_bound(
      by_name_, name, {}, [this](std::size_t id) { return std::string_view(entries_[id].name); });
  if (found == by_name_.end() || entries_[*found].name != name) return std::nullopt;
  return *found;
}

std::string_view account_directory::name_tag_of(std::string_view name) const noexcept {
  const std::optional<std::size_t> id = id_of(name);
  return id && !entries_[*id].name_tag.empty() ? std::string_view(entries_[*id].name_tag) : name;
}

}  // namespace wirebird::control
