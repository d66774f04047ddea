#pragma once

#include "dataplane/accounts/account_table.hh"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <vector>

namespace wirebird::broker {

/// The open clients of all workers, so that each worker can tell which are the newest. A worker
/// writes only its own entries, and any thread reads all of them without waiting.
class client_roster {
 public:
  static constexpr accounts::account_id no_account =
      std::numeric_limits<accounts::account_id>::max();

  struct entry {
    std::atomic<std::uint64_t> id{0};  ///< 0: the entry is free
    std::atomic<accounts::account_id> account{no_account};
  };

  client_roster() noexcept = default;
  client_roster(const client_roster&) = delete;
  client_roster& operator=(const client_roster&) = delete;
  ~client_roster() {
    for (const page* each = pages_.load(); each != nullptr;) {
      const page* const next = each->next;
      delete each;
      each = next;
    }
  }

  /// Appends unused entries to `spare`. They belong to the calling worker from now on.
  void lend_entries(std::vector<entry*>& spare) {
    auto* const new_page = new page;
    new_page->next = pages_.load(std::memory_order_relaxed);
    while (!pages_.compare_exchange_weak(new_page->next, new_page, std::memory_order_acq_rel)) {
    }
    for (entry& each : new_page->entries) spare.push_back(&each);
  }
  /// Calls `visit(id, account)` for each client.
  void for_each(const auto& visit) const {
    for (const page* in = pages_.load(std::memory_order_acquire); in != nullptr; in = in->next)
      for (const entry& each : in->entries)
        if (const std::uint64_t id = each.id.load(std::memory_order_acquire); id != 0)
          visit(id, each.account.load(std::memory_order_relaxed));
  }

 private:
  struct page {
    std::array<entry, 255> entries;  ///< with `next`, they fill 4 KiB
    page* next = nullptr;
  };

  std::atomic<page*> pages_{nullptr};
};

}  // namespace wirebird::broker
