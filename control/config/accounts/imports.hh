#pragma once

#include "control/config/rows/row.hh"
#include "dataplane/accounts/account.hh"

#include <string>
#include <vector>

namespace wirebird::config {

/// An entry of `imports`, before it is checked against the other accounts.
struct written_import {
  accounts::import_rule rule;
  bool is_service = false;
  position where;
};

/// Resolves `prefix` and `to`. Entries with errors are reported and left out.
[[nodiscard]] std::vector<written_import> read_imports(reading&, const entry&);
[[nodiscard]] value import_value(const written_import&);
extern const block_of<struct import_draft> import_fields;

/// Reports why an import is refused.
void refuse_import(reading&, const written_import&, const std::string& reason);

}  // namespace wirebird::config
