#include "protocol/plane/setting.hh"

#include "protocol/json_reader.hh"
#include "protocol/json_writer.hh"

#include <algorithm>

namespace wirebird::protocol::plane {

namespace {

keyed_list paired(const text_list& texts) {
  keyed_list pairs;
  for (std::size_t i = 0; i + 1 < texts.size(); i += 2) pairs.push_back({texts[i], texts[i + 1]});
  return pairs;
}

text_list flattened(const keyed_list& pairs) {
  text_list texts;
  for (const auto& [key, value] : pairs) texts.insert(texts.end(), {key, value});
  return texts;
}

}  // namespace

void setting_collector::add(const char* key, address at, bool has_default) {
  members_.push_back({key, at, has_default});
}

void setting_collector::read(std::string_view json) const {
  constexpr std::int64_t absent = -1;
  std::vector<std::int64_t> numbers(members_.size(), absent);  // of types that the reader lacks
  std::vector<text_list> lists(members_.size());
  std::vector<json_member> wanted(members_.size());
  for (std::size_t i = 0; i < members_.size(); ++i) {
    wanted[i] = {members_[i].key, &numbers[i]};
    const auto bind = [&target = wanted[i].target]<typename Value>(Value* at) {
      if constexpr (std::is_assignable_v<decltype(json_member::target)&, Value*>) target = at;
    };
    std::visit(bind, members_[i].at);
    if (std::holds_alternative<keyed_list*>(members_[i].at)) wanted[i].target = &lists[i];
  }
  static_cast<void>(read_json_object(json, wanted));
  for (std::size_t i = 0; i < members_.size(); ++i) {
    if (const auto* const pairs = std::get_if<keyed_list*>(&members_[i].at))
      **pairs = paired(lists[i]);
    if (numbers[i] <= absent) continue;
    if (const auto* const time = std::get_if<nanoseconds*>(&members_[i].at))
      **time = nanoseconds(numbers[i]);
    if (const auto* const count = std::get_if<std::uint32_t*>(&members_[i].at))
      **count = static_cast<std::uint32_t>(std::min<std::int64_t>(numbers[i], UINT32_MAX));
  }
}

void setting_collector::write(json_text& out) const {
  for (const member& each : members_) {
    const auto* const text = std::get_if<std::string*>(&each.at);
    if (text != nullptr && (*text)->empty() && !each.has_default) continue;
    const auto add_value = [&]<typename Value>(Value* at) {
      if constexpr (std::is_same_v<Value, nanoseconds>)
        out.add(each.key, at->count());
      else if constexpr (std::is_same_v<Value, keyed_list>)
        out.add(each.key, flattened(*at));
      else
        out.add(each.key, *at);
    };
    std::visit(add_value, each.at);
  }
}

}  // namespace wirebird::protocol::plane
