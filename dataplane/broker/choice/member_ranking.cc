#include "dataplane/broker/choice/member_ranking.hh"

#include "dataplane/base/random.hh"
#include "dataplane/broker/connection/subscriber.hh"
#include "dataplane/broker/lanes/route_table.hh"
#include "dataplane/broker/subjects/shadow.hh"
#include "dataplane/broker/subjects/subject_hash.hh"

#include <algorithm>
#include <bit>
#include <tuple>

namespace wirebird::broker {
namespace {

/// This hash has no secret, because all servers have to agree on it.
[[gnu::flatten]] std::uint64_t public_hash(std::string_view text) noexcept {
  return subject_hash(siphash_key{1, 2})(text);
}

std::uint64_t scramble(std::uint64_t value) noexcept {
  return random(value).next();
}

/// returns: an exponentially distributed number with the rate `weight`. Each of several such
/// numbers is the lowest with the chance of its weight. Integers make it the same on all machines.
std::uint64_t weighted_rank(std::uint64_t seed, std::uint64_t weight) noexcept {
  constexpr std::uint64_t one = 1U << 16U;
  const std::uint64_t uniform = scramble(seed) | 1U;
  const auto zeros = static_cast<unsigned>(std::countl_zero(uniform));
  const std::uint64_t x = (uniform << zeros >> 47U) - one;
  // log2(1 + x) differs from x + x (1 - x) (0.4228 - 0.156 x) by about 0.001.
  const std::uint64_t logarithm = x + x * (one - x) * (27'709 - 10'224 * x / one) / one / one;
  const std::uint64_t negated = (zeros + 1) * one - logarithm;
  return (negated << 40U | (uniform & UINT32_MAX)) / std::max<std::uint64_t>(weight, 1);
}

/// returns: the members at the worker or route of `entry`, which has one entry for each subject.
std::uint64_t merged_weight(const subscription& entry,
                            std::span<subscription* const> of_its_kind) noexcept {
  if (of_its_kind.front()->group == of_its_kind.back()->group) return entry.weight;
  std::uint64_t sum = 0;
  for (const subscription* const each : of_its_kind)
    if (each->number == entry.number) sum += each->weight;
  return sum;
}

/// Orders the subscriptions of one connection.
std::uint64_t rank_of_sid(const member_ranking::candidate& one) noexcept {
  const subscription* entry = one.entry;
  if (entry->is_shadow && !entry->retired) entry = source_of(*entry).original;
  return scramble(one.client ^ public_hash(entry->sid()));
}

}  // namespace

std::uint32_t member_ranking::hash_of_server(std::string_view id) noexcept {
  return static_cast<std::uint32_t>(public_hash(id));
}

std::uint32_t member_ranking::slot_of(std::string_view subject, unsigned token) noexcept {
  std::string_view key = subject;
  for (std::string_view rest = subject; token > 0; --token) {
    const auto bytes = static_cast<std::size_t>(std::ranges::find(rest, '.') - rest.begin());
    if (token == 1) key = rest.substr(0, bytes);
    if (bytes == rest.size()) break;
    rest.remove_prefix(bytes + 1);
  }
  return static_cast<std::uint32_t>(public_hash(key) % slots);
}

[[gnu::noinline]] void member_ranking::rank(const group_members& group, std::uint32_t slot,
                                            bool prefers_own_server) {
  const std::uint64_t for_servers = scramble(slot);
  const std::uint64_t for_workers = scramble(for_servers);
  const std::uint64_t for_clients = scramble(for_workers);
  const group_members clients = group.clients();
  const std::uint64_t own_server =
      prefers_own_server ? 0 : weighted_rank(for_servers ^ server_, clients.weight);
  const std::uint64_t own_worker = weighted_rank(for_workers ^ worker_, group.local().size());
  candidates_.clear();
  taken_ = 0;
  for (std::size_t position = 0; position < group.all.size(); ++position) {
    subscription& entry = *group.all[position];
    if (entry.retired) continue;
    candidate& added = candidates_.emplace_back();
    added = {own_server, own_worker, 0, &entry, position};
    if (position >= group.remotes)
      added.client = scramble(for_clients ^ entry.owner->id());
    else if (position >= group.routes)
      added.worker =
          weighted_rank(for_workers ^ entry.number, merged_weight(entry, clients.remote()));
    else
      added.server = weighted_rank(for_servers ^ routes_.state_of(entry.number).server,
                                   merged_weight(entry, group.cluster()));
  }
}

[[gnu::noinline]] std::optional<member_ranking::candidate> member_ranking::take() {
  if (candidates_.empty()) return std::nullopt;
  const auto follows = [](const candidate& a, const candidate& b) {
    const auto order =
        std::tie(a.server, a.worker, a.client) <=> std::tie(b.server, b.worker, b.client);
    return std::is_eq(order) ? rank_of_sid(a) > rank_of_sid(b) : std::is_gt(order);
  };
  // Most rankings end with their first or second entry, and need no heap.
  constexpr std::size_t scans = 2;
  if (taken_ == scans) std::ranges::make_heap(candidates_, follows);
  if (taken_++ < scans)
    std::swap(*std::ranges::max_element(candidates_, follows), candidates_.back());
  else
    std::ranges::pop_heap(candidates_, follows);
  const candidate best = candidates_.back();
  candidates_.pop_back();
  return best;
}

}  // namespace wirebird::broker
