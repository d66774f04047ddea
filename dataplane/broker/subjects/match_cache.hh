#pragma once

#include "dataplane/broker/subjects/match_result.hh"
#include "dataplane/broker/subjects/subject_hash.hh"
#include "dataplane/broker/types/summaries.hh"
#include "protocol/short_text.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// What a match result is cached under: one subject, or a parent. A parent stands for all subjects
/// that continue its text with a given number of tokens and have no literal subscription.
struct match_key {
  std::string_view text;
  std::uint64_t hash = 0;
  account_id account = accounts::global_id;
  std::uint8_t more_tokens = 0;  ///< 0 for a subject
};

/// The ids of the last sets of publish rules that have permitted a subject; 0 is no id.
using permitting_rules = std::array<std::uint64_t, 2>;

/// Match results by key, bounded in keys and in bytes. A change of the table drops exactly the
/// results that it could have changed:
///
/// - a literal subject can change one result, which is looked up and dropped: one probe;
/// - a pattern is noted in a log. A cached result knows up to which change it is right. If no later
///   pattern began with its first token or with a wildcard, that is one comparison; else the
///   patterns since then are matched against its key, and only a match, or more than
///   changes_kept of them, drops it.
///
/// Other workers change shared interest without notice. After any such change, each result is
/// checked against the cells of the directory that it depends on, before its next use.
///
/// A key is admitted when it is missed for the second time, so subjects that are used once
/// (inboxes) neither cost an entry nor push one out. The slots are dense and are found through a
/// sparse index, so collisions cause few misses. One worker.
class match_cache {
 public:
  explicit match_cache(const subject_hash& hash);
  match_cache(const match_cache&) = delete;
  match_cache& operator=(const match_cache&) = delete;

  /// `shared` outlives the cache.
  void follow(const shared_interest& shared) noexcept { shared_ = &shared; }
  /// Makes the changes of shared interest up to now effective. requires: follow().
  void refresh() noexcept {
    const std::uint64_t changes = shared_->directory().changes;
    if (changes == shared_changes_) return;
    shared_changes_ = changes;
    refreshed_at_ = ++changes_;
  }

  /// returns: the result kept for this key if it is still right, or null.
  [[nodiscard]] match_result* find(const match_key& key) {
    slot* const at = last_found_ = slot_of(key);
    return at != nullptr && (at->right_at == changes_ || revalidate(*at)) ? &*at->result : nullptr;
  }
  /// Whether there are too many keys for their slots and results to stay in the processor's cache.
  [[nodiscard]] bool needs_prefetch() const noexcept {
    return slots_.size() - free_slots_.size() > resident_slots_max;
  }
  // The stages of loading what find() and a delivery will read; match_result::prefetch() is the
  // last. GCC deletes the call of a function that only prefetches, unless it is inlined first.
  [[gnu::always_inline]] void prefetch_cell(std::uint64_t hash) const noexcept {
    __builtin_prefetch(&index_[hash % cells]);
  }
  /// Has no branch, so the cache misses overlap in a tight loop. returns: the likely result, or
  /// null.
  [[nodiscard, gnu::always_inline]] const match_result* prefetch_slots(
      std::uint64_t hash) const noexcept {
    const cell& found = index_[hash % cells];
    __builtin_prefetch(&slots_[found.slots[1]]);
    return slots_[found.slots[0]].result.operator->();
  }
  [[gnu::always_inline]] void prefetch_first_slot(std::uint64_t hash) const noexcept {
    __builtin_prefetch(&slots_[index_[hash % cells].slots[0]]);
  }
  /// returns: the likely result if it is up to date, so that its subscriptions exist; else null.
  [[nodiscard]] const match_result* likely_result(std::uint64_t hash) const noexcept {
    const slot& first = slots_[index_[hash % cells].slots[0]];
    return first.right_at == changes_ ? first.result.operator->() : nullptr;
  }
  /// returns: null if the subject is not cached.
  [[nodiscard]] permitting_rules* rules_of(const match_key& subject) noexcept {
    slot* const at = slot_of(subject);
    return at == nullptr ? nullptr : &at->permitted_by;
  }
  /// The same for the key of the last find(). Parents and dropped results have no ids.
  [[nodiscard]] const permitting_rules* rules_of_last() const noexcept {
    return last_found_ == nullptr ? nullptr : &last_found_->permitted_by;
  }
  /// Offers a result for a key that find() did not know. requires: the result is still right.
  /// After follow(), a subject must be the last one that was looked up in the shared interest.
  void offer(const match_key& key, match_result& result) {
    std::array<std::uint16_t, 2>& missed = cell_of(key.hash).missed;
    const std::uint16_t tag = tag_of(key.hash);
    if (missed[0] == tag || missed[1] == tag)
      admit(key, result);
    else
      missed = {tag, missed[0]};
  }
  /// A subscription to this subject was added or removed.
  void on_literal_change(const match_key& subject);
  void on_pattern_change(std::string_view pattern, account_id = accounts::global_id);
  void clear() noexcept;

  /// Memory that cached results hold, besides the slots and their subjects. A result that several
  /// keys share counts for each of them.
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }
  /// Goes on with a walk over the cached subjects, by `count` slots, leaving out one account.
  /// returns: whether it is at its end.
  [[nodiscard]] bool walk_some(cache_walk&, std::size_t count, account_id hidden) const noexcept;

  /// Visits the results that find() would return, unless a refresh() is due.
  void for_each_current(const std::function<void(const match_result&)>& visit) const;

  static constexpr std::size_t slots = 8192;
  /// Eight results of 128 Ki subscriptions, or some of everything else in all slots.
  static constexpr std::size_t bytes_max = 8 * 1024 * 1024;
  /// A longer subject is matched each time: subjects take 2 MiB at most.
  static constexpr std::size_t subject_bytes_max = 256;
  static constexpr std::size_t changes_kept = 32;

 private:
  static constexpr std::size_t cells = 2 * slots;
  /// A pattern advances changes_ by this step, and refresh() by one. When many of those add up to a
  /// step, an old pattern of the log is checked again, which is harmless.
  static constexpr std::uint64_t pattern_step = 65'536;
  static constexpr std::size_t buckets = 1024;
  static constexpr std::size_t resident_slots_max = 256;
  static constexpr std::size_t short_text_max = 64;
  static constexpr std::uint64_t unused_shape = ~std::uint64_t{0};

  /// A hit on a subject of up to 36 bytes reads only the first of the two cache lines.
  struct alignas(64) slot {
    std::uint64_t shape = unused_shape;  ///< see shape_of()
    std::uint64_t right_at = 0;          ///< the last change that the result takes into account
    match_ref result;
    std::uint16_t bucket = 0;      ///< of the first token
    std::uint16_t any_bucket = 0;  ///< of its account's patterns that begin with a wildcard
    std::array<char, short_text_max> short_text{};
    std::uint32_t literal_version = 0;  ///< see shared_interest::version_in()
    std::unique_ptr<char[]> long_text;
    permitting_rules permitted_by{};
    std::uint32_t hash = 0;     ///< the bits that select the cell and the tag
    std::uint32_t fan_out = 0;  ///< of the result, so that a walk needs no other memory

    [[nodiscard]] const char* text(std::size_t size) const noexcept {
      return size <= short_text_max ? short_text.data() : long_text.get();
    }
    [[nodiscard]] match_key key() const noexcept;
  };
  struct cell {
    std::array<std::uint16_t, 2> slots{};   ///< slot 0 is never used
    std::array<std::uint16_t, 2> missed{};  ///< tags of the last keys that were not admitted
  };
  struct change {
    protocol::byte_vector start{};  ///< the first bytes of the pattern
    unsigned literal_bits = 0;      ///< one for each of those bytes that precedes any wildcard
    std::string pattern;
    account_id account = accounts::global_id;
    std::uint16_t bucket = 0;
  };

  /// returns: everything of a key that must be equal, besides the bytes of the text.
  [[nodiscard]] static std::uint64_t shape_of(const match_key& key) noexcept {
    return std::uint64_t{key.account} << 32U | std::uint64_t{key.more_tokens} << 24U |
           key.text.size();
  }
  [[nodiscard]] cell& cell_of(std::uint64_t hash) noexcept { return index_[hash % cells]; }
  [[nodiscard]] static std::uint16_t tag_of(std::uint64_t hash) noexcept {
    return static_cast<std::uint16_t>(hash >> 16U);
  }
  [[nodiscard]] slot* slot_of(const match_key& key) noexcept {
    const std::size_t size = key.text.size();
    const auto holds_key = [&](const slot& at) {
      return at.shape == shape_of(key) &&
             protocol::equal_texts(at.text(size), key.text.data(), size);
    };
    const cell& found = cell_of(key.hash);
    if (slot& first = slots_[found.slots[0]]; holds_key(first)) [[likely]]
      return &first;
    slot& second = slots_[found.slots[1]];
    return holds_key(second) ? &second : nullptr;
  }
  [[nodiscard]] std::uint16_t bucket_of(std::string_view subject, account_id) const noexcept;
  [[nodiscard]] bool is_right(const slot&) const noexcept;
  /// returns: whether the result is still right; if not, it is dropped.
  [[nodiscard]] bool revalidate(slot&) noexcept;
  /// Whether the shared interest is as it was when the result was made.
  [[nodiscard]] bool is_current(const match_key&, match_result&,
                                std::uint32_t literal_version) const noexcept;
  void admit(const match_key&, match_result&);
  /// Drops the result, and has its key admitted again at the next miss.
  void invalidate(slot&) noexcept;
  void drop(slot&) noexcept;
  /// returns: a free slot, after dropping as many results as the limits require.
  [[nodiscard]] std::uint16_t take_slot(std::size_t bytes);

  const subject_hash& hash_;
  std::vector<cell> index_;
  std::vector<slot> slots_;    ///< grows within its capacity, so unused slots are never touched
  std::uint64_t changes_ = 0;  ///< see pattern_step
  slot* last_found_ = nullptr;
  const shared_interest* shared_ = nullptr;  ///< null for a single worker
  std::uint64_t shared_changes_ = 0;         ///< the directory's count at the last refresh()
  std::uint64_t refreshed_at_ = 0;
  std::vector<std::uint16_t> free_slots_;
  std::array<change, changes_kept> log_;
  std::array<std::uint64_t, buckets> last_change_{};  ///< per bucket
  std::size_t bytes_ = 0;
  std::size_t hand_ = 0;  ///< the slot that take_slot() has dropped last
};

}  // namespace wirebird::broker
