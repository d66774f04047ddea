#pragma once

#include "dataplane/mqtt/mqtt_store.hh"

namespace wirebird::mqtt {

/// Charges a table of hashes to its account, and decides whether the table may grow.
class hash_budget {
 public:
  /// Small changes touch no memory that workers share.
  void set_entries(const mqtt_store& store, std::size_t count) noexcept {
    const std::size_t bytes = (count - count % step_entries) * entry_bytes;
    if (bytes != charge_.bytes()) store.account.charge(charge_, bytes);
  }
  [[nodiscard]] bool is_charged() const noexcept { return charge_.bytes() != 0; }

  /// A table takes only a share of the spare heap, so that its account can still log in and
  /// subscribe. An account that holds little keeps its tables when others have used that heap up.
  [[nodiscard]] bool may_grow(const mqtt_store& store) const noexcept {
    return store.worker.has_spare_heap(share_divisor * charge_.bytes()) ||
           store.worker.may_take(share_divisor * store.account.charged_bytes(), 0);
  }

 private:
  static constexpr std::size_t entry_bytes = 48;  ///< a node and its buckets
  static constexpr std::size_t step_entries = 64;
  static constexpr std::size_t share_divisor = 4;

  heap_charge charge_;
};

}  // namespace wirebird::mqtt
