#include "control/config/file/expansion.hh"

#include <algorithm>
#include <utility>

namespace wirebird::config {

namespace {

void add(extent& to, const extent& part) noexcept {
  to.values += part.values;
  to.text_bytes += part.text_bytes;
  to.nesting = std::max(to.nesting, part.nesting);
}

}  // namespace

extent extent_of(const value& of, int nesting) {
  extent all{1, 0, nesting};
  if (const auto* text = of.as<std::string>()) all.text_bytes = text->size();
  const auto* elements = of.as<array>();
  const auto* entries = of.as<map>();
  if (elements == nullptr && entries == nullptr) return all;
  const int inside = all.nesting = nesting + 1;
  if (inside > values_nested_max) return all;
  if (elements != nullptr)
    for (const value& one : *elements) add(all, extent_of(one, inside));
  if (entries != nullptr)
    for (const entry& one : *entries) {
      add(all, extent_of(one.content, inside));
      all.text_bytes += one.key.size();
    }
  return all;
}

void growing_map::set(entry added) {
  const auto [place, is_new] = places_.try_emplace(added.key, content_.size());
  if (is_new)
    content_.push_back(std::move(added));
  else
    content_[place->second] = std::move(added);
}

value* growing_map::find(const std::string& key) {
  const auto known = places_.find(key);
  return known == places_.end() ? nullptr : &content_[known->second].content;
}

}  // namespace wirebird::config
