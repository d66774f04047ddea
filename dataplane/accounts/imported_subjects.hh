#pragma once

#include "dataplane/accounts/account.hh"
#include "dataplane/auth/rules.hh"

namespace wirebird::accounts {

/// Whether the rules of routes permit a subject of the importer, and each subject that one of its
/// stream imports turns into it. A message crosses a route before such an import renames it.
/// `importer` may be null.
[[nodiscard]] bool permits_imported(const auth::permission&, const account* importer,
                                    std::string_view subject);

}  // namespace wirebird::accounts
