#include "dataplane/broker/client/burst_prefetch.hh"

#include "dataplane/base/prefetch.hh"
#include "dataplane/broker/client/client_session.hh"
#include "protocol/batch_scanner.hh"

#include <algorithm>
#include <span>
#include <utility>

namespace wirebird::broker {

// Both compilers support offsetof in any class without a virtual base.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Winvalid-offsetof"

void client_session::prefetch_state() const noexcept {
  // Whole messages bypass the last member of the parser, which holds the parsed operation.
  constexpr std::size_t hot_bytes = offsetof(client_session, input_) + sizeof(partial_input) +
                                    sizeof(protocol::line_parser) -
                                    offsetof(client_session, barrier_);
  static_assert(hot_bytes <= 5 * prefetch_stride, "put rarely used members last");
  publisher::prefetch_state();
  prefetch_bytes<hot_bytes>(&barrier_);
}

#pragma GCC diagnostic pop

[[gnu::flatten]] void client_session::expect_bytes(byte_view bytes) noexcept {
  if (!is_open()) return;
  const std::string_view text = as_text(bytes);
  const std::string_view subject =
      protocol::batch_scanner(text.data() + text.size(), input_.limits(), 0)
          .peek_subject(text.data());
  if (subject.empty()) return;
  const std::uint64_t hash = with_.interest.hash()(subject, account().id);
  with_.interest.cache().prefetch_cell(hash);
  with_.expected.add(hash);
}

namespace {

/// The plain subscriptions of a subject. A literal subscription comes first, and is the least
/// likely to be in the CPU's cache.
using plain_list = subscription* const*;

// Each of the following loops reads one link of the chain, which the preceding loop has prefetched.

/// returns: how many lists it has written.
std::size_t lists_in_cache(const match_cache& cache, std::span<const std::uint64_t> hashes,
                           plain_list* lists) noexcept {
  for (const std::uint64_t hash : hashes) cache.prefetch_first_slot(hash);
  std::array<const match_result*, burst_prefetch::messages_max> plans;
  std::size_t planned = 0;
  for (const std::uint64_t hash : hashes)
    if (const match_result* const plan = cache.likely_result(hash))
      prefetch_bytes<prefetch_stride>(plans[planned++] = plan);
  std::size_t listed = 0;
  for (const match_result* const plan : std::span(plans).first(planned))
    if (!plan->plain().empty()) __builtin_prefetch(lists[listed++] = plan->plain().data());
  return listed;
}

std::size_t lists_in_table(const subject_table& table, std::span<const std::uint64_t> hashes,
                           plain_list* lists) noexcept {
  for (const std::uint64_t hash : hashes) table.prefetch_literal(hash);
  std::array<const subject_entry*, burst_prefetch::messages_max> entries;
  std::size_t found = 0;
  for (const std::uint64_t hash : hashes)
    if (const subject_entry* const entry = table.likely_literal(hash))
      prefetch_bytes<sizeof(subject_entry) + 16>(entries[found++] = entry);
  std::size_t listed = 0;
  for (const subject_entry* const entry : std::span(entries).first(found))
    if (!entry->plain.empty()) lists[listed++] = entry->plain.items().data();
  return listed;
}

}  // namespace

[[gnu::flatten]] void burst_prefetch::run(subscriptions& interest) noexcept {
  if (count_ == 0) return;
  const auto hashes = std::span(hashes_).first(std::exchange(count_, 0));
  std::array<plain_list, messages_max> lists;
  std::size_t listed = lists_in_cache(interest.cache(), hashes, lists.data());
  if (interest.table().literal_subjects() > match_cache::slots / 2)
    listed = std::max(listed, lists_in_table(interest.table(), hashes, lists.data()));
  for (subscription* const* const list : std::span(lists).first(listed))
    prefetch_bytes<prefetch_stride>(*list);

  std::array<const subscriber*, messages_max> owners;
  std::size_t owned = 0;
  for (subscription* const* const list : std::span(lists).first(listed)) {
    const subscription& first = **list;
    if (first.retired || first.owner == nullptr) continue;
    first.owner->subscriber::prefetch_state();
    owners[owned++] = first.owner;
  }
  for (const subscriber* const owner : std::span(owners).first(owned))
    __builtin_prefetch(owner->transport());
  for (const subscriber* const owner : std::span(owners).first(owned))
    if (owner->is_open()) owner->transport()->prefetch_output();
}

}  // namespace wirebird::broker
