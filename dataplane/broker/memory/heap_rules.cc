#include "dataplane/broker/memory/heap_rules.hh"

#include "dataplane/broker/subjects/shared_interest.hh"
#include "dataplane/broker/subjects/subscription.hh"
#include "dataplane/broker/subjects/wildcard_trie.hh"
#include "protocol/subject.hh"

#include <algorithm>

namespace wirebird::broker {

namespace {

/// An entry of a hash_index, which is three eighths full at least.
constexpr std::size_t index_bytes = 16 * 8 / 3;
/// What the allocator adds to a block, on average.
constexpr std::size_t block_overhead_bytes = 16;

template <typename T>
constexpr std::size_t bytes_of(std::size_t text_bytes) noexcept {
  return sizeof(T) + text_bytes + index_bytes + block_overhead_bytes;
}

}  // namespace

interest_copies interest_copies::of(const options& rules, std::size_t workers) noexcept {
  // Each worker with a link has a copy of shared interest, and only leaf nodes are numerous.
  constexpr std::uint8_t usual_copies_max = 8;
  const auto all = static_cast<std::uint8_t>(workers);
  return {all, rules.leaf != nullptr ? all : std::min(all, usual_copies_max)};
}

std::size_t subscription_bytes(std::string_view subject, std::string_view queue,
                               std::string_view sid, interest_copies copies) noexcept {
  std::size_t shared = bytes_of<subject_entry>(subject.size());
  if (!queue.empty()) shared += bytes_of<queue_group>(queue.size());
  if (protocol::has_wildcard(subject))
    shared +=
        protocol::count_tokens(subject) * bytes_of<trie_node>(0) + subject.size() + index_bytes;
  const bool has_fewer =
      copies.shared < copies.replicated && queue.empty() && shared_interest::covers(subject);
  return bytes_of<subscription>(sid.size()) +
         shared * (has_fewer ? copies.shared : copies.replicated);
}

}  // namespace wirebird::broker
