// Searches and sorts a list of an endpoint before its `limit` applies, so that a reader with few
// rows has the right ones. Any thread; the cost is one text and one key for each row of the list.
#pragma once

#include "control/common/json_text.hh"
#include "control/common/query.hh"

#include <cstddef>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace wirebird::control::lists {

/// The value by which a row is sorted. Rows without one come last in both directions.
using order_key = std::variant<std::monostate, double, std::string>;

/// returns: a key that ignores the case of ASCII letters and puts `n9` before `n10`.
[[nodiscard]] order_key key_of_text(std::string_view);

/// The parameters `list`, `search` and `order`.
class list_query {
 public:
  /// Each word costs a pass over the text of each row.
  static constexpr std::size_t words_max = 16;

  /// throws: bad_query.
  explicit list_query(const query&);

  /// Whether a request has any of the three parameters.
  [[nodiscard]] static bool is_in(const query&) noexcept;

  /// The name of the list; empty for the first one of the endpoint.
  [[nodiscard]] const std::string& list() const noexcept { return list_; }
  /// The field to sort by, without its sign; empty for the order of the endpoint.
  [[nodiscard]] const std::string& field() const noexcept { return field_; }

  /// returns: the position of field() in `names`, or 0 if there is no field.
  /// throws: bad_query for an unknown field.
  [[nodiscard]] std::size_t field_among(std::span<const std::string_view> names) const;

  /// returns: the positions of the rows whose text has every word of the search, in the wanted
  /// order. Rows with equal keys keep their order. `key_of` is called only if there is a field.
  [[nodiscard]] std::vector<std::size_t> select(
      std::size_t rows, const std::function<std::string(std::size_t)>& text_of,
      const std::function<order_key(std::size_t)>& key_of) const;

 private:
  std::string list_;
  std::vector<std::string> words_;  ///< in lower case, and none is empty
  std::string field_;
  bool is_descending_ = false;
};

/// The member `selection` of a response, which also shows that the server knows the parameters.
struct selection_summary {
  static constexpr std::string_view key = "selection";

  std::size_t matched = 0;  ///< before `limit` applies
  bool is_complete = true;  ///< all rows of the list were searched

  [[nodiscard]] std::string json() const;
};

}  // namespace wirebird::control::lists
