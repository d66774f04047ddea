// Applies a list_query to the JSON of an endpoint, whether this server or a peer has written it.
// It costs a parse of the whole response, so /connz, whose list is far longer than the others,
// searches its own rows before it writes them. Any thread.
#pragma once

#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/lists/list_query.hh"
#include "control/daemon/monitor/lists/list_shapes.hh"

#include <cstddef>
#include <limits>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

namespace wirebird::control::lists {

class json_selection {
 public:
  static constexpr std::size_t limit_default = 1024;
  static constexpr std::size_t never_cut = std::numeric_limits<std::size_t>::max();

  /// throws: bad_query.
  json_selection(std::string_view endpoint, const query&);

  [[nodiscard]] const list_shape& shape() const noexcept { return *shape_; }
  /// The parameter `limit`, or its default.
  [[nodiscard]] std::size_t limit() const noexcept { return limit_; }

  /// Leaves the first `most` rows that match, in the wanted order. returns: how many have matched.
  std::size_t apply(boost::json::array& rows, std::size_t most) const;
  /// Applies the query and its limit to a response, empties the other lists of the endpoint, and
  /// adds `selection`. A list with `cut_at` rows counts as incomplete.
  [[nodiscard]] std::string applied_to(std::string_view response,
                                       std::size_t cut_at = never_cut) const;

 private:
  list_query query_;
  const list_shape* shape_;  ///< never null
  const list_field* field_;  ///< to sort by; never null
  std::size_t limit_;
};

/// returns: the plan as it is, unless the request has a list_query. The plan must then render its
/// lists whole, whatever `limit` says. throws: bad_query.
[[nodiscard]] page_plan with_selection(std::string_view endpoint, const query&, page_plan);

}  // namespace wirebird::control::lists
