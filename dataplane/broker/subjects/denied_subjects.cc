#include "dataplane/broker/subjects/denied_subjects.hh"

#include "dataplane/broker/subjects/subscriptions.hh"
#include "protocol/route/arguments.hh"
#include "protocol/subject.hh"

#include <string>

namespace wirebird::broker {

[[gnu::noinline]] void denied_subjects::apply(const subscription& entry,
                                              const interest_change& change) {
  if (change.replaces_denied || !change.filtered || change.members == 0)
    if (const auto known = by_entry_.extract(&entry)) bytes_ -= known.mapped().bytes;
  std::string_view rest = change.denied;
  for (std::string_view next; !(next = protocol::take_argument(rest)).empty();)
    add(by_entry_[&entry], next);
}

void denied_subjects::add(group_rules& to, std::string_view pattern) {
  constexpr std::size_t worker_bytes_max = std::size_t{8} << 20U;
  constexpr std::size_t group_bytes_max = worker_bytes_max / 8;
  constexpr std::size_t token_bytes = 96;  // in the index of a long list
  if (to.covers_all || to.patterns.has<auth::rule_relation::includes>(auth::without_queue, pattern))
    return;
  const std::size_t bytes = 2 * pattern.size() + token_bytes * protocol::count_tokens(pattern);
  if (to.bytes + bytes > group_bytes_max || bytes_ + bytes > worker_bytes_max) {
    bytes_ -= to.bytes;
    to = {.patterns = {}, .covers_all = true};
    return;
  }
  to.patterns.push_back({std::string(pattern), {}});
  to.bytes += bytes;
  bytes_ += bytes;
}

bool denied_subjects::covers(const subscription& entry, std::string_view subject) const noexcept {
  const auto found = by_entry_.find(&entry);
  return found != by_entry_.end() &&
         (found->second.covers_all ||
          found->second.patterns.has<auth::rule_relation::matches>(auth::without_queue, subject));
}

}  // namespace wirebird::broker
