#include "dataplane/broker/bridge/pull_inboxes.hh"

#include "dataplane/broker/bridge/reply_mappings.hh"
#include "dataplane/broker/connection/subscriber.hh"
#include "dataplane/broker/memory/heap_rules.hh"
#include "dataplane/broker/subjects/link_peer.hh"

#include <algorithm>

namespace wirebird::broker {

std::string pull_inboxes::subscription_for(std::uint64_t connection, account_id account,
                                           std::string_view reply) {
  std::string_view longest;
  const auto consider = [&longest](const subscription& one) {
    const std::string_view subject = plain_subject(one.subject->text());
    if (subject.size() > longest.size()) longest = subject;
  };
  const match_ref found = interest_.match(reply, account)->with_readers();
  for (const subscription* const one : found->plain())
    if (!one->retired && !one->is_shadow && one->owner->id() == connection) consider(*one);
  for (const subscription* const one : found->links())
    if (!one->retired && peer_of(*one).is_here && !peer_of(*one).is_import &&
        peer_of(*one).link == connection)
      consider(*one);
  return std::string(longest);
}

std::uint32_t pull_inboxes::announce(std::uint64_t connection, account_id requester,
                                     std::string_view reply, account_id exporter) {
  if (heap_.is_full()) return 0;
  while (const reply_mapping* const earlier = replies_.find(reply)) {
    reply = earlier->reply;
    requester = earlier->requester->id;
  }
  std::string subject = subscription_for(connection, requester, reply);
  if (subject.empty()) return 0;
  inbox& known = inboxes_[{connection, std::move(subject)}];
  while (known.number == 0) known.number = ++last_number_;
  if (std::ranges::count(known.exporters, exporter) == 0) {
    known.exporters.push_back(exporter);
    set_interest(known, exporter, true);
  }
  return known.number;
}

void pull_inboxes::set_interest(const inbox& one, account_id exporter, bool is_wanted) {
  std::string subject;
  replies_.append_prefix(subject, one.number);
  subject += '>';
  if (is_wanted)
    interest_.add_own_interest(subject, exporter);
  else
    interest_.remove_own_interest(subject, exporter);
}

pull_inboxes::inbox_map::iterator pull_inboxes::withdraw(inbox_map::iterator at) {
  for (const account_id exporter : at->second.exporters) set_interest(at->second, exporter, false);
  return inboxes_.erase(at);
}

void pull_inboxes::on_unsubscribed(std::uint64_t connection, std::string_view subject) {
  if (inboxes_.empty()) return;
  const auto found = inboxes_.find({connection, std::string(subject)});
  if (found != inboxes_.end()) withdraw(found);
}

void pull_inboxes::on_closed(std::uint64_t connection) {
  auto next = inboxes_.lower_bound({connection, std::string()});
  while (next != inboxes_.end() && next->first.first == connection) next = withdraw(next);
}

}  // namespace wirebird::broker
