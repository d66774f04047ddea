#pragma once

#include "dataplane/broker/replies/budgeted_replies.hh"

#include <unordered_map>
#include <vector>

namespace wirebird::broker {

class reply_share;

/// The entries of one reply_holder.
struct reply_holding : list_hook<reply_holding> {
  reply_holding(reply_share& of, const reply_holder& name) noexcept : share(of), holder(name) {}

  reply_share& share;
  reply_holder holder;
  intrusive_list<reply_entry, reply_use_tag> entries;  ///< the least recently used one first
  std::size_t bytes = 0;
  std::size_t rank = 0;  ///< its position among the holdings by size

  /// Released holdings are in a list until they are empty.
  [[nodiscard]] bool is_released() const noexcept { return is_linked(); }
};

/// The memory of one account's reply entries on one worker, and the choice of those to drop.
///
/// The entries of all accounts may take a quarter of the heap that would be free without them. One
/// of several accounts may hold as much of that quarter as is still free, as in heap_rules.
///
/// From three quarters of this limit on, the worker with the account's largest holder drops
/// entries. It may have no traffic, so its timer watches the limit. The other workers drop entries
/// only if the last quarter fills up faster than that.
class reply_share final : private timer {
 public:
  reply_share(reply_store& store, const reply_store_collaborators& with,
              accounts::account_record& account) noexcept
      : store_(store), with_(with), account_(account) {}
  ~reply_share() override;

  /// returns: null if there is none.
  [[nodiscard]] reply_holding* find(const reply_holder&) noexcept;
  [[nodiscard]] reply_holding& find_or_add(const reply_holder&);
  /// requires: it has no entries.
  void remove(reply_holding&) noexcept;

  /// Drops entries if the account is at its limit. Precedes each new entry.
  void make_space(std::size_t bytes) {
    if (bytes_ + bytes > checked_bytes_ + step_bytes) drop_excess(2 * (bytes + step_bytes));
  }
  void charge(reply_holding&, std::size_t bytes) noexcept;
  void refund(reply_holding&, std::size_t bytes) noexcept;

 private:
  /// Smaller changes touch no memory that workers share.
  static constexpr std::size_t step_bytes = 4096;

  void on_timer(instant now) override;
  /// Stops after so many bytes. returns: whether it has stopped for that reason.
  bool drop_excess(std::size_t bytes_max);
  /// Brings the figures that workers share up to date.
  void publish() noexcept;
  /// returns: the limit for the account's entries on all workers.
  [[nodiscard]] std::size_t limit() const;
  [[nodiscard]] bool has_largest_holder() const noexcept;
  void raise(reply_holding&) noexcept;
  void swap_ranks(reply_holding&, reply_holding&) noexcept;

  reply_store& store_;
  const reply_store_collaborators& with_;
  accounts::account_record& account_;
  std::unordered_map<std::uint64_t, reply_holding> holdings_;
  std::vector<reply_holding*> by_size_;  ///< a binary heap with the largest in front
  std::size_t bytes_ = 0;
  std::size_t checked_bytes_ = 0;  ///< what the shared figures include
};

}  // namespace wirebird::broker
