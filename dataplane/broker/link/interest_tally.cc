#include "dataplane/broker/link/interest_tally.hh"

#include "dataplane/broker/subjects/link_peer.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

void interest_tally::begin(std::uint64_t clients, std::uint64_t routed) noexcept {
  totals_ = {};
  totals_[static_cast<std::size_t>(link_class::none)] = clients;
  totals_[static_cast<std::size_t>(link_class::route)] = routed;
  shares_.clear();
}

void interest_tally::count(const subject_table& table, const subject_entry& entry) {
  begin(subject_table::count_clients(entry), subject_table::count_routed(entry));
  if (const queue_group* const unnamed = table.find_group(entry, {})) add_links(*unnamed);
}

void interest_tally::count(const queue_group& group) {
  begin(subject_table::count_clients(group), subject_table::count_routed(group));
  add_links(group);
}

void interest_tally::count(const subject_table& table, std::string_view subject,
                           std::string_view queue) {
  begin(0, 0);
  if (queue.empty()) {
    if (const subject_entry* const entry = table.find_entry(subject)) count(table, *entry);
  } else if (const queue_group* const group = table.find_group(subject, queue)) {
    count(*group);
  }
}

void interest_tally::add_links(const queue_group& group) {
  for (const subscription* const entry : group.remotes.items()) {
    if (entry->kind != subscriber_kind::link) continue;
    const link_peer& peer = peer_of(*entry);
    const std::uint64_t members = group.text().empty() ? 1 : entry->weight;
    totals_[static_cast<std::size_t>(peer.of)] += members;
    if (peer.origin != 0) shares_.push_back({peer.origin, peer.origin_name, peer.of, members});
  }
  if (shares_.size() < 2) return;
  const auto key_of = [](const share& one) { return std::pair(one.origin, one.of); };
  std::ranges::sort(shares_, {}, key_of);
  auto last = shares_.begin();
  for (const share& next : std::span(shares_).subspan(1)) {
    if (key_of(next) == key_of(*last))
      last->members += next.members;
    else
      *++last = next;
  }
  shares_.erase(last + 1, shares_.end());
}

std::uint64_t interest_tally::members(class_set shown, std::uint64_t left_out,
                                      class_set among) const noexcept {
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < link_classes; ++i)
    if (contains(shown, static_cast<link_class>(i))) sum += totals_[i];
  for (const share& own : std::ranges::equal_range(shares_, left_out, {}, &share::origin))
    if (contains(shown, own.of) && contains(among, own.of)) sum -= own.members;
  return sum;
}

}  // namespace wirebird::broker
