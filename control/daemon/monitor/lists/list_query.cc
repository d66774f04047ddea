#include "control/daemon/monitor/lists/list_query.hh"

#include <algorithm>
#include <ranges>
#include <utility>

namespace wirebird::control::lists {

namespace {

std::string in_lower_case(std::string text) {
  for (char& each : text)
    if (each >= 'A' && each <= 'Z') each = static_cast<char>(each - 'A' + 'a');
  return text;
}

}  // namespace

order_key key_of_text(std::string_view text) {
  constexpr std::size_t digits_max = 20;  // of a 64-bit number
  if (text.empty()) return {};
  std::string key;
  while (!text.empty()) {
    const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
    if (digits > 0 && digits < digits_max) key.append(digits_max - digits, '0');
    const std::size_t length = std::max<std::size_t>(digits, 1);
    key += text.substr(0, length);
    text.remove_prefix(length);
  }
  return in_lower_case(std::move(key));
}

list_query::list_query(const query& asked) : list_(asked.text("list")) {
  std::string_view order = asked.text("order");
  is_descending_ = order.starts_with('-');
  if (is_descending_) order.remove_prefix(1);
  if (is_descending_ && order.empty()) throw bad_query("order needs a field behind its minus sign");
  field_ = order;
  for (const auto word : std::views::split(asked.text("search"), ' ')) {
    if (word.empty()) continue;
    if (words_.size() == words_max)
      throw bad_query("search may have at most " + std::to_string(words_max) + " words");
    words_.push_back(in_lower_case(std::string(word.begin(), word.end())));
  }
}

bool list_query::is_in(const query& asked) noexcept {
  return !asked.text("list").empty() || !asked.text("search").empty() ||
         !asked.text("order").empty();
}

std::size_t list_query::field_among(std::span<const std::string_view> names) const {
  if (field_.empty()) return 0;
  const auto found = std::ranges::find(names, std::string_view(field_));
  if (found != names.end()) return static_cast<std::size_t>(found - names.begin());
  std::string known;
  for (const std::string_view each : names) known.append(" ").append(each);
  throw bad_query("order must be one of:" + known);
}

std::vector<std::size_t> list_query::select(
    std::size_t rows, const std::function<std::string(std::size_t)>& text_of,
    const std::function<order_key(std::size_t)>& key_of) const {
  std::vector<std::size_t> chosen;
  for (std::size_t i = 0; i < rows; ++i) {
    const std::string text = words_.empty() ? std::string() : in_lower_case(text_of(i));
    const auto is_in_text = [&text](const std::string& word) { return text.contains(word); };
    if (std::ranges::all_of(words_, is_in_text)) chosen.push_back(i);
  }
  if (field_.empty()) return chosen;
  std::vector<order_key> keys(rows);
  for (const std::size_t each : chosen) keys[each] = key_of(each);
  const auto has_key = [&keys](std::size_t row) {
    return !std::holds_alternative<std::monostate>(keys[row]);
  };
  std::ranges::stable_sort(chosen, [&](std::size_t left, std::size_t right) {
    if (has_key(left) != has_key(right)) return has_key(left);
    return is_descending_ ? keys[right] < keys[left] : keys[left] < keys[right];
  });
  return chosen;
}

std::string selection_summary::json() const {
  protocol::json_object_writer out;
  out.add("matched", matched);
  out.add("complete", is_complete);
  return std::move(out).finish();
}

}  // namespace wirebird::control::lists
