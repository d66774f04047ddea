#include "control/daemon/system/subscriber_count.hh"

#include "protocol/base64.hh"
#include "protocol/json_reader.hh"
#include "protocol/subject.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>
#include <array>
#include <string>

namespace wirebird::control {

namespace {

struct subscriber_question {
  std::string account;
  std::string subject;
  std::string queue;  ///< in base64; empty: any queue group or none

  /// A literal subject asks for the subscriptions that it reaches, a pattern for those within it.
  [[nodiscard]] bool describes(const listed_subscription& one) const {
    if (one.is_of_route()) return false;
    if (!queue.empty() && queue != protocol::to_base64(one.queue)) return false;
    return protocol::has_wildcard(subject) ? protocol::includes(subject, one.subject)
                                           : protocol::matches(one.subject, subject);
  }
};

}  // namespace

std::optional<page_plan> plan_subscriber_count(std::string_view body) {
  subscriber_question asked;
  const std::array<protocol::json_member, 3> members{
      {{"acc", &asked.account}, {"subject", &asked.subject}, {"queue", &asked.queue}}};
  if (!protocol::read_json_object(body, members) || !protocol::is_valid_subscription(asked.subject))
    return std::nullopt;
  const auto render = [asked](const snapshot& from) -> page {
    if (!from.statistics_of(asked.account).has_connections()) return {};
    const auto count = std::ranges::count_if(from.listed(), [&](const listed_subscription& each) {
      return asked.describes(each) && from.account_of(each) == asked.account;
    });
    return {.body = std::to_string(count)};
  };
  const rows_wanted wanted{.open = true, .subscriptions = true, .accounts = true};
  return page_plan{wanted, render};
}

}  // namespace wirebird::control
