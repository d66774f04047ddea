#include "dataplane/auth/permission.hh"

namespace wirebird::auth {

namespace {

/// The deny rules that are about subscriptions of one queue group, or about all.
constexpr unsigned denying_kinds = without_queue | with_this_queue;

template <rule_relation Relation>
bool is_allowed(const rule_list& allow, std::string_view subject, std::string_view queue) noexcept {
  if (allow.empty()) return true;
  if (queue.empty()) return allow.has<Relation>(without_queue, subject);
  const unsigned found = allow.find<Relation>(subject, queue, with_this_queue);
  return (found & with_this_queue) != 0 || found == without_queue;
}

subscribe_verdict apply_deny_list(const rule_list& deny, std::string_view subject,
                                  std::string_view queue) noexcept {
  if (!deny.has<rule_relation::overlaps>(denying_kinds, subject, queue))
    return subscribe_verdict::allowed;
  return deny.has<rule_relation::includes>(denying_kinds, subject, queue)
             ? subscribe_verdict::refused
             : subscribe_verdict::filtered;
}

}  // namespace

bool denies_some_subject(const permission& rules, std::string_view queue) noexcept {
  return rules.deny.has<rule_relation::overlaps>(denying_kinds, ">", queue);
}

bool bypasses_denied_topics(const permissions& of, std::string_view subject) noexcept {
  return subject.starts_with("$JS.") && !of.subscribe.deny.empty() && subject.contains(".$MQTT_") &&
         denies_some_subject(of.subscribe);
}

bool may_publish(const permissions& of, std::string_view subject) noexcept {
  return !bypasses_denied_topics(of, subject) && may_publish_on_link(of, subject);
}

[[gnu::flatten]] bool may_publish_on_link(const permissions& of,
                                          std::string_view subject) noexcept {
  const permission& rules = of.publish;
  const bool open = rules.allow.empty() && !of.responses;
  return (open || rules.allow.has<rule_relation::matches>(without_queue, subject)) &&
         !rules.deny.has<rule_relation::matches>(without_queue, subject);
}

subscribe_verdict may_subscribe(const permission& rules, std::string_view subject,
                                std::string_view queue) noexcept {
  return is_allowed<rule_relation::includes>(rules.allow, subject, queue)
             ? apply_deny_list(rules.deny, subject, queue)
             : subscribe_verdict::refused;
}

subscribe_verdict may_subscribe(const permissions& of, std::string_view subject,
                                std::string_view queue) noexcept {
  return is_allowed<rule_relation::admits>(of.subscribe.allow, subject, queue)
             ? apply_deny_list(of.subscribe.deny, subject, queue)
             : subscribe_verdict::refused;
}

[[gnu::flatten]] bool may_deliver(const permission& rules, std::string_view subject,
                                  std::string_view queue) noexcept {
  return !rules.deny.has<rule_relation::matches>(denying_kinds, subject, queue);
}

bool may_read(const permission& rules, std::string_view subject, std::string_view queue) noexcept {
  // An MQTT topic may have the levels `*` and `>`, which only may_deliver() takes literally.
  return may_subscribe(rules, subject, queue) != subscribe_verdict::refused &&
         may_deliver(rules, subject, queue);
}

bool misplaces_literal_token(const permissions& of, bool is_link) noexcept {
  return of.publish.allow.uses_literal_token() || of.publish.deny.uses_literal_token() ||
         of.subscribe.deny.uses_literal_token() ||
         (is_link && of.subscribe.allow.uses_literal_token());
}

std::string literal_token_warning(std::string_view place) {
  return "{literal} is plain text in " + std::string(place) +
         ": it matches other tokens only in a client's subscribe allow list";
}

}  // namespace wirebird::auth
