#include "dataplane/broker/publish/peer_targets.hh"

#include <algorithm>
#include <bit>

namespace wirebird::broker {

bool peer_targets::choose(peer at, std::string_view group) {
  const std::size_t begin = names_.size();
  if (at.kind != subscriber_kind::worker && begin + group.size() > cluster_names_bytes_max)
    return false;
  crossing::append_name(names_, group);
  chosen_.push_back({at, begin, names_.size() - begin});
  if (at.kind == subscriber_kind::link) has_link_groups_ = true;
  return true;
}

bool peer_targets::choose(peer at, const subscription& remote, std::size_t message) {
  const message_set added = message_set{1} << message;
  for (auto known = chosen_.rbegin(); message > 0 && known != chosen_.rend(); ++known) {
    if (known->remote != &remote) continue;
    known->messages |= added;
    return true;
  }
  if (!choose(at, remote.group->text())) return false;
  chosen_.back().messages = added;
  chosen_.back().remote = &remote;
  return true;
}

void peer_targets::clear() noexcept {
  plain_ = {};
  has_link_groups_ = false;
  chosen_.clear();
  names_.clear();
}

std::size_t peer_targets::count() const noexcept {
  const auto is_elsewhere = [](const choice& one) { return one.at.kind != subscriber_kind::route; };
  const int plain = std::popcount(plain_[index_of(subscriber_kind::worker)]) +
                    std::popcount(plain_[index_of(subscriber_kind::worker_routes)]);
  return static_cast<std::size_t>(plain + std::ranges::count_if(chosen_, is_elsewhere));
}

std::uint64_t peer_targets::routes() const noexcept {
  std::uint64_t all = plain_[index_of(subscriber_kind::route)];
  for (const choice& one : chosen_)
    if (one.at.kind == subscriber_kind::route) all |= std::uint64_t{1} << one.at.number;
  return all;
}

std::uint64_t peer_targets::workers() const noexcept {
  std::uint64_t all =
      plain_[index_of(subscriber_kind::worker)] | plain_[index_of(subscriber_kind::worker_routes)];
  for (const choice& one : chosen_)
    if (one.at.kind != subscriber_kind::route) all |= std::uint64_t{1} << one.at.number;
  return all;
}

std::size_t peer_targets::append_groups(peer at, std::size_t bytes_max, std::string& names) const {
  std::size_t count = 0;
  for (const choice& one : chosen_) {
    if (one.at != at) continue;
    if (count > 0 && names.size() + one.size > bytes_max) break;
    names.append(names_, one.begin, one.size);
    ++count;
  }
  return count;
}

void peer_targets::groups_of(peer at, std::vector<chosen_group>& groups) const {
  groups.clear();
  for (const choice& one : chosen_) {
    std::string_view name(names_.data() + one.begin, one.size);
    if (one.at == at) groups.push_back({crossing::take_name(name), one.messages});
  }
}

std::optional<std::uint64_t> peer_targets::first_link() const noexcept {
  for (const choice& one : chosen_)
    if (one.at.kind == subscriber_kind::link) return one.at.number;
  return std::nullopt;
}

void peer_targets::take_groups(peer at, std::vector<chosen_group>& groups) {
  groups_of(at, groups);
  if (!groups.empty()) std::erase_if(chosen_, [at](const choice& one) { return one.at == at; });
}

void peer_targets::on_links_served() noexcept {
  has_link_groups_ = false;
  if (chosen_.empty()) names_.clear();
}

void peer_targets::mark_sent(peer at, std::size_t groups) {
  set_of(at.kind) &= ~(std::uint64_t{1} << at.number);
  if (groups == 0) return;
  const auto is_done = [&](const choice& one) {
    if (one.at != at || groups == 0) return false;
    --groups;
    return true;
  };
  // In order, so that the first groups go.
  auto kept = chosen_.begin();
  for (const choice& one : chosen_)
    if (!is_done(one)) *kept++ = one;
  chosen_.erase(kept, chosen_.end());
  if (chosen_.empty()) names_.clear();
}

}  // namespace wirebird::broker
