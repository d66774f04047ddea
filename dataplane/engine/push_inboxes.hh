#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::engine {

/// The inboxes of one account's push consumers that expect acknowledgements, as the engine's
/// responses name them. Two events must not pass such a consumer's acknowledgements in a backlog. A
/// move to another inbox would redeliver their messages. The withdrawal of the inbox could let the
/// consumer expire, which would leave their jobs in a work queue. A worker that drains its
/// subscription acknowledges after its UNSUB, so the withdrawal stays behind the whole backlog.
///
/// Invariant: at most inboxes_max inboxes are known, and at most as many withdrawals are deferred.
class push_inboxes {
 public:
  static constexpr std::size_t inboxes_max = std::size_t{8} * 1024;

  /// `response`: the engine's description of any consumer.
  void on_described(std::string_view response);
  /// Whether the body of this CREATE request names an inbox that `STREAM.CONSUMER` is not known to
  /// have.
  [[nodiscard]] bool may_move(std::string_view consumer, std::string_view request) const;

  /// Cancels a deferred withdrawal.
  void on_subscribed(std::string_view subject, std::string_view queue);
  /// `backlog_end`: nothing if there is no backlog. returns: whether the withdrawal is deferred
  /// until that position, because a consumer would soon expire without this interest.
  [[nodiscard]] bool on_withdrawn(std::string_view subject, std::string_view queue,
                                  std::optional<std::uint64_t> backlog_end);
  /// Makes the deferred withdrawal for this `STREAM.CONSUMER` due at `mark` at the latest.
  /// returns: whether there is such a withdrawal.
  [[nodiscard]] bool advance_withdrawal(std::string_view consumer, std::uint64_t mark) noexcept;
  /// returns: the lines of the withdrawals that were deferred until this position, or less far.
  [[nodiscard]] std::string take_withdrawals(std::uint64_t position);
  [[nodiscard]] bool has_withdrawals() const noexcept { return !deferred_.empty(); }
  /// A new link begins without the interest that these would withdraw.
  void forget_withdrawals() noexcept { deferred_.clear(); }

 private:
  struct inbox {
    std::string consumer;
    bool expires_soon = false;
    bool is_withdrawn = false;
  };
  struct withdrawal {
    std::string consumer;
    std::uint64_t mark = 0;  ///< the position in the backlog at which it is due
  };

  [[nodiscard]] inbox* find(std::string_view subject, std::string_view queue);

  /// The keys are as in a line of interest: the subject, and then the queue group if there is one.
  std::map<std::string, inbox, std::less<>> inboxes_;
  std::map<std::string, withdrawal, std::less<>> deferred_;
};

}  // namespace wirebird::engine
