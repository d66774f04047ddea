#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/time.hh"

#include <chrono>
#include <cstddef>
#include <vector>

namespace wirebird::agent {

/// Slows down addresses whose logins keep failing. Each refusal adds a debt: a multiple of its
/// computing time. An address that owes more than `free_of_delay` gets its refusals later by the
/// rest of the debt. A successful login is answered at once and halves the debt. Not thread-safe.
class refusal_pace {
 public:
  /// `took`: processor time of the check. returns: by how much to delay the refusal.
  [[nodiscard]] duration on_refused(const ip_address&, duration took, instant now);
  void on_accepted(const ip_address&, instant now) noexcept;
  [[nodiscard]] std::size_t size() const noexcept { return debts_.size(); }

  static constexpr duration free_of_delay = std::chrono::seconds(2);
  static constexpr duration delay_max = std::chrono::seconds(10);
  /// In the long run, logins of one address take a fifth of a processor.
  static constexpr int price = 4;
  static constexpr duration price_min = std::chrono::milliseconds(1);
  /// 32 KiB. When full, the smallest debt is forgotten.
  static constexpr std::size_t addresses_max = 1024;

 private:
  struct debt {
    ip_address address;
    instant paid_at{};
  };
  [[nodiscard]] debt& debt_of(const ip_address&, instant now);

  std::vector<debt> debts_;
};

}  // namespace wirebird::agent
