#pragma once

#include "dataplane/accounts/account_table.hh"

#include <atomic>
#include <cstddef>
#include <memory>

namespace wirebird::broker {

/// Heap memory that counts against one account for as long as this object lives. One worker.
class heap_charge {
 public:
  heap_charge() noexcept = default;
  heap_charge(const heap_charge&) = delete;
  heap_charge& operator=(const heap_charge&) = delete;
  ~heap_charge() { release(); }

  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }
  [[nodiscard]] const accounts::account_record* payer() const noexcept { return payer_.get(); }
  /// Replaces the previous charge.
  void set(const std::shared_ptr<accounts::account_record>& payer, std::size_t bytes) noexcept {
    if (payer != payer_) {
      release();
      payer_ = payer;
    }
    // The unsigned difference wraps, so it also lowers the sum.
    if (bytes != bytes_) payer_->heap_bytes.fetch_add(bytes - bytes_, std::memory_order_relaxed);
    bytes_ = bytes;
  }

 private:
  void release() noexcept {
    if (bytes_ != 0) payer_->heap_bytes.fetch_sub(bytes_, std::memory_order_relaxed);
    bytes_ = 0;
  }

  std::shared_ptr<accounts::account_record> payer_;
  std::size_t bytes_ = 0;
};

}  // namespace wirebird::broker
