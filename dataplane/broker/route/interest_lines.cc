#include "dataplane/broker/route/interest_lines.hh"

#include "dataplane/auth/permission.hh"
#include "dataplane/broker/subjects/account.hh"
#include "protocol/route/writer.hh"

#include <cstddef>

namespace wirebird::broker {

namespace {

template <typename Op>
void append(std::string& lines, const Op& op) {
  const std::size_t begin = lines.size();
  lines.resize(begin + protocol::size_of(op));
  protocol::write(lines.data() + begin, op);
}

}  // namespace

bool may_cross(const auth::permission& rules, std::string_view subject) {
  return auth::may_subscribe(rules, plain_subject(subject), {}) != auth::subscribe_verdict::refused;
}

void append_interest_line(std::string& lines, const options& rules,
                          const interest_change& changed) {
  if (!may_cross(rules.route.imports, changed.subject)) return;
  const account_names& names = rules.accounts;
  const std::string_view account = is_of_system(changed.subject) ? names.system : names.common;
  const std::string_view subject = plain_subject(changed.subject);
  if (changed.members > 0)
    append(lines, protocol::route_subscribe_op{.account = account,
                                               .subject = subject,
                                               .queue = changed.queue,
                                               .weight = changed.members});
  else
    append(lines, protocol::route_unsubscribe_op{account, subject, changed.queue});
}

}  // namespace wirebird::broker
