#pragma once

#include "dataplane/broker/subjects/account.hh"
#include "dataplane/broker/subjects/subscription.hh"
#include "dataplane/broker/subjects/wildcard_trie.hh"
#include "protocol/subject.hh"

#include <cstddef>
#include <string_view>

/// Estimates of the heap memory that the entries of a subject table take.
namespace wirebird::broker {

/// An entry of a hash_index, which is three eighths full at least.
inline constexpr std::size_t hash_index_entry_bytes = 16 * 8 / 3;

/// returns: the bytes of an object that has a text behind it and an entry in an index.
template <typename T>
[[nodiscard]] constexpr std::size_t indexed_bytes(std::size_t text_bytes) noexcept {
  constexpr std::size_t allocator_overhead_bytes = 16;
  return sizeof(T) + text_bytes + hash_index_entry_bytes + allocator_overhead_bytes;
}

/// returns: the bytes of one copy of a subject, its queue group and, for a pattern, a node of the
/// trie per token. `queue`: empty for plain interest.
[[nodiscard]] inline std::size_t subject_bytes(std::string_view subject,
                                               std::string_view queue) noexcept {
  std::size_t bytes = indexed_bytes<subject_entry>(subject.size());
  if (!queue.empty()) bytes += indexed_bytes<queue_group>(queue.size());
  if (protocol::has_wildcard(subject))
    bytes += protocol::count_tokens(subject) * indexed_bytes<trie_node>(0) + subject.size() +
             hash_index_entry_bytes;
  return bytes;
}

/// requires: it is in a table.
[[nodiscard]] inline std::size_t subject_bytes(const subscription& one) noexcept {
  return subject_bytes(plain_subject(one.subject->text()),
                       one.group == nullptr ? std::string_view() : one.group->text());
}

}  // namespace wirebird::broker
