#include "control/config/file/url_list.hh"

#include "control/config/file/scalar_reader.hh"
#include "protocol/url.hh"

#include <algorithm>
#include <string>
#include <utility>

namespace wirebird::config {

namespace {

bool is_whole_url(const value& candidate) {
  const auto* const text = candidate.as<std::string>();
  if (text == nullptr) return false;
  const protocol::url parsed = protocol::parse_url(*text);
  return parsed.error.empty() && !parsed.scheme.empty() && !parsed.host.empty();
}

}  // namespace

void append_variable(array& list, value variable) {
  const array* const urls = variable.as<array>();
  if (urls == nullptr || urls->empty() || !std::ranges::all_of(*urls, is_whole_url))
    return list.push_back(std::move(variable));
  for (const value& each : *urls) list.push_back({each.content, variable.where});
}

std::optional<value> read_url_list(text_cursor from) {
  const auto at_separator = [&from] {
    return from.peek() == ',' || from.peek() == ';' || from.space_size() > 0;
  };
  array urls;
  while (!from.at_end()) {
    const position start = from.here();
    std::string text;
    if (from.peek() == '"' || from.peek() == '\'')
      text = read_quoted(from);
    else
      while (!from.at_end() && !at_separator()) text += from.take();
    urls.push_back({std::move(text), start});
    if (!is_whole_url(urls.back()) || (!from.at_end() && !at_separator())) return std::nullopt;
    from.skip_space();
    if (at_separator()) from.take();
    from.skip_space();
  }
  return value{std::move(urls)};
}

}  // namespace wirebird::config
