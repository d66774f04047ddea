// Applies a list_query to the connections of this server, before any JSON is written. Any thread.
#pragma once

#include "control/daemon/monitor/lists/list_query.hh"
#include "control/daemon/plane/snapshot.hh"

#include <cstddef>
#include <vector>

namespace wirebird::control::lists {

class connection_search {
 public:
  /// throws: bad_query.
  explicit connection_search(const query&);

  /// Whether the snapshot must have rows_wanted::traffic.
  [[nodiscard]] bool needs_traffic() const noexcept;

  /// Leaves the rows that match, in the wanted order. Users and accounts count only with `auth`, so
  /// a search reveals nothing that the response would not show.
  void apply(const snapshot&, std::vector<const protocol::plane::connection_row*>&) const;

 private:
  list_query query_;
  std::size_t field_;  ///< its position in the table of fields
  bool with_auth_;
};

}  // namespace wirebird::control::lists
