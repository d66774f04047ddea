#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/api/heap_charge.hh"
#include "dataplane/broker/flow/policy/interval_subjects.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <unordered_map>

namespace wirebird::broker {

struct interval_turn_tag;
struct interval_subscription_tag;
struct interval_waiting_tag;

/// An entry keeps its charge for a value up to this size after the value has left, so that the next
/// one needs no check of the limits.
inline constexpr std::size_t paid_value_bytes_max = 512;

/// The state of one subject for one subscription. It ends after an interval without a new value.
struct interval_entry : list_hook<interval_turn_tag>,
                        list_hook<interval_subscription_tag>,
                        list_hook<interval_waiting_tag> {
  subscription* by = nullptr;
  interval_subject* subject = nullptr;
  instant due = never;         ///< the end of its rest; `never` while it is ready
  std::uint32_t position = 0;  ///< of its slot
  std::uint32_t hash = 0;

  [[nodiscard]] interval_slot& slot() const noexcept { return subject->slots[position]; }
};

/// The values that wait for the `interval` of one client, apart from its backlog. An entry either
/// *rests* until its interval has passed, or is *ready* and waits for room in the output. Both
/// lists are in the order of time. Lives in the client's drop_policy, which writes the values.
class interval_values {
 public:
  /// lifetime: both outlive this. `conflated` counts the client's replaced values.
  interval_values(interval_subjects& subjects, std::uint64_t& conflated) noexcept
      : subjects_(subjects), conflated_(conflated) {
    ++subjects_.clients;
  }
  interval_values(const interval_values&) = delete;
  interval_values& operator=(const interval_values&) = delete;
  ~interval_values();

  /// The memory of the entries, with each shared value counted in full.
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }
  [[nodiscard]] static std::size_t bytes_of_entry(std::string_view subject) noexcept;
  /// returns: whether there is no entry but this one, which may be null.
  [[nodiscard]] bool is_only(const interval_entry* one) const noexcept {
    return by_key_.size() == (one == nullptr ? 0U : 1U);
  }
  [[nodiscard]] interval_entry* find(const subscription&, std::string_view subject) const noexcept;
  /// The new entry is ready, and needs a value. requires: find() is null.
  [[nodiscard]] interval_entry& add(subscription&, std::string_view subject);
  void erase(interval_entry&) noexcept;
  /// Replaces a waiting value.
  void store(interval_entry&, const value_view&);
  /// The waiting value has been passed on. The entry has to rest() next.
  void release(interval_entry&) noexcept;
  /// The waiting value is not sent. The entry ends unless it rests.
  void discard(interval_entry&) noexcept;
  /// requires: `until` is not earlier than in previous calls.
  void rest(interval_entry&, instant until) noexcept;
  /// Ends up to `most` rests that are over: an entry becomes ready, or ends if it has no value.
  /// Unless `again_until` is `never`, an entry without a value rests again instead.
  void wake(instant now, std::size_t most, instant again_until) noexcept;
  /// returns: the end of the first rest, or `never`.
  [[nodiscard]] instant next_due() noexcept;
  /// returns: null if there is none; so for the next ones.
  [[nodiscard]] interval_entry* first_ready() noexcept;
  [[nodiscard]] interval_entry* first_of(const subscription&) noexcept;
  [[nodiscard]] interval_entry* first_waiting() noexcept;
  /// Its memory counts against this account, in steps that spare the shared counter.
  void charge_to(const std::shared_ptr<accounts::account_record>&) noexcept;

  // For interval_subjects::store_for_next().
  void count_conflated() noexcept { ++conflated_; }
  void on_first_value(interval_entry& one) noexcept { waiting_.push_back(one); }

 private:
  using turn_list = intrusive_list<interval_entry, interval_turn_tag>;
  using subscription_list = intrusive_list<interval_entry, interval_subscription_tag>;

  void pay(interval_slot&, std::uint32_t bytes) noexcept;

  interval_subjects& subjects_;
  std::uint64_t& conflated_;
  hash_index<interval_entry> by_key_;  ///< owns the entries
  std::unordered_map<const subscription*, subscription_list> by_subscription_;
  turn_list resting_;
  turn_list ready_;
  intrusive_list<interval_entry, interval_waiting_tag> waiting_;  ///< all that have a value
  std::size_t bytes_ = 0;
  heap_charge charge_;
};

}  // namespace wirebird::broker
