#include "dataplane/engine/unannounced_interest.hh"

#include "protocol/json_reader.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <array>

namespace wirebird::engine {

namespace {

/// Removes the next element from the rest of an array of flat objects. returns: it, or an empty
/// text at the end.
std::string_view take_flat_object(std::string_view& rest) noexcept {
  const std::size_t begin = rest.find_first_of("{]");
  if (begin == rest.npos || rest[begin] == ']') return {};
  bool is_quoted = false;
  for (std::size_t at = begin; at < rest.size(); ++at) {
    if (rest[at] == '\\')
      ++at;
    else if (rest[at] == '"')
      is_quoted = !is_quoted;
    else if (rest[at] == '}' && !is_quoted)
      return std::exchange(rest, rest.substr(at + 1)).substr(begin, at + 1 - begin);
  }
  return {};
}

bool is_denied_at_first(std::string_view subject) noexcept {
  return subject.starts_with("$KV.") || subject.starts_with("$OBJ.") ||
         (subject.starts_with("$JS.API.") && subject != "$JS.API.>");
}

}  // namespace

void unannounced_interest::on_list(std::string_view response, const setter& set) {
  response.remove_prefix(std::min(response.find("\"subscriptions_list\":"), response.size()));
  entry_map ended = std::exchange(entries_, {});
  for (auto one = take_flat_object(response); !one.empty(); one = take_flat_object(response)) {
    entry_map::key_type key;
    const std::array<protocol::json_member, 2> members{
        {{"subject", &key.first}, {"qgroup", &key.second}}};
    if (!protocol::read_json_object(one, members) || !is_denied_at_first(key.first) ||
        !protocol::is_valid_subscription(key.first))
      continue;
    if (auto kept = ended.extract(key))
      entries_.insert(std::move(kept));
    else if (!is_known_ && entries_.emplace(key, false).second)
      set(key.first, key.second, true);
  }
  for (const auto& [key, is_announced] : ended)
    if (!is_announced) set(key.first, key.second, false);
  is_known_ = true;
}

bool unannounced_interest::on_line(std::string_view subject, std::string_view queue, bool wanted) {
  if (entries_.empty()) return false;
  const auto found = entries_.find(entry_map::key_type(subject, queue));
  if (found == entries_.end()) return false;
  found->second = wanted;
  return true;
}

}  // namespace wirebird::engine
