#pragma once

#include "dataplane/auth/rules.hh"
#include "dataplane/base/siphash.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/api/heap_charge.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// The reply subjects that one client may publish to because it got requests with them
/// (`allow_responses`). Keeps a keyed hash of each subject in 24 bytes; a wrong yes has a
/// probability of 2^-64. Grows by doubling up to a limit; beyond it the oldest of eight is
/// forgotten. One worker.
class reply_permits {
 public:
  reply_permits(const auth::response_permission&, const siphash_key& secret);

  /// Applies other rules to replies that are granted from now on.
  void change(const auth::response_permission& rules) noexcept { rules_ = rules; }

  /// The client got a message with this reply subject, and may publish to it as often and as long
  /// as the rules say. `may_grow`: there is memory for a larger table. returns: false when another
  /// reply had to be forgotten for it.
  bool grant(std::string_view reply, instant now, bool may_grow = true);
  /// returns: whether it may be published now, which uses up one time.
  [[nodiscard]] bool use(std::string_view reply, instant now);

  /// Heap memory of the table.
  [[nodiscard]] std::size_t bytes() const noexcept { return entries_.size() * sizeof(entry); }
  /// That memory counts against this account from now on.
  void charge_to(const std::shared_ptr<accounts::account_record>& payer) noexcept {
    charge_.set(payer, bytes());
  }

  static constexpr std::size_t ways = 8;
  static constexpr std::size_t entries_min = 8 * ways;
  /// 384 KiB for a client that has so many requests open.
  static constexpr std::size_t entries_max = 16 * 1024;

 private:
  struct entry {
    std::uint64_t hash = 0;
    instant expires{};
    std::int64_t left = 0;  ///< times; 0: the place is free
  };

  [[nodiscard]] std::uint64_t hash_of(std::string_view) const noexcept;
  /// returns: the eight places where an entry with this hash may be.
  [[nodiscard]] entry* places_of(std::uint64_t hash) noexcept;
  [[nodiscard]] entry* find(std::uint64_t hash) noexcept;
  [[nodiscard]] entry& worst_of(std::uint64_t hash, instant now) noexcept;
  void grow();

  auth::response_permission rules_;
  siphash_key secret_;
  std::vector<entry> entries_;  ///< a power of two
  heap_charge charge_;
};

}  // namespace wirebird::broker
