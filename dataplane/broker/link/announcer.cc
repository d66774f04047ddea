#include "dataplane/broker/link/announcer.hh"

#include "dataplane/broker/connection/output/output_context.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/link/link_session.hh"
#include "dataplane/broker/subjects/account.hh"
#include "dataplane/broker/subjects/interest_mirror.hh"
#include "dataplane/broker/types/topology_names.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

namespace {

/// The greatest weight that a line can carry: nine digits.
constexpr std::uint64_t announced_weight_max = 999'999'999;
/// A walk can stop after so many slots of the table.
constexpr std::uint32_t slots_per_stride = 8;

interest_mirror::scope scope_of(const interest_view& view) noexcept {
  const account_state* const only = view.link->only_account();
  return {view.shown, only == nullptr ? std::nullopt : std::optional(only->id)};
}

/// Subjects whose interest follows rules of its own.
enum class subject_role : std::uint8_t { usual, loop_detection, marker, gateway_reply };

subject_role role_of(std::string_view subject) noexcept {
  if (subject.starts_with(loop_detection_prefix))
    return is_marker(subject) ? subject_role::marker : subject_role::loop_detection;
  return subject.starts_with("_GR_.") ? subject_role::gateway_reply : subject_role::usual;
}

class_set shown_for(const interest_view& view, subject_role role) noexcept {
  if (role == subject_role::loop_detection && view.of == link_class::hub) return all_classes;
  if (role == subject_role::usual || role == subject_role::loop_detection) return view.shown;
  using enum link_class;
  if (role == subject_role::marker)
    return is_account_edge(view.of) ? 0 : view.shown & classes(leaf, routed_leaf);
  // Routes and gateways carry these replies without interest.
  return is_account_edge(view.of) ? view.shown & classes(fixed, hub, leaf) : 0;
}

/// returns: the classes in which interest with the peer's origin is the peer's own. A cluster that
/// is both a hub and a leaf node of this one forms a loop, and must get its subject back.
class_set own_side_of(const interest_view& view, subject_role role) noexcept {
  using enum link_class;
  if (role != subject_role::loop_detection || !is_leaf_connection(view.of)) return all_classes;
  return view.of == hub ? classes(hub) : classes(leaf, routed_leaf);
}

/// A route without `lnocu` cannot keep origins apart. A subject for loop detection has only one.
bool names_origins(const interest_view& view, subject_role role) noexcept {
  return view.of == link_class::route &&
         (role == subject_role::loop_detection ? view.link->output_form().takes_origins
                                               : view.link->keeps_origins_apart());
}

bool takes_weights(const interest_view& view, std::string_view queue) noexcept {
  return !queue.empty() && view.of != link_class::gateway;
}

std::uint32_t weight_for(const interest_view& view, std::string_view queue,
                         std::uint64_t members) noexcept {
  return static_cast<std::uint32_t>(
      std::min(members, takes_weights(view, queue) ? announced_weight_max : 1));
}

/// Whether so many peers of the changed class hold this plain interest that no link can notice
/// the change. That saves counting thousands of leaf nodes for each one that comes or goes.
bool is_saturated(const subject_table& table, const share_change& changed) {
  if (!changed.queue.empty() || changed.origin == 0) return false;
  const queue_group* const group = table.find_group(changed.subject, {});
  if (group == nullptr) return false;
  std::uint64_t first = 0;
  std::uint64_t alike = 0;
  for (const subscription* const entry : group->remotes.items()) {
    const link_peer& peer = peer_of(*entry);
    if (peer.of != changed.of) continue;
    if (peer.origin == changed.origin) {
      if (++alike > changed.after) return true;
    } else if (peer.origin != first && std::exchange(first, peer.origin) != 0) {
      return true;
    }
  }
  return false;
}

}  // namespace

announcer::announcer(subscriptions& interest, const link_interest& linked, interest_mirror& mirror,
                     output_context& shared) noexcept
    : interest_(interest),
      linked_(linked),
      mirror_(mirror),
      filler_(mirror, shared),
      tasks_(shared.tasks) {}

announcer::~announcer() {
  interest_.announce_through(nullptr, false);
}

void announcer::add(link_session& link) {
  if (link.only_account() != nullptr) {
    waiting_.push_back(link);
    return tasks_.wake(*this, stream::work_class::background);
  }
  listen(link);
  link.walk_alone({});
}

void announcer::listen(link_session& link) {
  const account_state* const account = link.only_account();
  audience& into = account == nullptr ? everywhere_ : by_account_[account->id];
  link.audience_place = into.views.size();
  into.views.push_back(link.view());
  into.shown |= shown_for(link.view(), subject_role::loop_detection);
  mirror_.retain(scope_of(link.view()));
  ++listeners_;
  ++by_kind_.of(link.view().of);
  update_listening();
}

void announcer::update_listening() noexcept {
  interest_.announce_through(listeners_ > 0 ? this : nullptr, listeners_ > by_kind_.routes);
}

void announcer::remove(link_session& link) noexcept {
  link.list_hook<first_list_tag>::unlink();
  const std::optional<std::size_t> place = std::exchange(link.audience_place, std::nullopt);
  if (!place) return;
  const account_state* const account = link.only_account();
  std::vector<interest_view>& views =
      (account == nullptr ? everywhere_ : by_account_[account->id]).views;
  mirror_.release(scope_of(views[*place]));
  if (*place + 1 < views.size()) {
    views[*place] = views.back();
    views[*place].link->audience_place = place;
  }
  views.pop_back();
  if (views.empty() && account != nullptr) by_account_.erase(account->id);
  for (walker& each : walking_)
    if (each.link == &link) each.link = nullptr;
  --listeners_;
  --by_kind_.of(link.view().of);
  if (listeners_ == 0) filler_.on_unused();
  update_listening();
}

void announcer::on_share(const share_change& changed) {
  watchers_.on_share(changed);
  if (changed.of == link_class::leaf) announce_origin_share(everywhere_, changed);
  if (is_saturated(interest_.table(), changed)) return;
  bool is_counted = false;
  announce_change(everywhere_, changed, is_counted);
  if (by_account_.empty()) return;
  const auto found = by_account_.find(account_of(changed.subject));
  if (found != by_account_.end()) announce_change(found->second, changed, is_counted);
}

void announcer::announce_change(const audience& to, const share_change& changed, bool& is_counted) {
  if (!contains(to.shown, changed.of)) return;
  const std::string_view subject = plain_subject(changed.subject);
  const subject_role role = role_of(subject);
  for (const interest_view& view : to.views) {
    class_set shown = shown_for(view, role);
    if (names_origins(view, role)) shown &= static_cast<class_set>(~classes(link_class::leaf));
    const class_set own_side = own_side_of(view, role);
    if (!contains(shown, changed.of) ||
        (changed.origin == view.origin && contains(own_side, changed.of)))
      continue;
    std::uint64_t after = changed.after;
    if (view.of != link_class::route || !linked_.empty()) {
      if (!std::exchange(is_counted, true)) {
        tally_.count(interest_.table(), changed.subject, changed.queue);
        if (changed.of == link_class::none) tally_.set_clients(changed.after);
      }
      after = tally_.members(shown, view.origin, own_side);
    }
    const std::uint64_t before = after - changed.after + changed.before;
    if (after == before && !view.takes_standby) continue;
    if (!takes_weights(view, changed.queue) && (after > 0) == (before > 0)) continue;
    announcement line{subject, changed.queue, weight_for(view, changed.queue, after)};
    line.has_standby = after == 0 && !changed.queue.empty() && view.takes_standby &&
                       interest_.table().has_standby_clients(changed.subject, changed.queue);
    view.link->announce(account_of(changed.subject), line);
  }
}

/// For routes that keep the interest of each cluster of leaf nodes apart.
void announcer::announce_origin_share(const audience& to, const share_change& changed) {
  const std::string_view subject = plain_subject(changed.subject);
  const subject_role role = role_of(subject);
  const auto wants_origin = [role](const interest_view& view) {
    return names_origins(view, role) && contains(shown_for(view, role), link_class::leaf);
  };
  if (std::ranges::none_of(to.views, wants_origin)) return;
  std::uint64_t after = 0;
  if (const auto* const group = interest_.table().find_group(changed.subject, changed.queue))
    for (const subscription* const entry : group->remotes.items())
      if (entry->kind == subscriber_kind::link && peer_of(*entry).origin == changed.origin &&
          peer_of(*entry).of == link_class::leaf)
        after += changed.queue.empty() ? 1 : entry->weight;
  if (changed.queue.empty() && after != changed.after) return;  // another connection has it too
  for (const interest_view& view : to.views)
    if (wants_origin(view))
      view.link->announce(
          account_of(changed.subject),
          {subject, changed.queue, weight_for(view, changed.queue, after), changed.origin_name});
}

void announcer::send_tally(link_session& link, std::string_view table_subject,
                           std::string_view queue) {
  const interest_view& view = link.view();
  const std::string_view subject = plain_subject(table_subject);
  const subject_role role = role_of(subject);
  const auto send = [&](std::uint64_t members, std::string_view origin) {
    if (members > 0)
      link.announce(account_of(table_subject),
                    {subject, queue, weight_for(view, queue, members), origin});
  };
  class_set shown = shown_for(view, role);
  if (names_origins(view, role) && contains(shown, link_class::leaf)) {
    shown &= static_cast<class_set>(~classes(link_class::leaf));
    for (const interest_tally::share& each : tally_.shares())
      if (each.of == link_class::leaf) send(each.members, each.origin_name);
  }
  send(tally_.members(shown, view.origin, own_side_of(view, role)), {});
}

template <typename ForEachLink>
bool announcer::walk_some(subject_walk& walk, std::uint32_t slots, ForEachLink&& for_each_link) {
  if (!filler_.fill_some()) return false;
  const subject_table& table = interest_.table();
  const auto send = [&](std::string_view subject, std::string_view queue, const auto& count) {
    bool is_counted = false;
    for_each_link(account_of(subject), [&](link_session& link) {
      if (!std::exchange(is_counted, true)) count();
      send_tally(link, subject, queue);
    });
  };
  return table.visit_some(
      walk, slots,
      [&](const subject_entry& entry) {
        send(entry.text(), {}, [&] { tally_.count(table, entry); });
      },
      [&](const queue_group& group) {
        if (!group.text().empty())
          send(group.subject->text(), group.text(), [&] { tally_.count(group); });
      });
}

bool announcer::send_some(link_session& link, subject_walk& walk) {
  const account_state* const only = link.only_account();
  bool has_room = true;
  const auto for_link = [&](account_id account, const auto& send) {
    if (only != nullptr && only->id != account) return;
    send(link);
    has_room = link.has_room_for_interest();
  };
  do {
    if (walk_some(walk, slots_per_stride, for_link)) return true;
  } while (has_room && tasks_.has_time());
  return false;
}

void announcer::begin_shared_walk() {
  while (!waiting_.empty() && walking_.size() < shared_walk_links_max) {
    link_session& link = waiting_.pop_front();
    listen(link);
    link.on_listening();
    walking_.push_back({link.only_account()->id, &link});
  }
  std::ranges::sort(walking_, {}, &walker::account);
  shared_walk_ = {};
}

void announcer::step(instant now) {
  if (walking_.empty()) begin_shared_walk();
  if (walking_.empty()) return;
  bool have_room = true;
  const auto for_each_link = [&](account_id account, const auto& send) {
    for (const walker& each : std::ranges::equal_range(walking_, account, {}, &walker::account)) {
      if (each.link == nullptr) continue;
      link_session& link = *each.link;
      send(link);
      have_room = have_room && link.has_room_for_interest();
    }
  };
  bool is_at_end = false;
  do {
    is_at_end = walk_some(shared_walk_, slots_per_stride, for_each_link);
  } while (!is_at_end && have_room && tasks_.has_time());
  // A link that closes meanwhile only leaves a null here.
  for (walker& each : walking_) {
    if (each.link == nullptr) continue;
    if (is_at_end)
      std::exchange(each.link, nullptr)->end_first_list(now);
    else if (!each.link->has_room_for_interest())
      std::exchange(each.link, nullptr)->walk_alone(shared_walk_);
  }
  if (is_at_end) walking_.clear();
  if (!is_at_end || !waiting_.empty()) tasks_.wake(*this, stream::work_class::background);
}

}  // namespace wirebird::broker
