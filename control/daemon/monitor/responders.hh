#pragma once

#include "control/common/json_text.hh"
#include "control/daemon/monitor/text/metrics_text.hh"
#include "control/daemon/plane/snapshot.hh"
#include "protocol/plane/response_layout.hh"

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// How one or more subscriptions answer requests: the sum of their rows. Any thread.
class response_summary {
 public:
  response_summary() = default;
  explicit response_summary(const protocol::plane::response_row& row) { add(row); }

  void add(const protocol::plane::response_row&) noexcept;
  [[nodiscard]] bool empty() const noexcept { return requests_ == 0; }
  [[nodiscard]] bool has_answered() const noexcept { return has_answered_; }
  [[nodiscard]] double requests_per_second() const noexcept { return request_rate_; }
  [[nodiscard]] double unanswered_per_second() const noexcept { return unanswered_rate_; }
  /// returns: a percentile of the recent response times, or nothing without a recent answer.
  /// `share`: 0 to 1.
  [[nodiscard]] std::optional<std::uint64_t> time_ns(double share) const noexcept;
  /// Adds the member `responses`, unless it is empty().
  void write(json_text&) const;

 private:
  [[nodiscard]] std::uint64_t answered() const noexcept;

  protocol::plane::response_counts recent_{};
  std::uint64_t requests_ = 0, unanswered_ = 0, unanswered_in_a_row_ = 0;
  std::uint64_t waiting_ns_ = 0, period_ns_ = 0;  ///< the longest of the rows
  double request_rate_ = 0, unanswered_rate_ = 0;
  bool has_answered_ = false;
};

/// Whether the row is of a subscription to this subject, which it may have cut.
[[nodiscard]] bool has_subject(const protocol::plane::response_row&,
                               std::string_view subject) noexcept;

/// returns: the rows of the account, or of all for an empty name. Those with the most unanswered
/// requests come first, and then the slowest. requires: rows_wanted had `responses`, as the next.
[[nodiscard]] std::vector<const protocol::plane::response_row*> worst_responders(
    const snapshot&, std::string_view account);

void add_response_metrics(metrics_text&, const snapshot&);

}  // namespace wirebird::control
