#include "dataplane/accounts/imported_subjects.hh"

#include "dataplane/auth/permission.hh"
#include "protocol/subject.hh"

#include <algorithm>

namespace wirebird::accounts {

bool permits_imported(const auth::permission& rules, const account* importer,
                      std::string_view subject) {
  const auto permits = [&rules](std::string_view one) {
    return auth::may_subscribe(rules, one, {}) != auth::subscribe_verdict::refused &&
           auth::may_deliver(rules, one, {});
  };
  if (!permits(subject)) return false;
  if (importer == nullptr || (rules.allow.empty() && rules.deny.empty())) return true;
  return std::ranges::all_of(importer->stream_imports, [&](const import_rule& each) {
    return !protocol::matches(each.local(), subject) || permits(each.to_exporter.apply(subject));
  });
}

}  // namespace wirebird::accounts
