#include "dataplane/broker/link/peer_interest.hh"

#include "dataplane/base/check.hh"
#include "dataplane/broker/options.hh"
#include "dataplane/broker/subjects/account.hh"
#include "dataplane/broker/types/topology_names.hh"
#include "protocol/mapping/subject_transform.hh"
#include "protocol/subject.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>
#include <limits>
#include <utility>

namespace wirebird::broker {

namespace {

std::uint32_t active_of(std::uint32_t members) noexcept {
  return members == standby_only ? 0 : members;
}

}  // namespace

void peer_interest::open(link_peer own, std::optional<unsigned> route) {
  route_ = route;
  own_ = &with_.linked.add(std::move(own));
}

bool peer_interest::set(account_state& account, std::string_view origin, interest_change change) {
  WIREBIRD_ASSERT(is_open());
  const std::string_view subject = change.subject;
  change.subject = table_subject(subject, account.id, key_);
  if (route_) {
    if (!set_behind_route(origin, change)) return false;
  } else {
    const std::uint32_t before = with_.linked.set(*own_, change);
    if (before != change.members && is_account_edge(own_->of))
      for (const stream_source* const source : account.streams.overlapping(subject))
        change_import(account, *source, subject, change.queue, change.weight() - active_of(before));
    if ((before > 0) == (change.members > 0)) return false;
  }
  const std::size_t step = change.members > 0 ? 1 : std::size_t(-1);
  size_ += step;
  account.subscriptions += step;
  if (is_leaf_connection(own_->of)) with_.leaf_subscriptions += step;
  accounts_.try_emplace(account.id, account_part{0, account.streams_version}).first->second.size +=
      step;
  return true;
}

bool peer_interest::has(const account_state& account, std::string_view subject,
                        std::string_view queue) const {
  WIREBIRD_ASSERT(!route_.has_value());
  return own_ != nullptr &&
         with_.linked.members(*own_, table_subject(subject, account.id, key_), queue) > 0;
}

bool peer_interest::holds(const account_state& account, std::string_view origin,
                          std::string_view subject, std::string_view queue) const {
  WIREBIRD_ASSERT(is_open());
  if (!route_) return has(account, subject, queue);
  const std::string_view key = table_subject(subject, account.id, key_);
  if (!origin.empty()) {
    const auto found = origins_.find(origin);
    return found != origins_.end() && with_.linked.members(*found->second, key, queue) > 0;
  }
  const subject_table& table = with_.interest.table();
  if (!queue.empty())
    return table.find_remote(key, queue, subscriber_kind::route, *route_) != nullptr;
  const subject_entry* const entry = table.find_entry(key);
  return entry != nullptr && entry->routes.contains(*route_);
}

void peer_interest::add_hidden(std::string_view subject, std::string_view queue) {
  WIREBIRD_ASSERT(is_open());
  if (route_)
    static_cast<void>(set_behind_route({}, {subject, queue, 1}));
  else
    with_.linked.set(*own_, {subject, queue, 1});
}

bool peer_interest::set_behind_route(std::string_view origin, const interest_change& change) {
  if (origin.empty())
    return with_.interest.set_route_interest(route_.value_or(0), change.subject, change.queue,
                                             change.members);
  auto found = origins_.find(origin);
  if (found == origins_.end()) {
    link_peer& new_peer = with_.linked.add({.link = own_->link,
                                            .of = link_class::routed_leaf,
                                            .route = route_.value_or(0),
                                            .origin_name = std::string(origin),
                                            .output = own_->output});
    found = origins_.emplace(origin, &new_peer).first;
  }
  const std::uint32_t before = with_.linked.set(*found->second, change);
  if (found->second->entries.empty()) {
    with_.linked.remove(*found->second);
    origins_.erase(found);
  }
  return (before > 0) != (change.members > 0);
}

std::string peer_interest::origin_with(const account_state& account, std::string_view subject) {
  const queue_group* const group =
      with_.interest.table().find_group(table_subject(subject, account.id, key_), {});
  if (group == nullptr || own_ == nullptr) return {};
  for (const subscription* const entry : group->remotes.items())
    if (peer_of(*entry).link == own_->link) return peer_of(*entry).origin_name;
  return {};
}

void peer_interest::change_import(account_state& importer, const stream_source& source,
                                  std::string_view subject, std::string_view queue,
                                  std::uint32_t step) {
  const accounts::import_rule& rule = *source.rule;
  if (subject.starts_with(loop_detection_prefix) || !protocol::overlap(subject, rule.local()))
    return;
  const std::string exported =
      rule.to_importer.sources_of(protocol::intersection(subject, rule.local()));
  // No message can have a longer subject, and a peer would close the link for such a line.
  if (exported.empty() || exported.size() + queue.size() > control_line_bytes_max) return;
  const bool is_shared = std::ranges::binary_search(shared_, &rule);
  const auto overlaps = [&exported](std::string_view each) {
    return protocol::overlap(each, exported);
  };
  if (is_shared && std::ranges::none_of(server_subjects, overlaps)) return;
  const bool loses_origin = is_leaf_connection(own_->of) && source.exporter != importer.id;
  link_peer*& peer = imports_[&rule];
  if (peer == nullptr)
    peer =
        &with_.linked.add({.link = own_->link,
                           .of = own_->of,
                           .is_import = true,
                           .is_wirebird = own_->is_wirebird,
                           .knows_topology = own_->knows_topology,
                           .origin_name = loses_origin ? std::string(no_origin) : own_->origin_name,
                           .output = own_->output,
                           .rule = source.rule,
                           .importer = &importer});
  const auto change = [&](std::string_view pattern) {
    std::string buffer;
    const std::string_view key = table_subject(pattern, source.exporter, buffer);
    with_.linked.set(*peer, {key, queue, with_.linked.members(*peer, key, queue) + step});
  };
  if (!is_shared) return change(exported);
  // These subjects may be unable to cross in the exporter's account.
  for (const std::string_view each : server_subjects)
    if (overlaps(each)) change(protocol::intersection(each, exported));
}

void peer_interest::remove_import(link_peer& peer) {
  std::uint32_t all = std::numeric_limits<std::uint32_t>::max();
  with_.linked.forget_some(peer, all);
  with_.linked.remove(peer);
}

void peer_interest::set_shared_imports(account_state& account,
                                       std::vector<const accounts::import_rule*> rules) {
  WIREBIRD_ASSERT(is_open());
  std::ranges::sort(rules);
  if (rules == shared_) return;
  std::erase_if(imports_, [&](const auto& each) {
    if (std::ranges::binary_search(rules, each.first) ==
        std::ranges::binary_search(shared_, each.first))
      return false;
    remove_import(*each.second);
    return true;
  });
  shared_ = std::move(rules);
  add_imports(account);
}

void peer_interest::add_imports(account_state& account) {
  for (const stream_source& source : account.streams) {
    if (imports_.contains(source.rule.get())) continue;
    for (const subscription* const entry : own_->entries)
      if (account_of(entry->subject->text()) == account.id)
        change_import(account, source, plain_subject(entry->subject->text()), entry->group->text(),
                      active_of(link_interest::members(*entry)));
  }
}

void peer_interest::follow_imports() {
  if (own_ == nullptr || !is_account_edge(own_->of)) return;
  bool has_changed = false;
  for (auto& [id, part] : accounts_) {
    account_state& account = with_.tenants[id];
    if (std::exchange(part.streams_version, account.streams_version) == account.streams_version)
      continue;
    has_changed = true;
    add_imports(account);
  }
  if (!has_changed) return;
  std::erase_if(imports_, [this](const auto& each) {
    link_peer& peer = *each.second;
    const auto is_it = [&](const stream_source& source) { return source.rule == peer.rule; };
    if (std::ranges::any_of(peer.importer->streams, is_it)) return false;
    remove_import(peer);
    return true;
  });
}

void peer_interest::uncount() {
  for (const auto& [id, part] : std::exchange(accounts_, {}))
    with_.tenants[id].subscriptions -= part.size;
}

template <typename Peers>
bool peer_interest::forget_some(Peers& peers, std::uint32_t& count) {
  for (; !peers.empty(); peers.erase(peers.begin())) {
    if (!with_.linked.forget_some(*peers.begin()->second, count)) return false;
    with_.linked.remove(*peers.begin()->second);
  }
  return true;
}

bool peer_interest::forget_some(std::uint32_t count) {
  if (own_ == nullptr) return true;
  const std::uint32_t slots = count;
  if (!forget_some(origins_, count) || !forget_some(imports_, count) ||
      !with_.linked.forget_some(*own_, count) ||
      (route_ && !with_.interest.forget_some(*route_, to_forget_, slots)))
    return false;
  with_.linked.remove(*std::exchange(own_, nullptr));
  return true;
}

}  // namespace wirebird::broker
