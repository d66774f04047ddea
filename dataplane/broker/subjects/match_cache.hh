#pragma once

#include "dataplane/broker/subjects/match_result.hh"
#include "dataplane/broker/subjects/subject_hash.hh"
#include "dataplane/broker/summaries.hh"
#include "protocol/short_text.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// Match results by account and subject, bounded in subjects and in bytes. A change of
/// the table drops exactly the results that it could have changed:
///
/// - a literal subject can change one result, which is looked up and dropped: one probe;
/// - a pattern is noted in a log. A cached result knows up to which change it is right. If no later
///   pattern began with its first token or with a wildcard, that is one comparison; else the
///   patterns since then are matched against its subject, and only a match, or more than
///   changes_kept of them, drops it.
///
/// A subject is admitted when it is missed for the second time in a row in its slot, so subjects
/// that are used once (inboxes) neither cost an entry nor push one out. One worker.
class match_cache {
 public:
  explicit match_cache(const subject_hash& hash);
  match_cache(const match_cache&) = delete;
  match_cache& operator=(const match_cache&) = delete;

  /// returns: the result kept for this subject if it is still right, or null. `hash`: of the
  /// subject, with the account as its context.
  [[nodiscard]] match_result* find(std::string_view subject, std::uint64_t hash,
                                   account_id account = accounts::global_id) {
    slot& at = slot_of(hash);
    if (!at.result || !is_of(at, subject, hash) || at.result->account() != account) return nullptr;
    if (at.right_at == changes_ || is_right(at)) return &*at.result;
    drop(at);
    at.candidate = at.tag;  // it was worth keeping: admitted again at once
    return nullptr;
  }
  /// Offers a fresh result for a subject that find() did not know. requires: nothing changed since
  /// it was matched.
  void offer(std::string_view subject, std::uint64_t hash, const match_ref& result);

  /// A subscription to this subject was added or removed. `hash`: as for find().
  void on_literal_change(std::string_view subject, std::uint64_t hash);
  void on_pattern_change(std::string_view pattern, account_id = accounts::global_id);
  void clear() noexcept;

  /// Memory that cached results hold, besides the slots and their subjects.
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }
  /// Goes on with a walk over what is kept, by `count` slots, leaving out one account.
  /// returns: whether it is at its end.
  [[nodiscard]] bool walk_some(cache_walk&, std::size_t count, account_id hidden) const noexcept;

  static constexpr std::size_t slots = 8192;
  /// Eight results of 128 Ki subscriptions, or some of everything else in all slots.
  static constexpr std::size_t bytes_max = 8 * 1024 * 1024;
  /// A longer subject is matched each time: subjects take 2 MiB at most.
  static constexpr std::size_t subject_bytes_max = 256;
  static constexpr std::size_t changes_kept = 32;

 private:
  struct alignas(64) slot {        // one cache line
    std::uint32_t tag = 0;         ///< of the subject's hash
    std::uint32_t candidate = 0;   ///< tag of the subject that was missed last
    std::uint16_t bucket = 0;      ///< of the subject's first token
    std::uint16_t any_bucket = 0;  ///< of its account's patterns that begin with a wildcard
    std::uint32_t fan_out = 0;     ///< of the result, so that a walk needs no other memory
    std::uint64_t right_at = 0;    ///< the last change that the result takes into account
    std::string subject;
    match_ref result;
  };
  struct change {
    std::string pattern;
    account_id account = accounts::global_id;
    std::uint16_t bucket = 0;
  };
  static constexpr std::size_t buckets = 1024;

  [[nodiscard]] slot& slot_of(std::uint64_t hash) noexcept { return slots_[hash & (slots - 1)]; }
  [[nodiscard]] static std::uint32_t tag_of(std::uint64_t hash) noexcept {
    return static_cast<std::uint32_t>(hash >> 32);
  }
  [[nodiscard]] static bool is_of(const slot& at, std::string_view subject,
                                  std::uint64_t hash) noexcept {
    return at.tag == tag_of(hash) && at.subject.size() == subject.size() &&
           protocol::equal_texts(at.subject.data(), subject.data(), subject.size());
  }
  [[nodiscard]] std::uint16_t bucket_of(std::string_view subject, account_id) const noexcept;
  [[nodiscard]] bool is_right(slot&) const noexcept;
  void drop(slot&) noexcept;
  void make_room(std::size_t bytes) noexcept;

  const subject_hash& hash_;
  std::vector<slot> slots_;
  std::array<change, changes_kept> log_;
  std::array<std::uint64_t, buckets> last_change_{};  ///< per bucket
  std::uint64_t changes_ = 0;
  std::size_t bytes_ = 0;
  std::size_t hand_ = 0;  ///< where make_room() goes on
};

}  // namespace wirebird::broker
