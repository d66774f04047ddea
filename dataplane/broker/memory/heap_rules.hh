#pragma once

#include "dataplane/base/heap.hh"
#include "dataplane/broker/options.hh"

#include <cstddef>
#include <string_view>

namespace wirebird::broker {

/// For how many copies a subject is charged. The numbers never change, although links come and go.
struct interest_copies {
  [[nodiscard]] static interest_copies of(const options&, std::size_t workers) noexcept;

  std::uint8_t replicated = 1;
  std::uint8_t shared = 1;
};

/// returns: heap memory of one subscription if no other has its subject: the subscription, its
/// entries in the indexes, and the copies of the subject, its queue group and,
/// for a pattern, a node of the trie per token. `queue`: empty for a plain subscription.
[[nodiscard]] std::size_t subscription_bytes(std::string_view subject, std::string_view queue,
                                             std::string_view sid, interest_copies) noexcept;

/// What the largest holders of interest leave free for all others: an eighth of a full heap.
[[nodiscard]] constexpr std::size_t large_reserve_of(std::size_t used_bytes) noexcept {
  return used_bytes / 7;
}
/// What the others leave free for new clients and their first subscriptions.
[[nodiscard]] constexpr std::size_t small_reserve_of(std::size_t used_bytes) noexcept {
  return used_bytes / 32;
}

/// Limits what clients hold outside the arena: subscriptions, texts of CONNECT, lists of output.
/// `options::heap_bytes_max` is for the heap of the whole process. The entries of a reply_store
/// count as free memory here.
///
/// A client may hold as much as is free (the dynamic threshold of Choudhury and Hahne, 1998): one
/// greedy client gets half, two get a third each, and the next client still finds room. Any thread.
class heap_rules {
 public:
  /// `rules` outlive this.
  explicit heap_rules(const options& rules) noexcept : rules_(rules) {}

  /// Whether a client that holds `held` bytes may take `more`.
  [[nodiscard]] bool may_take(std::size_t held, std::size_t more) const noexcept {
    return fits(rules_.heap_bytes_max, committed_heap_bytes(), held, more);
  }
  [[nodiscard]] std::size_t limit_bytes() const noexcept { return rules_.heap_bytes_max; }
  /// Whether other servers can link to this one. The storage engine does not count.
  [[nodiscard]] bool has_links() const noexcept {
    return !rules_.is_standalone || rules_.leaf != nullptr;
  }
  /// Nothing is left for another client.
  [[nodiscard]] bool is_full() const noexcept {
    return committed_heap_bytes() >= rules_.heap_bytes_max;
  }
  /// A seventh more than the limit is in use. Only lists of output grow so far.
  [[nodiscard]] bool is_overfull() const noexcept {
    const std::size_t used = heap_bytes();
    return used - used / 8 > rules_.heap_bytes_max;
  }

  [[nodiscard]] static constexpr bool fits(std::size_t limit, std::size_t used, std::size_t held,
                                           std::size_t more) noexcept {
    return used < limit && more <= limit - used && held <= limit - used - more;
  }

 private:
  const options& rules_;
};

}  // namespace wirebird::broker
