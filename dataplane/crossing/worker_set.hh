#pragma once

#include "dataplane/base/cache_line.hh"

#include <atomic>
#include <bit>
#include <cstdint>

namespace wirebird::crossing {

/// A set of worker numbers below 64. A loop over it costs only as much as it has members, and
/// visits those that it had when the loop began, in ascending order.
class worker_set {
 public:
  class iterator {
   public:
    explicit constexpr iterator(std::uint64_t bits) noexcept : bits_(bits) {}
    [[nodiscard]] constexpr unsigned operator*() const noexcept {
      return static_cast<unsigned>(std::countr_zero(bits_));
    }
    constexpr iterator& operator++() noexcept {
      bits_ &= bits_ - 1;
      return *this;
    }
    [[nodiscard]] constexpr bool operator==(const iterator&) const = default;

   private:
    std::uint64_t bits_;
  };

  constexpr worker_set() noexcept = default;
  explicit constexpr worker_set(std::uint64_t bits) noexcept : bits_(bits) {}

  constexpr void add(unsigned worker) noexcept { bits_ |= bit(worker); }
  constexpr void add(worker_set others) noexcept { bits_ |= others.bits_; }
  constexpr void remove(unsigned worker) noexcept { bits_ &= ~bit(worker); }

  [[nodiscard]] constexpr bool empty() const noexcept { return bits_ == 0; }
  [[nodiscard]] constexpr int size() const noexcept { return std::popcount(bits_); }
  /// returns: the members whose number is less than `limit`, which may be 64.
  [[nodiscard]] constexpr worker_set below(unsigned limit) const noexcept {
    return worker_set(limit < 64 ? bits_ & (bit(limit) - 1) : bits_);
  }
  /// returns: the members that below() leaves out.
  [[nodiscard]] constexpr worker_set from(unsigned limit) const noexcept {
    return worker_set(bits_ & ~below(limit).bits_);
  }
  [[nodiscard]] constexpr iterator begin() const noexcept { return iterator(bits_); }
  [[nodiscard]] static constexpr iterator end() noexcept { return iterator(0); }

  [[nodiscard]] static constexpr std::uint64_t bit(unsigned worker) noexcept {
    return std::uint64_t{1} << worker;
  }

 private:
  std::uint64_t bits_ = 0;
};

/// A set of workers that any thread may change. A thread that finds a worker in the set also sees
/// what was written before that worker was added.
class alignas(cache_line_bytes) shared_worker_set {
 public:
  void add(unsigned worker) noexcept {
    bits_.fetch_or(worker_set::bit(worker), std::memory_order_release);
  }
  void remove(unsigned worker) noexcept {
    bits_.fetch_and(~worker_set::bit(worker), std::memory_order_release);
  }
  [[nodiscard]] worker_set members() const noexcept {
    return worker_set(bits_.load(std::memory_order_acquire));
  }
  /// Empties the set. Polling an empty set only reads its cache line. returns: its members.
  [[nodiscard]] worker_set take() noexcept {
    if (bits_.load(std::memory_order_relaxed) == 0) return {};
    return worker_set(bits_.exchange(0, std::memory_order_acquire));
  }

 private:
  std::atomic<std::uint64_t> bits_{0};
};

}  // namespace wirebird::crossing
