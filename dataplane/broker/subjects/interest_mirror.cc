#include "dataplane/broker/subjects/interest_mirror.hh"

#include "dataplane/base/check.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/crossing/worker_set.hh"

#include <string>
#include <utility>

namespace wirebird::broker {

static_assert(link_classes == std::tuple_size_v<decltype(crossing::interest_directory::mirrors)>);

class_set interest_mirror::classes_of(std::optional<account_id> account,
                                      class_set demand::*set) const noexcept {
  class_set all = everywhere_.*set;
  const auto found = account ? by_account_.find(*account) : by_account_.end();
  if (found != by_account_.end()) all |= found->second.*set;
  return all;
}

void interest_mirror::retain(const scope& link) {
  if (shared_ == nullptr) return;
  demand& sum = link.account ? by_account_[*link.account] : everywhere_;
  sum.wanted |= link.shown;
  sum.complete |= static_cast<class_set>(link.shown & everywhere_.complete);
  if (!is_complete(link)) {
    is_filling_ = true;
    fill_cursor_ = 0;
  }
  for (std::size_t of = 0; of < link_classes; ++of) {
    if (!contains(link.shown, static_cast<link_class>(of))) continue;
    ++sum.links[of];
    if (epochs_[of] != 0) continue;
    auto& mirrors = shared_->directory().mirrors[of];
    mirrors.workers |= crossing::worker_set::bit(shared_->worker());
    epochs_[of] = ++mirrors.epoch;
  }
}

void interest_mirror::release(const scope& link) noexcept {
  if (shared_ == nullptr) return;
  demand& sum = link.account ? by_account_[*link.account] : everywhere_;
  const class_set before = sum.wanted;
  for (std::size_t of = 0; of < link_classes; ++of)
    if (contains(link.shown, static_cast<link_class>(of)) && --sum.links[of] == 0)
      sum.wanted &= static_cast<class_set>(~classes(of));
  if (sum.wanted == before) return;
  sum.complete &= sum.wanted;
  if (sum.wanted == 0 && link.account) by_account_.erase(*link.account);
  deletes_again_ = is_queued();
  tasks_.wake(*this, stream::work_class::background);
}

bool interest_mirror::copy_bucket(std::uint64_t& cursor, bool are_complete, copy_filter& filter) {
  const std::uint64_t next = shared_->directory().table.list(shared_->worker(), cursor, bucket_);
  for (const crossing::interest_table::entry& entry : bucket_) {
    const std::string subject = shared_interest::subject_of(entry.key);
    const account_id account = account_of(subject);
    const class_set complete = classes_of(account, &demand::complete);
    const auto copied = static_cast<class_set>(
        are_complete ? complete : classes_of(account, &demand::wanted) & ~complete);
    for (const crossing::interest_holder& holder : entry.holders) {
      if (holder.worker == shared_->worker() || !contains(copied, link_class{holder.of}) ||
          !filter.admits(subject))
        continue;
      if (!set(subject, holder, true)) return false;  // the peer is still on a lane
    }
  }
  cursor = next;
  return next == 0;
}

bool interest_mirror::fill_some(copy_filter& filter) {
  if (!is_filling_) return true;
  // The links of a complete copy have to hear of each change, so this leaves their classes alone.
  const subscriptions::silence unannounced(interest_);
  if (!copy_bucket(fill_cursor_, false, filter)) return false;
  is_filling_ = false;
  everywhere_.complete = everywhere_.wanted;
  for (auto& [account, sum] : by_account_) sum.complete = sum.wanted;
  return true;
}

bool interest_mirror::refill_some(std::uint64_t& cursor, copy_filter& filter) {
  WIREBIRD_ASSERT(shared_ != nullptr);
  return copy_bucket(cursor, true, filter);
}

void interest_mirror::apply(const crossing::mirrored_interest& change) {
  const std::uint8_t of = change.holder.of;
  // The record that undoes an older change may never come, and fill_some() sees the outcome.
  if (epochs_[of] == 0 || change.epoch < epochs_[of]) return;
  const class_set wanted = classes_of(account_of(change.subject), &demand::wanted);
  set(change.subject, change.holder, change.is_wanted && contains(wanted, link_class{of}));
}

bool interest_mirror::set(std::string_view subject, const crossing::interest_holder& holder,
                          bool is_wanted) {
  interest_change change{subject, {}, is_wanted ? 1U : 0U, holder.filtered};
  const link_class of{holder.of};
  if (of == link_class::route) change.route = static_cast<std::uint16_t>(holder.number);
  if (of == link_class::route || of == link_class::none) {
    interest_.set_interest(holder.worker, change);
    return true;
  }
  const subscription* const peer = interest_.stand_in_for(holder.number);
  if (peer != nullptr) linked_.set(peer_of(*peer), change);
  return peer != nullptr;
}

void interest_mirror::step(instant) {
  std::vector<std::pair<std::string, crossing::interest_holder>> unused;
  const auto collect = [&](const subject_entry& entry) {
    if (!shared_interest::covers(entry.text())) return;
    const class_set wanted = classes_of(account_of(entry.text()), &demand::wanted);
    const auto add = [&](link_class of, std::uint64_t number, unsigned worker) {
      const crossing::interest_holder holder{number, static_cast<std::uint8_t>(of),
                                             static_cast<std::uint8_t>(worker)};
      if (!contains(wanted, of)) unused.emplace_back(entry.text(), holder);
    };
    for (const unsigned worker : crossing::worker_set(entry.workers))
      if (worker != shared_->worker()) add(link_class::none, 0, worker);
    entry.routes.for_each([&](unsigned route) {
      if (!interest_.owns_route(route)) add(link_class::route, route, 0);
    });
    if (const queue_group* const links = interest_.table().find_group(entry, {}))
      for (const subscription* const one : links->remotes.items())
        if (const link_peer& peer = peer_of(*one); peer.is_shared && !peer.is_here)
          add(peer.of, peer.number, peer.worker);
  };
  const bool is_at_end =
      interest_.table().visit_some(deletion_, slots_per_step, collect, [](const queue_group&) {});
  for (const auto& [subject, holder] : unused) set(subject, holder, false);
  if (is_at_end) deletion_ = {};
  if (!is_at_end || std::exchange(deletes_again_, false))
    return tasks_.wake(*this, stream::work_class::background);
  // Until now, the remaining copies had to follow their originals.
  class_set in_use = everywhere_.wanted;
  for (const auto& [account, sum] : by_account_) in_use |= sum.wanted;
  for (std::size_t of = 0; of < link_classes; ++of)
    if (!contains(in_use, static_cast<link_class>(of)) && std::exchange(epochs_[of], 0) != 0)
      shared_->directory().mirrors[of].workers &= ~crossing::worker_set::bit(shared_->worker());
}

}  // namespace wirebird::broker
