#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace wirebird::engine {

/// The inboxes of one account's ephemeral push consumers that expect acknowledgements. The engine
/// deletes such a consumer a few seconds after its inbox has lost its last subscriber. If that
/// withdrawal passed acknowledgements in a long backlog, their jobs would stay in a work queue.
///
/// Invariant: an inbox is either subscribed or deferred, and there are at most inboxes_max of each.
class ephemeral_inboxes {
 public:
  static constexpr std::size_t inboxes_max = std::size_t{8} * 1024;

  /// `response`: the engine's successful response to the creation of any consumer.
  void on_created(std::string_view response);
  void on_subscribed(std::string_view subject, std::string_view queue);
  /// `mark`: the position in the backlog that follows its acknowledgements; 0 if it has none.
  /// returns: whether the withdrawal is deferred until that position.
  [[nodiscard]] bool defer_withdrawal(std::string_view subject, std::string_view queue,
                                      std::uint64_t mark);
  /// returns: the lines of the withdrawals that were deferred until this position or an earlier
  /// one.
  [[nodiscard]] std::string take_withdrawals(std::uint64_t position);
  [[nodiscard]] bool has_withdrawals() const noexcept { return !deferred_.empty(); }
  /// A new link begins without the interest that these would withdraw.
  void forget_withdrawals() noexcept { deferred_.clear(); }

 private:
  /// The keys are as in a line of interest: the subject, and then the queue group if there is one.
  std::set<std::string, std::less<>> subscribed_;
  std::map<std::string, std::uint64_t, std::less<>> deferred_;
};

}  // namespace wirebird::engine
