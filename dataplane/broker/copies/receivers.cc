// The rules for clients and accounts. Those for links are in link_rules.cc.
#include "dataplane/broker/copies/receivers.hh"

#include "dataplane/auth/permission.hh"
#include "dataplane/broker/connection/subscriber.hh"
#include "dataplane/broker/copies/classified_message.hh"
#include "dataplane/broker/message/mapped_subject.hh"
#include "protocol/mqtt/records.hh"
#include "protocol/route/ack_reply.hh"
#include "protocol/route/gateway.hh"
#include "protocol/subject.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>
#include <array>
#include <functional>
#include <string>

namespace wirebird::broker {
namespace {

bool permits_everything(const auth::permission& rules, std::string_view queue) noexcept {
  return auth::may_subscribe(rules, ">", queue) == auth::subscribe_verdict::allowed;
}

std::string_view queue_of(const subscription& one) noexcept {
  return one.group == nullptr ? std::string_view() : one.group->text();
}

/// Applies the deny rules to the topics in a copy. The allow list has no say, because an archive
/// may be allowed nothing but the copies. `name_of(topic)` returns the subject under which the
/// receiver would see the live message, or an empty text if it would not see it.
bool reveals_denied_topic(const protocol::mqtt::revealed_topics& topics,
                          const auth::permission& rules, std::string_view queue,
                          const auto& name_of) {
  if (topics.is_unknown) return auth::denies_some_subject(rules, queue);
  return std::ranges::any_of(std::array{topics.subject, topics.unmapped}, [&](auto topic) {
    if (topic.empty()) return false;
    const auto name = name_of(topic);
    return !name.empty() && !auth::may_deliver(rules, name, queue);
  });
}

/// Only a write enters another account, and only beside its live message. `carries(import, from,
/// to)` says whether an import gives the live message that subject there.
bool accompanies_live_message(const publication& message, std::string_view renamed,
                              const auto& imports, const auto& carries) {
  constexpr std::string_view prefix = protocol::mqtt::message_stream.prefix;
  const classified_message classified(message);
  if (!classified.is_copy()) return true;
  const guarded_copy& copy = classified.copy();
  return copy.kind == guarded_copy::form::write && !copy.is_confined &&
         renamed.starts_with(prefix) && std::ranges::any_of(imports, [&](const auto& each) {
           return carries(each, copy.subject, renamed.substr(prefix.size()));
         });
}

}  // namespace

[[gnu::noinline]] bool check_copy(const publication& message, client_receiver to) {
  const subscriber& client = *to.by.owner;
  const delivery_terms& conditions = client.terms();
  // The server's own MQTT sessions acknowledge what their devices may not get.
  if (conditions.is_control && to.by.group == nullptr) return true;
  const classified_message classified(message);
  const std::string_view queue = queue_of(to.by);
  if (!classified.is_copy())
    return conditions.may == nullptr ||
           !reveals_denied_topic(classified.topics(to.subject), conditions.may->subscribe, queue,
                                 std::identity());
  const guarded_copy& copy = classified.copy();
  if (copy.is_imported && !classified.passes_route_imports(client.flow().rules.route.imports))
    return false;
  if (copy.is_confined || conditions.may == nullptr) return !copy.is_confined;
  const auth::permission& rules = conditions.may->subscribe;
  // These may have crossed a link that denies their subject, and no client has a use for them.
  if (copy.kind == guarded_copy::form::job || copy.kind == guarded_copy::form::loaded)
    return permits_everything(rules, queue);
  return auth::may_read(rules, copy.subject, queue);
}

[[gnu::noinline]] bool check_copy(const publication& message, importing_account to) {
  const auto carries = [&](const stream_source& each, std::string_view live,
                           std::string_view renamed) {
    return each.exporter == message.from.account->id &&
           protocol::matches(each.rule->subject, live) &&
           each.rule->to_importer.apply(live) == renamed;
  };
  return accompanies_live_message(message, to.subject, to.account.streams, carries);
}

[[gnu::noinline]] bool check_copy(const publication& message, importing_subscriber to) {
  const delivery_terms& conditions = to.by.owner->terms();
  if (to.by.kind == subscriber_kind::client && conditions.may != nullptr) {
    const auto imported_name = [&to](std::string_view topic) {
      return protocol::matches(to.through.subject, topic) ? to.through.to_importer.apply(topic)
                                                          : std::string();
    };
    const std::string_view reply = protocol::bare_reply(message.item.reply);
    const std::string_view stored = message.from.names_subject
                                        ? protocol::split_ack_reply(reply).subject
                                        : message.item.subject;
    if (reveals_denied_topic(classified_message(message).topics(stored), conditions.may->subscribe,
                             queue_of(to.by), imported_name))
      return false;
  }
  return check_copy(message, importing_account{*conditions.account, to.subject});
}

[[gnu::noinline]] bool check_copy(const publication& message, exporting_account to) {
  const auto carries = [&](const service_target& each, std::string_view live,
                           std::string_view renamed) {
    return each.exporter == to.account.id && protocol::matches(each.rule->local(), live) &&
           each.rule->to_exporter.apply(live) == renamed &&
           mapping_for(to.account, renamed) == nullptr;
  };
  return accompanies_live_message(message, to.subject, message.from.account->services, carries);
}

[[gnu::noinline]] bool is_guarded_copy(const publication& message) {
  return classified_message(message).is_copy();
}

refusal_answer answer_to_unserved(const publication& message, std::string_view queue) {
  if (queue != protocol::mqtt::members_queue || !message.from.names_subject) return {};
  const classified_message classified(message);
  return classified.is_copy() ? classified.answer_to_refusal() : refusal_answer{};
}

bool may_match_denied_copy(const auth::permission& rules, std::string_view pattern,
                           std::string_view queue) noexcept {
  if (!protocol::overlap("$MQTT.>", pattern)) return false;
  return auth::denies_some_subject(rules, queue) ||
         (protocol::mqtt::may_match_envelope(pattern) && !permits_everything(rules, queue));
}

}  // namespace wirebird::broker
