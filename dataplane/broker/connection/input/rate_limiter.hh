#pragma once

#include "dataplane/auth/flow_rules.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/connection/input/rate_allowance.hh"
#include "dataplane/broker/types/summaries.hh"
#include "protocol/batch_item.hh"

#include <array>
#include <cstdint>
#include <memory>
#include <string_view>

namespace wirebird::broker {

class publisher;

/// Holds one client to the rate limits of its user and its account by pausing its reads between two
/// messages. A message is charged after it is published. A client that finds the rate used up waits
/// for what has been charged until then, and may then publish one batch whatever was charged since.
/// So clients that share a limit take turns, and a new connection gains nothing. Lives in its
/// session.
class rate_limiter final : public timer {
 public:
  /// `traffic`: the owner's.
  rate_limiter(publisher& owner, const session_traffic& traffic) noexcept;

  /// Other buckets end a wait.
  void set_limits(const auth::rate_limit& of_user, const auth::rate_limit& of_account, instant now);
  /// Charges what the client has published since the last call.
  void charge(instant now) noexcept;
  /// returns: whether the operation at the front of `input` may be read. If not, the client is
  /// paused. Only messages wait.
  [[nodiscard]] bool admits(std::string_view input, instant now);
  /// The same for an operation that is known to be a message.
  [[nodiscard]] bool admits_message(instant now);
  /// returns: how many messages of the item still fit into this batch; the first one always does.
  [[nodiscard]] std::uint32_t count_allowed(const protocol::batch_item&) const noexcept;
  void describe(flow_summary&) const noexcept;

 private:
  /// The user's and the account's; null: no limit.
  using bucket_pair = std::array<std::shared_ptr<rate_allowance>, 2>;

  void on_timer(instant now) override;

  publisher& owner_;
  const session_traffic& traffic_;
  bucket_pair messages_;
  bucket_pair bytes_;
  std::uint64_t charged_messages_;
  std::uint64_t charged_bytes_;
  std::uint64_t batch_messages_max_ = 0;
  std::uint64_t batch_bytes_max_ = 0;
  instant throttled_since_{};
  duration throttled_for_{};
  bool has_turn_ = false;  ///< it has waited, and has not published since
};

}  // namespace wirebird::broker
