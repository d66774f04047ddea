#include "dataplane/broker/client/client_subscriptions.hh"

#include "dataplane/broker/bridge/account_bridge.hh"
#include "dataplane/broker/client/deny_rules.hh"
#include "dataplane/broker/client/stream_shadows.hh"
#include "dataplane/broker/connection/input/response_sampler.hh"
#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/connection/slow_consumers/client_backlog.hh"
#include "dataplane/broker/connection/slow_consumers/interval_client.hh"
#include "dataplane/broker/lanes/worker_links.hh"
#include "dataplane/broker/memory/link_reserve.hh"
#include "dataplane/broker/message/hidden_events.hh"
#include "dataplane/broker/subjects/account.hh"

#include <algorithm>
#include <string>
#include <utility>

namespace wirebird::broker {

client_subscriptions::~client_subscriptions() {
  std::size_t cursor = 0;
  while (by_sid_.size() > 0) remove(by_sid_.any(cursor));
}

std::size_t client_subscriptions::bytes_of(std::string_view subject, std::string_view queue,
                                           std::string_view sid) const noexcept {
  return subscription_bytes(subject, queue, sid, with_.peers.charged_copies());
}

std::uint64_t client_subscriptions::hash_of(std::string_view sid) const noexcept {
  return with_.interest.hash()(sid);
}

subscription* client_subscriptions::find(std::string_view sid, std::uint64_t hash) const noexcept {
  return by_sid_.find(hash, [&](const subscription& one) { return one.sid() == sid; });
}

bool client_subscriptions::has_room_for(const subscriber& owner,
                                        const protocol::subscribe_op& op) const noexcept {
  const delivery_terms& terms = owner.terms();
  std::size_t reserved = 0;
  if (terms.is_control) {
    // An internal client subscribes for sessions that were admitted, and all of them depend on it.
    if (!with_.heap.is_overfull()) return true;
  } else if (with_.tenants.has_several()) {
    reserved = with_.tenants.charged_heap_bytes(*terms.account);
  } else if (with_.heap.has_links()) {
    reserved = with_.for_links.bytes_beside(held_bytes_, committed_heap_bytes());
  }
  return with_.heap.may_take(std::max(held_bytes_, reserved),
                             bytes_of(op.subject, op.queue, op.sid));
}

void client_subscriptions::hold(const subscriber& owner, std::size_t bytes) noexcept {
  // The unsigned difference wraps, so it also lowers the sum.
  if (bytes != held_bytes_ && !owner.terms().is_control)
    owner.terms().account->record->heap_bytes.fetch_add(bytes - held_bytes_,
                                                        std::memory_order_relaxed);
  with_.for_links.on_change(bytes - held_bytes_, with_.interest.own_subject_bytes());
  held_bytes_ = bytes;
}

void client_subscriptions::add(subscriber& owner, const protocol::subscribe_op& op,
                               std::uint64_t hash, bool filtered) {
  subscription& made = subscription::make(op.sid);
  made.owner = &owner;
  made.filtered = filtered || may_match_hidden_event(owner, op.subject);
  // In lame duck mode a new member begins on standby; queue_handover activates it if necessary.
  if (!op.queue.empty() && with_.identity->ldm) made.weight = 0;
  made.is_mqtt = owner.terms().is_mqtt;
  by_sid_.insert(hash, made);
  account_state& account = *owner.terms().account;
  std::string key;
  with_.interest.add(made, table_subject(op.subject, account.id, key), op.queue);
  hold(owner, held_bytes_ + bytes_of(op.subject, op.queue, op.sid));
  if (!owner.terms().is_control) ++account.subscriptions;
  follow_imports(made);
}

void client_subscriptions::follow_imports(subscription& one, std::string_view subgroup) {
  interval_client* const values = interval_of(*one.owner);
  // Values that earlier permissions or imports have admitted must not arrive an interval later.
  if (values != nullptr) values->leave(one, with_.tasks.now());
  share_deny_rules(with_.interest, one);
  std::size_t bytes = held_bytes_;
  with_.shadows.update(one, one.owner->terms().account->streams, subgroup, bytes);
  hold(*one.owner, bytes);
  if (values != nullptr) values->join(one, with_.shadows.of(one));
}

void client_subscriptions::remove(subscription& leaving) {
  WIREBIRD_ASSERT(!leaving.retired);
  if (leaving.owner->has_policy()) [[unlikely]]
    leaving.owner->dropping().on_unsubscribed(leaving, with_.tasks.now());
  if (leaving.is_sampled) leaving.owner->flow().responses->forget(leaving);
  by_sid_.erase(hash_of(leaving.sid()), leaving);
  const std::string_view queue =
      leaving.group == nullptr ? std::string_view() : leaving.group->text();
  std::size_t bytes =
      held_bytes_ - bytes_of(plain_subject(leaving.subject->text()), queue, leaving.sid());
  const delivery_terms& terms = leaving.owner->terms();
  if (!terms.is_control) --terms.account->subscriptions;
  with_.bridge.on_unsubscribed(*terms.account);
  if (queue.empty())
    with_.bridge.pulls().on_unsubscribed(leaving.owner->id(),
                                         plain_subject(leaving.subject->text()));
  if (leaving.has_shadows) with_.shadows.remove(leaving, bytes);
  const subscriber& owner = *leaving.owner;
  with_.interest.retire(leaving);
  hold(owner, bytes);
}

void client_subscriptions::remove_some() {
  if (with_.peers.is_backed_up()) return;  // other workers hear of each subscription that goes
  for (std::size_t work = 0; by_sid_.size() > 0;) {
    subscription& next = by_sid_.any(remove_cursor_);
    work += table_work_of(next.subject->text());
    remove(next);
    if (work < changes_per_step) continue;
    if (!with_.tasks.has_time()) return;
    work = 0;
  }
}

bool client_subscriptions::list_some(std::uint64_t client, subscription_walk& walk,
                                     std::size_t slots, subscription_sink& sink) const {
  if (std::exchange(walk.client, client) != client) walk.in_client = {};
  const auto list = [&](const subscription& one) {
    const std::string_view queue = one.group == nullptr ? std::string_view() : one.group->text();
    const account_state& account = *one.owner->terms().account;
    sink.on_subscription({client, plain_subject(one.subject->text()), queue, one.sid(),
                          one.delivered, one.max, account.name, account.id});
  };
  if (!by_sid_.visit_next(walk.in_client, static_cast<std::uint32_t>(slots), list)) return false;
  walk.client = 0;
  return true;
}

}  // namespace wirebird::broker
