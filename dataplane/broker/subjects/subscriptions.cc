#include "dataplane/broker/subjects/subscriptions.hh"

#include "dataplane/auth/permission.hh"
#include "dataplane/broker/copies/marks.hh"
#include "dataplane/broker/subjects/reply_targets.hh"
#include "dataplane/broker/subjects/subject_bytes.hh"
#include "protocol/local_inbox.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <bit>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::broker {

namespace {

/// A running fan-out may retire subscriptions that it has yet to visit, and gets its number only
/// when it is deferred. So the last fan-out that can list them is unknown until the next release.
constexpr std::uint64_t unknown_walk = UINT64_MAX;

/// Whether only some may publish to this subject, or links have to look at what it carries.
bool needs_checked_fanout(std::string_view subject) noexcept {
  return subject.starts_with("_GR_.") || subject.starts_with("$GR.") ||
         subject.starts_with("$NRG.") || may_be_envelope(subject) ||
         protocol::is_local_inbox(subject);
}

void add_filtered_beside(subscription& one, std::uint32_t change) noexcept {
  constexpr std::uint32_t field_mask = (1U << 27U) - 1;
  if (one.group != nullptr)
    one.group->filtered = (std::uint32_t{one.group->filtered} + change) & field_mask;
  else
    one.subject->filtered = (std::uint32_t{one.subject->filtered} + change) & field_mask;
}

/// returns: interest_change::members for so many plain subscriptions of this worker.
std::uint32_t reported_width(std::size_t plain) noexcept {
  constexpr std::size_t reported_min = 32;
  return static_cast<std::uint32_t>(plain < reported_min ? std::min<std::size_t>(plain, 1)
                                                         : std::bit_floor(plain));
}

}  // namespace

subscriptions::counted subscriptions::count_beside(const subscription& one) noexcept {
  if (one.group != nullptr)
    return {one.group->members.size(), one.group->filtered, one.group->standby};
  return {count_plain(*one.subject), one.subject->filtered};
}

subscriptions::~subscriptions() {
  while (!remotes_.empty()) {
    take_out(*remotes_.back());
    remotes_.pop_back();
  }
  while (has_stand_ins()) set_stand_in(stand_ins_.begin()->first, nullptr);
  table_.forget_peers();
  release_all_retired();
}

void subscriptions::on_change(const subject_entry& entry) {
  if (entry.place != nullptr) return on_change(entry.text(), true);
  cache_.on_literal_change({plain_subject(entry.text()), entry.hash, account_of(entry.text())});
}

void subscriptions::on_change(std::string_view subject) {
  on_change(subject, protocol::has_wildcard(subject));
}

void subscriptions::on_change(std::string_view table_subject, bool is_pattern) {
  const std::string_view subject = plain_subject(table_subject);
  const account_id account = account_of(table_subject);
  if (is_pattern)
    cache_.on_pattern_change(subject, account);
  else
    cache_.on_literal_change({subject, hash_(subject, account), account});
}

/// The table has it as if this worker were another one with a client that wants the subject.
void subscriptions::add_own_interest(std::string_view subject, account_id account) {
  own_worker_ = std::uint64_t{1} << worker_;
  std::string buffer;
  const interest_change wanted{table_subject(subject, account, buffer), {}, 1};
  note_recent(wanted.subject);
  set_interest(worker_, wanted);
  if (others_ != nullptr) others_->on_interest(wanted);
}

void subscriptions::remove_own_interest(std::string_view subject, account_id account) {
  std::string buffer;
  interest_change left{table_subject(subject, account, buffer), {}, 0};
  set_interest(worker_, left);
  const subject_entry* const entry = table_.find_entry(left.subject);
  if (entry != nullptr && count_plain(*entry) > 0) {  // a client has the same subject
    left.members = reported_width(count_plain(*entry));
    left.filtered = entry->filtered == count_plain(*entry);
  }
  if (others_ != nullptr) others_->on_interest(left);
}

void subscriptions::add(subscription& added, std::string_view subject, std::string_view queue) {
  table_.add(added, subject, queue);
  note_recent(subject);
  on_change(*added.subject);
  if (!added.is_shadow) counts_.subscriptions_added.add();
  const std::uint32_t filtered = added.filtered ? 1 : 0;
  add_filtered_beside(added, filtered);
  const std::uint32_t standby = added.is_standby() ? 1 : 0;
  if (added.is_standby()) ++added.group->standby;
  const counted after = count_beside(added);
  if (after.all == 1) own_subject_bytes_ += subject_bytes(added);
  tell(added, {after.all - 1, after.filtered - filtered, after.standby - standby}, after);
}

void subscriptions::retire(subscription& removed) {
  if (!removed.is_shadow) counts_.subscriptions_removed.add();
  const std::uint32_t filtered = removed.filtered ? 1 : 0;
  const counted before = count_beside(removed);
  if (before.all == 1) own_subject_bytes_ -= subject_bytes(removed);
  const std::uint32_t standby = removed.is_standby() ? --removed.group->standby : before.standby;
  tell(removed, before, {before.all - 1, before.filtered - filtered, standby});
  add_filtered_beside(removed, -filtered);
  take_out(removed);
}

void subscriptions::set_filtered(subscription& changed, bool filtered) {
  if (changed.filtered == filtered) return;
  const counted before = count_beside(changed);
  changed.filtered = filtered;
  add_filtered_beside(changed, filtered ? 1U : -1U);
  tell(changed, before, count_beside(changed));
}

void subscriptions::set_standby(subscription& member, bool is_standby) {
  if (member.is_standby() == is_standby) return;
  const counted before = count_beside(member);
  table_.set_weight(member, is_standby ? 0 : 1);
  member.group->standby += is_standby ? 1U : -1U;
  on_change(*member.subject);
  tell(member, before, count_beside(member));
}

/// Tells other workers and the cluster if the interest in this subject, or group, has changed for
/// them.
void subscriptions::tell(const subscription& one, const counted& before, const counted& after) {
  const bool has_other_count =
      after.active() != before.active() || after.all == 0 || before.all == 0;
  if (cluster_ != nullptr && has_other_count) tell_cluster(one, before, after);
  if (others_ == nullptr) return;
  if (one.group != nullptr) {
    const bool filtered = after.filtered > 0;
    if (has_other_count || filtered != (before.filtered > 0))
      others_->on_interest({one.subject->text(), one.group->text(), after.members(), filtered});
    return;
  }
  if ((one.subject->workers & own_worker_) != 0) return;  // it stays wanted, without a filter
  const bool filtered = after.all > 0 && after.filtered == after.all;
  const bool was_filtered = before.all > 0 && before.filtered == before.all;
  if (reported_width(after.all) != reported_width(before.all) || filtered != was_filtered)
    others_->on_interest({one.subject->text(), {}, reported_width(after.all), filtered});
}

void subscriptions::tell_cluster(const subscription& one, const counted& before,
                                 const counted& after) {
  if (one.group != nullptr) {
    const std::uint32_t elsewhere =
        subject_table::count_clients(*one.group) - count_beside(one).active();
    cluster_->on_share({one.subject->text(), one.group->text(), link_class::none,
                        elsewhere + before.active(), elsewhere + after.active()});
  } else if (one.subject->workers == 0 && (after.all > 0) != (before.all > 0)) {
    cluster_->on_share({one.subject->text(),
                        {},
                        link_class::none,
                        before.all > 0 ? 1U : 0U,
                        after.all > 0 ? 1U : 0U});
  }
}

void subscriptions::take_out(subscription& removed) {
  debug_check(!removed.retired);
  on_change(*removed.subject);
  table_.remove(removed);
  removed.retired = true;
  retired_.push_back({&removed, unknown_walk});
}

void subscriptions::set_stand_in(std::uint64_t peer, subscription* entry) {
  if (entry != nullptr) {
    stand_ins_.emplace(peer, entry);
    return;
  }
  // The peer has left the directory, so no cached plan that lists the entry is current.
  subscription* const gone = stand_ins_.extract(peer).mapped();
  gone->retired = true;
  retired_.push_back({gone, unknown_walk});
}

void subscriptions::add_remote(subscription& made, std::string_view subject,
                               std::string_view queue) {
  table_.add_remote(made, subject, queue);
  on_change(*made.subject);
}

bool subscriptions::set_routed(unsigned route, const interest_change& told) {
  const auto share = [&] {
    return announces_routes_ ? table_.count_routed(told.subject, told.queue) : 0;
  };
  const std::uint64_t before = share();
  bool is_change = false;
  if (!told.queue.empty()) {
    const std::size_t groups = remotes_.size();
    set_group(subscriber_kind::route, route, told);
    is_change = remotes_.size() != groups;
  } else if (subject_entry* const entry = table_.entry_of(told.subject, told.members > 0)) {
    on_change(*entry);
    is_change = table_.set_route(*entry, route, told.members > 0);
  }
  if (const std::uint64_t after = share(); after != before)
    tell_links({told.subject, told.queue, link_class::route, before, after});
  return is_change;
}

/// A worker reports its first subscription before it reports many, so the entry exists.
void subscriptions::set_remote_width(unsigned worker, const interest_change& change) {
  subject_entry* const entry = table_.find_entry(change.subject);
  if (entry == nullptr || (change.members <= 1 && entry->remote_width_log == 0)) return;
  auto& widths = remote_widths_[entry];
  widths[worker] = static_cast<std::uint8_t>(std::bit_width(change.members / 2));
  entry->remote_width_log = std::ranges::max(widths) & 31U;
  if (entry->remote_width_log == 0) remote_widths_.erase(entry);
}

void subscriptions::set_interest(unsigned worker, const interest_change& told) {
  if (told.route) {
    set_routed(*told.route, told);
    return;
  }
  const std::uint32_t before =
      cluster_ == nullptr ? 0 : table_.count_clients(told.subject, told.queue);
  if (told.queue.empty()) {
    if (told.members > 1 || !remote_widths_.empty()) set_remote_width(worker, told);
    table_.set_worker(told.subject, worker, told.members > 0, told.filtered);
    on_change(told.subject);
  } else {
    set_group(subscriber_kind::worker, worker, told);
  }
  if (cluster_ == nullptr) return;
  const std::uint32_t after = table_.count_clients(told.subject, told.queue);
  if (after != before || (after == 0 && !told.queue.empty()))
    cluster_->on_share({told.subject, told.queue, link_class::none, before, after});
}

bool subscriptions::set_route_interest(unsigned route, std::string_view subject,
                                       std::string_view queue, std::uint32_t members) {
  const interest_change wanted{subject, queue, members, false, static_cast<std::uint16_t>(route)};
  own_routes_.add(route);
  const bool is_change = set_routed(route, wanted);
  if (others_ != nullptr && (is_change || !queue.empty())) others_->on_interest(wanted);
  return is_change;
}

bool subscriptions::forget_some(unsigned route, subject_walk& walk, std::uint32_t slots) {
  const auto is_of_route = [route](const subscription* one) {
    return one->kind == subscriber_kind::route && one->number == route;
  };
  std::vector<std::pair<std::string, std::string>> wanted;
  const bool is_at_end = table_.visit_some(
      walk, slots,
      [&](const subject_entry& entry) {
        if (entry.routes.contains(route)) wanted.emplace_back(entry.text(), std::string());
      },
      [&](const queue_group& group) {
        if (std::ranges::any_of(group.remotes.items(), is_of_route))
          wanted.emplace_back(group.subject->text(), group.text());
      });
  for (const auto& [subject, queue] : wanted)
    static_cast<void>(set_route_interest(route, subject, queue, 0));
  if (is_at_end) own_routes_.remove(route);
  return is_at_end;
}

void subscriptions::set_group(subscriber_kind kind, unsigned number, const interest_change& told) {
  subscription* const known = table_.find_remote(told.subject, told.queue, kind, number);
  if (known != nullptr && known->filtered) denied_.apply(*known, told);
  if (told.members == 0) {
    if (known == nullptr) return;
    subscription*& place = remotes_[known->delivered];
    place = remotes_.back();
    place->delivered = known->delivered;
    remotes_.pop_back();
    take_out(*known);
    return;
  }
  if (known != nullptr) {
    table_.set_weight(*known, told.weight());
    known->filtered = told.filtered;
    on_change(*known->subject);
    return;
  }
  subscription& made = subscription::make({});
  made.kind = kind;
  made.number = static_cast<std::uint16_t>(number);
  made.weight = told.weight();
  made.filtered = told.filtered;
  made.delivered = remotes_.size();  // unused otherwise: its place in remotes_
  remotes_.push_back(&made);
  add_remote(made, told.subject, told.queue);
}

[[gnu::noinline, gnu::flatten]] match_result& subscriptions::match_anew(std::string_view subject,
                                                                        std::uint64_t hash,
                                                                        account_id account) {
  const match_key key{subject, hash, account};
  const bool may_share =
      !table_.may_have_literal(hash) && (shared_ == nullptr || !has_shared_literal(key));
  match_result* const of_parent = may_share ? parents_.find(key) : nullptr;
  if (of_parent == nullptr) return *(uncached_ = search(key, may_share));
  counts_.match_cache_hits.add();
  cache_.offer(key, *of_parent);
  return *of_parent;
}

bool subscriptions::has_shared_literal(const match_key& key) noexcept {
  if (shared_->has_literal(key.text, key.hash, key.account)) return true;
  refresh();  // a pattern that has just replaced the literal subject must be in the parent's plan
  return false;
}

void subscriptions::add_shared(const shared_interest::matches& found, match_result& result,
                               bool with_cluster) const {
  result.stamp() = found.patterns;
  result.add_remote_width(found.width);
  for (const crossing::interest_holder& holder : found.holders) {
    if (contains(classes(link_class::none, link_class::route), link_class{holder.of}))
      result.add_holder(holder, nullptr, with_cluster);
    else if (subscription* const stand_in = stand_in_for(holder.number))
      result.add_holder(holder, stand_in, with_cluster);
    else
      result.stamp() = pattern_stamp::never_current();  // the peer is still on a lane
  }
}

[[gnu::noinline]] match_ref subscriptions::search(const match_key& key, bool may_share) {
  const std::string_view subject = key.text;
  if (protocol::is_routed_reply(subject)) return match_routed_reply(subject, key.account);
  counts_.match_cache_misses.add();
  match_ref result = pool_.take();
  const bool has_export_rules = exports_ != nullptr && !exports_->deny.empty();
  const auto passes = [this](auto name) { return auth::may_deliver(*exports_, name, {}); };
  const bool with_cluster =
      !has_export_rules || (passes(subject) && passes(carried_subject(subject)));
  std::size_t uncompared =
      table_.match(table_subject(subject, key.account, key_), key.hash, *result, with_cluster);
  if (shared_ != nullptr) {
    const shared_interest::matches& found = shared_->match(subject, key.hash, key.account);
    refresh();  // later messages must not get older plans than this one
    add_shared(found, *result, with_cluster);
    uncompared = std::min(uncompared, found.uncompared);
    may_share = may_share && !found.has_literal;
  }
  result->set_account(key.account, own_worker_);
  const bool has_imports = services_ != nullptr && services_->find_services(subject, *result);
  if (protocol::is_literal(subject)) result->set_literal(needs_checked_fanout(subject));
  cache_.offer(key, *result);
  // Rules, imports and the replies between clusters may depend on any token.
  if (may_share && result->is_literal() && !has_export_rules && !has_imports &&
      !subject.starts_with(protocol::routed_reply_mark))
    parents_.offer(key, std::min(uncompared, subject.size()), *result);
  return result;
}

match_ref subscriptions::match_routed_reply(std::string_view subject, account_id account) {
  const subject_entry* target = table_.find_entry(route_target_of(subject));
  if (target == nullptr)
    target = table_.find_entry(reply_target(protocol::cluster_hash_of(subject)));
  // A hub with gateways announces this to its leaf nodes.
  if (target == nullptr) target = table_.find_entry(table_subject("_GR_.>", account, key_));
  match_ref found = pool_.take();
  if (target != nullptr) found->add(*target);
  found->finish(true);
  found->set_account(account, own_worker_);
  return found;
}

void subscriptions::release_retired(std::uint64_t oldest) {
  if (retired_.empty()) return;
  for (std::size_t i = retired_.size(); i > 0 && retired_[i - 1].walk == unknown_walk; --i)
    retired_[i - 1].walk = walks_;
  while (!retired_.empty() && retired_.front().walk < oldest) {
    subscription::end(*retired_.front().item);
    retired_.pop_front();
  }
}

}  // namespace wirebird::broker
