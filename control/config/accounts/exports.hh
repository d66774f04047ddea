#pragma once

#include "control/config/rows/row.hh"
#include "dataplane/accounts/account.hh"

#include <vector>

namespace wirebird::config {

/// An entry of `exports`, before it is checked against the other accounts.
struct written_export {
  accounts::export_rule rule;
  bool is_service = false;
  position where;
};

/// Entries with errors are reported and left out.
[[nodiscard]] std::vector<written_export> read_exports(reading&, const entry&);
[[nodiscard]] value export_value(const written_export&);
extern const block_of<struct export_draft> export_fields;

}  // namespace wirebird::config
