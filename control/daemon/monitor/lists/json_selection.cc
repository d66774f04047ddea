#include "control/daemon/monitor/lists/json_selection.hh"

#include "protocol/json_access.hh"

#include <algorithm>
#include <charconv>
#include <string>
#include <utility>
#include <vector>

#include <boost/json/serialize.hpp>

namespace wirebird::control::lists {

namespace {

const boost::json::value& member_of(const boost::json::value& row, const list_field& field) {
  if (!field.path.empty()) return json_at(row, field.path);
  return json_at(row, '/' + std::string(field.name));
}

std::string words_in(const boost::json::value& member) {
  if (member.is_number()) return std::to_string(number_at(member));
  std::string text = text_at(member);
  for (const boost::json::value& each : list_at(member))
    text.append(text.empty() ? "" : " ").append(text_at(each));
  return text;
}

/// returns: an empty text for a field that is not searched.
std::string text_of_field(const boost::json::value& row, const list_field& field) {
  if (field.kind == field_kind::flag)
    return std::string(member_of(row, field) == true ? field.name : "");
  if (field.kind != field_kind::text) return {};
  std::string text = words_in(member_of(row, field));
  const std::string next = field.next_path.empty() ? "" : words_in(json_at(row, field.next_path));
  text.append(text.empty() || next.empty() ? "" : ":").append(next);
  return text.empty() ? std::string(field.otherwise) : text;
}

/// Reads the results of go_duration() and uptime().
order_key key_of_duration(std::string_view text) {
  constexpr std::pair<std::string_view, double> units[] = {
      {"ns", 1e-9}, {"µs", 1e-6}, {"ms", 1e-3},  {"s", 1},
      {"m", 60},    {"h", 3600},  {"d", 86'400}, {"y", 31'536'000}};
  if (text.empty()) return {};
  double seconds = 0;
  while (!text.empty()) {
    const std::size_t digits = std::min(text.find_first_not_of("0123456789."), text.size());
    double number = 0;
    if (std::from_chars(text.data(), text.data() + digits, number).ec != std::errc()) return {};
    text.remove_prefix(digits);
    const auto* const unit = std::ranges::find_if(
        units, [text](const auto& each) { return text.starts_with(each.first); });
    if (unit == std::end(units)) return {};
    seconds += number * unit->second;
    text.remove_prefix(unit->first.size());
  }
  return seconds;
}

order_key key_of_field(const boost::json::value& row, std::size_t position,
                       const list_field& field) {
  const boost::json::value& member = member_of(row, field);
  switch (field.kind) {
    case field_kind::text:
    case field_kind::flag: return key_of_text(text_of_field(row, field));
    case field_kind::time: return member.is_string() ? order_key(text_at(member)) : order_key();
    case field_kind::duration: return key_of_duration(text_at(member));
    case field_kind::position: return static_cast<double>(position);
    case field_kind::number: break;
  }
  // Responses omit many numbers that are 0.
  return member.is_number() ? member.to_number<double>() : 0.0;
}

bool obeys(bucket_rule rule, const boost::json::value& row) {
  if (rule == bucket_rule::any) return true;
  const std::string name = text_at(row, "/stream");
  return (name.starts_with("KV_") || name.starts_with("OBJ_")) == (rule == bucket_rule::only);
}

boost::json::array* array_in(boost::json::value& parent, std::string_view key) {
  boost::json::value* const found =
      parent.is_object() ? parent.get_object().if_contains(key) : nullptr;
  return found != nullptr ? found->if_array() : nullptr;
}

std::vector<boost::json::array*> arrays_of(boost::json::value& response, const list_shape& shape) {
  std::vector<boost::json::array*> found;
  if (shape.within.empty()) {
    found.push_back(array_in(response, shape.key()));
  } else if (boost::json::array* const parents = array_in(response, shape.within)) {
    for (boost::json::value& each : *parents) found.push_back(array_in(each, shape.key()));
  }
  std::erase(found, nullptr);
  return found;
}

const list_field& wanted_field(const list_query& wanted, const list_shape& shape) {
  std::vector<std::string_view> names(shape.fields.size());
  std::ranges::transform(shape.fields, names.begin(), &list_field::name);
  return shape.fields[wanted.field_among(names)];
}

}  // namespace

json_selection::json_selection(std::string_view endpoint, const query& asked)
    : query_(asked),
      shape_(&shape_of(endpoint, query_.list())),
      field_(&wanted_field(query_, *shape_)),
      limit_(asked.unsigned_integer("limit")) {
  if (limit_ == 0) limit_ = limit_default;
}

std::size_t json_selection::apply(boost::json::array& rows, std::size_t most) const {
  const auto text_of_row = [&](std::size_t i) {
    std::string text;
    for (const list_field& each : shape_->fields)
      text.append(text_of_field(rows[i], each)).append(" ");
    return text;
  };
  std::vector<std::size_t> chosen = query_.select(
      rows.size(), text_of_row, [&](std::size_t i) { return key_of_field(rows[i], i, *field_); });
  std::erase_if(chosen, [&](std::size_t i) { return !obeys(shape_->buckets, rows[i]); });
  boost::json::array kept;
  for (std::size_t i = 0; i < std::min(most, chosen.size()); ++i)
    kept.push_back(std::move(rows[chosen[i]]));
  rows = std::move(kept);
  return chosen.size();
}

std::string json_selection::applied_to(std::string_view response, std::size_t cut_at) const {
  boost::json::value whole = json_or_null(response);
  if (!whole.is_object()) return std::string(response);
  selection_summary summary;
  for (boost::json::array* const rows : arrays_of(whole, *shape_)) {
    summary.is_complete = summary.is_complete && rows->size() != cut_at;
    summary.matched += apply(*rows, limit_);
  }
  for (const list_shape& other : all_shapes())
    if (other.endpoint == shape_->endpoint && other.key() != shape_->key())
      for (boost::json::array* const rows : arrays_of(whole, other)) rows->clear();
  whole.get_object()[selection_summary::key] = json_or_null(summary.json());
  return boost::json::serialize(whole);
}

page_plan with_selection(std::string_view endpoint, const query& asked, page_plan plan) {
  if (!list_query::is_in(asked)) return plan;
  plan.render = [wanted = json_selection(endpoint, asked),
                 whole = std::move(plan.render)](const snapshot& from) {
    page made = whole(from);
    if (made.status != 200) return made;
    made.body = wanted.applied_to(made.body);
    return made;
  };
  return plan;
}

}  // namespace wirebird::control::lists
