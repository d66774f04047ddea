#pragma once

#include "dataplane/accounts/account.hh"

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>

namespace wirebird::config {

/// An import and the account that has it.
struct import_edge {
  std::string_view importer;
  const accounts::import_rule* rule;
};

struct import_cycle {
  std::size_t edge;         ///< index of an import that is part of it
  std::string_view reason;  ///< in nats-server's words
};

/// Looks for a subject that imports of one kind lead back to an import that it has already passed.
/// Renaming is followed, so accounts may import different subjects from each other. An import that
/// leads only to itself is no cycle: accounts often share one list of imports with the exporter.
/// The search is bounded in depth and in work; reaching a bound counts as a cycle.
[[nodiscard]] std::optional<import_cycle> find_import_cycle(std::span<const import_edge>);

}  // namespace wirebird::config
