#include "dataplane/broker/leaf/leaf_permissions.hh"

#include "dataplane/auth/permission.hh"
#include "dataplane/broker/copies/marks.hh"
#include "dataplane/broker/types/link_class.hh"
#include "dataplane/broker/types/topology_names.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

namespace {

bool is_unrestricted(const auth::permission& rules) noexcept {
  return rules.allow.empty() && rules.deny.empty();
}

/// Rules that are no valid subjects are left out of a list to deny. In a list to allow they become
/// a rule that allows nothing, since an empty list would allow everything.
void append_rules(auth::rule_list& rules, std::span<const std::string> texts, bool allows) {
  for (const std::string_view text : texts) {
    const std::string_view subject = text.substr(0, text.find(' '));
    const std::string_view queue = text.substr(std::min(subject.size() + 1, text.size()));
    if (protocol::is_valid_subscription(subject))
      rules.push_back({std::string(subject), std::string(queue)});
    else if (allows)
      rules.push_back({"\n", {}});
  }
}

/// A reply that crosses gateways has the permissions of the subject behind its prefix.
std::string_view without_gateway_prefix(std::string_view subject) noexcept {
  constexpr std::size_t prefix_bytes = 19;  // `_GR_.cluster.server.`, with hashes of 6 bytes
  const bool has_prefix = subject.starts_with("_GR_.") && subject.size() > prefix_bytes &&
                          subject[prefix_bytes - 1] == '.';
  return has_prefix ? subject.substr(prefix_bytes) : subject;
}

/// Subjects that servers make up for answers. A leaf node may always publish to them.
bool is_server_reply(std::string_view subject) noexcept {
  return subject.starts_with("_R_.") || subject.starts_with("$JS.ACK.");
}

bool is_server_interest(std::string_view subject) noexcept {
  return subject.starts_with(loop_detection_prefix) || subject.starts_with("_GR_.") ||
         subject.starts_with("$GR.") || subject.starts_with("_R_.");
}

/// Whether the rules let all messages of this subject through.
bool permits_all(const auth::permission& rules, std::string_view subject, std::string_view queue) {
  return is_unrestricted(rules) ||
         (protocol::is_valid_subscription(subject) &&
          auth::may_subscribe(rules, subject, queue) != auth::subscribe_verdict::refused);
}

/// Whether they let some through. `with_allow`: false looks at the denied subjects only.
bool permits_some(const auth::permission& rules, std::string_view subject, std::string_view queue,
                  bool with_allow = true) {
  if (is_unrestricted(rules)) return true;
  if (with_allow && !protocol::has_wildcard(subject)) return permits_all(rules, subject, queue);
  constexpr unsigned any_rule = auth::without_queue | auth::with_any_queue;
  return (!with_allow || rules.allow.empty() ||
          rules.allow.has<auth::rule_relation::overlaps>(any_rule, subject)) &&
         !rules.deny.has<auth::rule_relation::includes>(auth::without_queue, subject);
}

void allow_mqtt_subjects(auth::permissions& may, mqtt_subjects which) {
  const auto extend = [which](auth::rule_list& list) {
    if (which == mqtt_subjects::all) list.push_back({"$MQTT.>", {}});
    if (which == mqtt_subjects::deliveries)
      for (const char* const each : {"$MQTT.sub.*", "$MQTT.deliver.pubrel.*"})
        list.push_back({each, {}});
  };
  // An empty list allows everything, except that `allow_responses` limits it to replies.
  if (!may.publish.allow.empty() || may.responses) extend(may.publish.allow);
  if (!may.subscribe.allow.empty()) extend(may.subscribe.allow);
}

}  // namespace

protocol::subject_rules as_subject_rules(const auth::permission& rules) {
  const auto texts = [](const auth::rule_list& list) {
    std::vector<std::string> subject_rules;
    subject_rules.reserve(list.size());
    for (const auth::subject_rule& one : list)
      subject_rules.push_back(one.queue.empty() ? one.subject : one.subject + " " + one.queue);
    return subject_rules;
  };
  return {texts(rules.allow), texts(rules.deny)};
}

const auth::permissions& leaf_permissions::set_user(auth::permissions may, mqtt_subjects added) {
  configured_subscribe_ = added == mqtt_subjects::deliveries ? may.subscribe : auth::permission{};
  allow_mqtt_subjects(may, added);
  user_ = std::make_unique<const auth::permissions>(std::move(may));
  return *user_;
}

void leaf_permissions::learn(const protocol::subject_rules& imports,
                             const protocol::subject_rules& exports, mqtt_subjects added) {
  is_dialled_ = true;
  append_rules(learnt_.subscribe.allow, imports.allow, true);
  append_rules(learnt_.subscribe.deny, imports.deny, false);
  append_rules(learnt_.publish.allow, exports.allow, true);
  append_rules(learnt_.publish.deny, exports.deny, false);
  allow_mqtt_subjects(learnt_, added);
}

void leaf_permissions::deny_incoming(std::span<const std::string> subjects) {
  append_rules(incoming_.deny, subjects, false);
}

void leaf_permissions::deny_outgoing(std::span<const std::string> subjects) {
  append_rules(outgoing_.deny, subjects, false);
}

bool leaf_permissions::is_behind_border(std::string_view subject) const noexcept {
  if (!subject.starts_with('$') || border_ == jetstream_border::none) return false;
  if (subject.starts_with("$JS.API.") || subject.starts_with("$KV.") ||
      subject.starts_with("$OBJ."))
    return true;
  return border_ == jetstream_border::cluster &&
         (subject.starts_with("$JSC.") || subject.starts_with("$NRG."));
}

bool leaf_permissions::lets_out(std::string_view subject, std::string_view queue) const {
  subject = without_gateway_prefix(subject);
  if (subject.starts_with('$') && !permits_carried(subject, true)) return false;
  if (is_behind_border(subject) ||
      (user_ != nullptr && !permits_all(user_->subscribe, subject, queue)))
    return false;
  return is_server_reply(subject) ||
         (permits_all(outgoing_, subject, queue) && permits_all(learnt_.publish, subject, {}));
}

bool leaf_permissions::permits_carried(std::string_view outer, bool is_outgoing) const {
  const std::string_view subject = carried_subject(outer);
  return subject.size() == outer.size() || permits_content(subject, is_outgoing);
}

bool leaf_permissions::permits_content(std::string_view subject, bool is_outgoing) const {
  if (is_outgoing)
    return (user_ == nullptr || permits_all(user_->subscribe, subject, {})) &&
           permits_all(outgoing_, subject, {}) && permits_all(learnt_.publish, subject, {});
  // A hub that is a nats-server has applied its rules only to the envelope.
  return auth::may_deliver(incoming_, subject, {}) && permits_all(learnt_.subscribe, subject, {}) &&
         (user_ == nullptr || auth::may_publish_on_link(*user_, subject));
}

bool leaf_permissions::denies(std::string_view subject) const {
  const auto covers = [subject](const auth::permission& rules) {
    return !auth::may_deliver(rules, subject, {});
  };
  return covers(incoming_) || covers(outgoing_) || covers(learnt_.publish) ||
         covers(learnt_.subscribe) ||
         (user_ != nullptr && (covers(user_->publish) || covers(user_->subscribe)));
}

bool leaf_permissions::denies_input(std::string_view subject) const {
  return !auth::may_deliver(incoming_, subject, {}) ||
         (user_ != nullptr && !auth::may_deliver(user_->publish, subject, {}));
}

bool leaf_permissions::lets_all_ordinary_out() const {
  const auto is_open = [](const auth::permission& rules) {
    return rules.allow.empty() &&
           std::ranges::all_of(rules.deny, [](const auth::subject_rule& one) {
             return one.subject.starts_with('$');
           });
  };
  return (user_ == nullptr || is_open(user_->subscribe)) && is_open(outgoing_) &&
         is_open(learnt_.publish);
}

bool leaf_permissions::lets_return(std::string_view subject) const {
  return is_dialled_ && !is_server_subject(subject) && !is_behind_border(subject) &&
         permits_all(learnt_.publish, subject, {});
}

bool leaf_permissions::carries_all(std::string_view pattern, link_direction way) const {
  if (!is_dialled_) return false;
  const auto has_no_exception = [pattern](const auth::permission& rules) {
    using enum auth::rule_relation;
    return !rules.deny.has<overlaps>(auth::without_queue | auth::with_any_queue, pattern) &&
           (rules.allow.empty() || (rules.allow.has<includes>(auth::without_queue, pattern) &&
                                    !rules.allow.has<overlaps>(auth::with_any_queue, pattern)));
  };
  return way == link_direction::out
             ? has_no_exception(outgoing_) && has_no_exception(learnt_.publish)
             : has_no_exception(incoming_) && has_no_exception(learnt_.subscribe);
}

bool leaf_permissions::is_open() const {
  const auto has_no_limit = [](const auth::permission& rules) {
    return rules.allow.empty() &&
           std::ranges::all_of(rules.deny, [](const auth::subject_rule& one) {
             return is_server_subject(one.subject);
           });
  };
  const auto has_no_limits = [&](const auth::permissions& may) {
    return !may.responses && has_no_limit(may.publish) && has_no_limit(may.subscribe);
  };
  return (user_ == nullptr || has_no_limits(*user_)) && has_no_limits(learnt_) &&
         has_no_limit(incoming_) && has_no_limit(outgoing_);
}

bool leaf_permissions::needs_literal_interest(std::string_view subject,
                                              std::string_view queue) const {
  return subject.starts_with("$MQTT.") && !permits_all(configured_subscribe_, subject, queue);
}

leaf_permissions::decision leaf_permissions::lets_in(std::string_view subject) const {
  subject = without_gateway_prefix(subject);
  if (is_server_reply(subject)) return decision::passes;
  if (subject.starts_with('$') && !permits_carried(subject, false)) return decision::dropped;
  if (is_behind_border(subject) ||
      (!incoming_.deny.empty() && !auth::may_deliver(incoming_, subject, {})))
    return decision::dropped;
  return user_ == nullptr || auth::may_publish_on_link(*user_, subject) ? decision::passes
                                                                        : decision::violation;
}

leaf_permissions::decision leaf_permissions::takes_interest(std::string_view subject,
                                                            std::string_view queue) const {
  if (is_server_interest(subject) || is_server_reply(subject)) return decision::passes;
  if (is_behind_border(subject)) return decision::dropped;
  if (user_ != nullptr && !permits_some(user_->subscribe, subject, queue))
    return protocol::has_wildcard(subject) ? decision::dropped : decision::violation;
  return permits_some(outgoing_, subject, queue) && permits_some(learnt_.publish, subject, {})
             ? decision::passes
             : decision::dropped;
}

bool leaf_permissions::may_announce(std::string_view subject, std::string_view queue) const {
  if (is_server_interest(subject)) return true;
  if (is_behind_border(subject) || !permits_some(incoming_, subject, queue) ||
      !permits_some(learnt_.subscribe, subject, queue))
    return false;
  // With `allow_responses` it may publish to any inbox that it is asked to answer to.
  return user_ == nullptr || is_server_reply(subject) ||
         permits_some(user_->publish, subject, {}, !user_->responses);
}

}  // namespace wirebird::broker
