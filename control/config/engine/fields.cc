#include "control/config/engine/fields.hh"

#include <algorithm>
#include <variant>

namespace wirebird::config {

namespace {

/// The fields of `limits` at any depth, which is the only block that is passed on.
constexpr std::string_view engine_limit_names =
    "max_ack_pending max_ha_assets max_request_batch duplicate_window default_max_consumers batch "
    "max_inflight_per_stream max_inflight_total max_msgs timeout";

/// The engine would refuse the definition of a variable as an unknown field. A field that the file
/// also uses as a variable stays, but must not be printed as a reference to one.
value without_variables(value of, std::string_view field_names) {
  of.is_variable = false;
  if (auto* const list = std::get_if<array>(&of.content))
    for (value& each : *list) each = without_variables(std::move(each), field_names);
  if (auto* const fields = std::get_if<map>(&of.content)) {
    std::erase_if(*fields, [field_names](const entry& each) {
      return each.content.is_variable && !is_named(field_names, each.key);
    });
    for (entry& each : *fields)
      each.content = without_variables(std::move(each.content), field_names);
  }
  return of;
}

}  // namespace

std::int64_t read_storage_size(reading& to, const entry& one) {
  if (const auto* const number = one.content.as<std::int64_t>()) return *number;
  const auto* const text = one.content.as<std::string>();
  if (text != nullptr && text->empty()) return 0;
  constexpr std::string_view units = "KMGT";
  if (const std::size_t unit = text == nullptr ? units.npos : units.find(text->back());
      unit != units.npos) {
    const std::size_t shift = 10 * (unit + 1);
    const auto count = parse_number<std::int64_t>(text->substr(0, text->size() - 1)).value_or(-1);
    if (count >= 0 && count <= INT64_MAX >> shift) return count << shift;
  }
  to.error(one.content.where, one.key + " must be a number of bytes, such as 10GB or \"10G\"");
  return -1;
}

void pass_field(reading& to, const entry& one, passed_type expected, map& into) {
  value content =
      without_variables(one.content, expected == passed_type::block ? engine_limit_names : "");
  using enum passed_type;
  switch (expected) {
    case size: content.content = read_storage_size(to, one); break;
    case number: static_cast<void>(to.integer(content)); break;
    case boolean: static_cast<void>(to.boolean(content)); break;
    case text: static_cast<void>(to.text(content)); break;
    case block: static_cast<void>(to.fields(content)); break;
    case time:
      if (content.as<std::int64_t>() == nullptr) static_cast<void>(to.length(one));
      break;
    case any: break;
  }
  const std::string name(to.option_name);
  std::erase_if(into, [&name](const entry& earlier) { return earlier.key == name; });
  into.push_back({name, std::move(content)});
}

}  // namespace wirebird::config
