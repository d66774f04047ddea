#pragma once

#include "dataplane/base/time.hh"

#include <atomic>
#include <chrono>

namespace wirebird::crossing {

/// Remembers whether requests have recently crossed the connections to one peer, in either
/// direction. The answer to a request may use the connection of another worker. Any worker.
class recent_requests {
 public:
  /// Longer than the usual interval of a health check.
  static constexpr duration kept_for = std::chrono::seconds(60);

  [[nodiscard]] bool has_any(instant now) const noexcept { return now < until(); }
  /// Whether a request has to be noted. Most need not, so workers rarely write to this memory.
  [[nodiscard]] bool is_due(instant now) const noexcept {
    return until() < now + (kept_for - std::chrono::seconds(1));
  }
  void note(instant now) noexcept { until_.store(now + kept_for, std::memory_order_relaxed); }
  void forget() noexcept { until_.store(instant{}, std::memory_order_relaxed); }

 private:
  [[nodiscard]] instant until() const noexcept { return until_.load(std::memory_order_relaxed); }

  std::atomic<instant> until_{instant{}};
};

}  // namespace wirebird::crossing
