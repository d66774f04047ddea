#include "dataplane/broker/client/deny_rules.hh"

#include "dataplane/auth/rule_index.hh"
#include "dataplane/broker/connection/subscriber.hh"
#include "dataplane/broker/subjects/shadow.hh"
#include "protocol/mapping/subject_transform.hh"
#include "protocol/subject_sets.hh"

#include <set>
#include <string>

namespace wirebird::broker {
namespace {

/// These two bound the time of one SUB. The patterns of a larger group only accumulate.
constexpr std::size_t examined_rules_max = 1024;
constexpr std::size_t examined_members_max = 32;

std::size_t count_deny_rules(const subscription& member) noexcept {
  if (!member.filtered || !member.owner->is_open()) return 0;
  const auth::permissions* const may = member.owner->terms().may;
  return may == nullptr ? 0 : may->subscribe.deny.size();
}

/// The patterns are spelled as in the account of the entry, which for a shadow is the exporter's.
void add_denied_patterns(const subscription& member, std::set<std::string>& patterns) {
  const std::size_t count = count_deny_rules(member);
  if (count > examined_rules_max) patterns.emplace(">");
  if (count == 0 || count > examined_rules_max) return;
  const accounts::import_rule* const imported = member.is_shadow ? source_of(member).rule : nullptr;
  const subscription& original = member.is_shadow ? *source_of(member).original : member;
  if (original.group == nullptr) return;
  // A copy of an MQTT message is refused for its topic, which no pattern for its subject can name.
  constexpr std::string_view copies = "$MQTT.>";
  if (protocol::overlap(copies, plain_subject(member.subject->text()))) patterns.emplace(copies);
  for (const auth::subject_rule& rule : member.owner->terms().may->subscribe.deny) {
    if ((!rule.queue.empty() && !auth::matches_queue(rule.queue, original.group->text())) ||
        !protocol::overlap(rule.subject, plain_subject(original.subject->text())))
      continue;
    if (imported == nullptr)
      patterns.insert(rule.subject);
    else if (protocol::overlap(rule.subject, imported->local()))
      patterns.insert(imported->to_importer.sources_of(
          protocol::intersection(rule.subject, imported->local())));
  }
}

}  // namespace

[[gnu::noinline]] void share_rules_of_group(subscriptions& interest, const subscription& member) {
  if (!interest.has_other_workers()) return;
  const auto members = member.group->members.items();
  std::size_t rules = 0;
  if (members.size() <= examined_members_max)
    for (const subscription* const each : members) rules += count_deny_rules(*each);
  const bool is_whole = members.size() <= examined_members_max && rules <= examined_rules_max;
  std::set<std::string> patterns;
  if (is_whole)
    for (const subscription* const each : members) add_denied_patterns(*each, patterns);
  else
    add_denied_patterns(member, patterns);
  std::string text;
  for (const std::string& each : patterns) text.append(each).append(" ");
  if (text.size() > denied_subjects::text_bytes_max) text = ">";
  if (is_whole || !text.empty()) interest.share_denied(member, text, is_whole);
}

}  // namespace wirebird::broker
