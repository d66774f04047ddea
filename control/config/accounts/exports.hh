#pragma once

#include "control/config/rows/reading.hh"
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
[[nodiscard]] std::vector<written_export> read_exports(reading&, const value&);

}  // namespace wirebird::config
