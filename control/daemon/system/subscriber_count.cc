#include "control/daemon/system/subscriber_count.hh"

#include "control/daemon/monitor/text/subscription_text.hh"
#include "protocol/base64.hh"
#include "protocol/json_reader.hh"
#include "protocol/subject.hh"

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
  [[nodiscard]] protocol::plane::subscription_filter filter() const {
    using protocol::plane::subject_rule;
    return {.of_clients = true,
            .rule = protocol::has_wildcard(subject) ? subject_rule::within : subject_rule::receives,
            .subject = subject};
  }
  [[nodiscard]] std::uint64_t count_in(const subscription_list& found) const {
    if (queue.empty()) return found.total();
    return static_cast<std::uint64_t>(std::ranges::count(
        found.entries(), queue, [](const auto& one) { return protocol::to_base64(one.queue()); }));
  }
};

}  // namespace

std::optional<page_plan> plan_subscriber_count(std::string_view body) {
  subscriber_question asked;
  const std::array<protocol::json_member, 3> members{
      {{"acc", &asked.account}, {"subject", &asked.subject}, {"queue", &asked.queue}}};
  if (!protocol::read_json_object(body, members) || !asked.filter().is_valid()) return std::nullopt;
  page_plan plan{{.accounts = true}, [asked](const snapshot& from) -> page {
                   // The answer is a bare number, so it cannot name an error.
                   if (!from.statistics_of(asked.account).has_connections() || !from.list)
                     return {};
                   return {.body = std::to_string(asked.count_in(*from.list))};
                 }};
  plan.lists = [asked](const snapshot& from) -> std::optional<list_request> {
    if (!from.statistics_of(asked.account).has_connections()) return std::nullopt;
    list_request made{asked.filter()};
    made.filter.account_id = id_to_list(from, asked.account);
    if (asked.queue.empty()) made = {made.filter, list_order::any, 0, 0};  // the workers count
    return made;
  };
  return plan;
}

}  // namespace wirebird::control
