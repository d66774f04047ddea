#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/memory/heap_rules.hh"
#include "dataplane/broker/memory/memory_shares.hh"
#include "dataplane/broker/tenants/account_state.hh"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace wirebird::broker {

/// Counts the arena memory of unfinished messages, unfinished lines and output, and says whether
/// each may take more. It knows no connection; input_waits makes those wait that get nothing.
///
/// Unfinished messages hold memory and need more, so together they could fill their share with none
/// of them complete. Therefore the last reserve_bytes() are kept for one message at a time.
///
/// A message also leaves a multiple of its own size free, up to an eighth of the share. So large
/// messages cannot stop a client whose small message happens to arrive in two pieces.
///
/// Where there are several client accounts, the clients of one may hold as much of each share as is
/// still free, as with the heap (heap_rules.hh). One worker.
class memory_budget {
 public:
  static constexpr duration retry_time = std::chrono::milliseconds(5);
  static constexpr std::size_t spare_fraction = 8;  ///< of what is left, for one subscriber

  /// `message_bytes_max`: the largest payload.
  memory_budget(arena&, const heap_rules&, std::uint32_t message_bytes_max) noexcept;

  /// From now on.
  void set_message_bytes_max(std::uint32_t) noexcept;

  /// Whether there are several client accounts. Once per iteration.
  void set_divided(bool is_divided) noexcept { is_divided_ = is_divided; }
  [[nodiscard]] bool is_divided() const noexcept { return is_divided_; }

  /// returns: what unfinished messages may still take beside the reserve, whether it is claimed or
  /// not. `payer`: null for a link, here and below.
  [[nodiscard]] std::size_t message_room(const account_state* payer) const noexcept;
  /// returns: what a message of this size leaves free.
  [[nodiscard]] std::size_t room_for_smaller(std::size_t payload_bytes) const noexcept;
  /// Whether memory is plentiful, or one more block completes the message and has room.
  [[nodiscard]] bool needs_no_claim(const account_state* payer, std::size_t missing_bytes,
                                    std::size_t for_smaller) const noexcept;
  [[nodiscard]] bool may_claim(const account_state* payer, std::size_t missing_bytes,
                               std::size_t for_smaller) const noexcept;
  /// Whether the claims of others could keep such a message waiting for ever.
  [[nodiscard]] bool is_too_large_to_claim(std::size_t missing_bytes) const noexcept;
  /// With several client accounts, only the claims of this account count.
  [[nodiscard]] bool has_claims(const account_state* payer) const noexcept {
    return (is_divided_ && payer != nullptr ? payer->claimed_bytes : claimed_bytes_) != 0;
  }
  /// A message now claims `bytes` in place of `before`.
  void on_claim(account_state* payer, std::size_t before, std::size_t bytes) noexcept {
    claimed_bytes_ += bytes - before;  // wraps, as in on_output()
    if (payer != nullptr) payer->claimed_bytes += bytes - before;
  }
  /// So many more of the charged bytes belong to the message that has the reserve.
  void use_reserve(std::size_t bytes) noexcept { used_reserve_bytes_ += bytes; }
  void renew_reserve() noexcept { used_reserve_bytes_ = 0; }
  /// Whether every message has room, which saves the questions above.
  [[nodiscard]] bool has_room_for_all() const noexcept {
    return memory_.used_bytes() < plentiful_bytes_;
  }
  [[nodiscard]] std::size_t reserve_bytes() const noexcept { return reserve_bytes_; }
  /// There is so much memory that unfinished messages may hold more than they need.
  [[nodiscard]] bool has_plenty() const noexcept {
    return 2 * message_bytes_ < shares_.messages && !output_is_full();
  }
  // The blocks of messages and lines that have arrived in part. `payer`: null for a link.
  void charge_message(account_state* payer, std::size_t bytes) noexcept {
    message_bytes_ += bytes;
    if (payer != nullptr) payer->message_bytes += bytes;
  }
  void refund_message(account_state* payer, std::size_t bytes) noexcept {
    message_bytes_ -= bytes;
    if (payer != nullptr) payer->message_bytes -= bytes;
  }
  void charge_line(account_state* payer, std::size_t bytes) noexcept {
    line_bytes_ += bytes;
    if (payer != nullptr) payer->line_bytes += bytes;
  }
  void refund_line(account_state* payer, std::size_t bytes) noexcept {
    line_bytes_ -= bytes;
    if (payer != nullptr) payer->line_bytes -= bytes;
  }

  /// Control lines that have arrived in part have reached their share, or those of this account
  /// have reached theirs. `payer`: null for a link.
  [[nodiscard]] bool lines_are_full(const account_state* payer) const noexcept {
    return line_bytes_ + (is_divided_ && payer != nullptr ? payer->line_bytes : 0) >= shares_.lines;
  }
  /// The output of a connection now pins `bytes` in place of `before`. `payer`: null for a link.
  void on_output(account_state* payer, std::size_t before, std::size_t bytes) noexcept {
    // The unsigned difference wraps, so it also lowers the sums.
    pinned_bytes_ += bytes - before;
    if (payer != nullptr) payer->output_bytes += bytes - before;
  }
  /// returns: memory that the output of this account's clients holds at least. A block that many of
  /// them share is in its sum many times, so only what others cannot hold is counted.
  [[nodiscard]] std::size_t output_bytes_of(const account_state& payer) const noexcept {
    const std::size_t of_others = std::min(pinned_bytes_ - payer.output_bytes, output_bytes());
    return std::min(payer.output_bytes, output_bytes() - of_others);
  }
  /// One more message may take the output of all connections beyond its share; or the lists of
  /// output have used up the heap.
  [[nodiscard]] bool output_is_full() const noexcept {
    return output_bytes() + margin_bytes_ > shares_.output || heap_.is_overfull();
  }
  /// Bytes that output may still take before that.
  [[nodiscard]] std::size_t free_output_bytes() const noexcept {
    const std::size_t taken = output_bytes() + margin_bytes_;
    return taken < shares_.output ? shares_.output - taken : 0;
  }
  /// Whether a subscriber whose output holds `bytes` may have them although the output of all has
  /// reached its share: backlogs of others shall not cost it messages. It gets a part of the spare
  /// memory; half of that is kept for subscribers that need one small block.
  [[nodiscard]] bool may_use_spare(std::size_t bytes) const noexcept {
    const std::size_t most = shares_.output + shares_.spare;
    const std::size_t left = most - std::min(most, output_bytes());
    const std::size_t kept = std::min(left, shares_.spare / 2);
    const std::size_t part = std::max<std::size_t>((left - kept) / spare_fraction,  //
                                                   arena::block_bytes_min);
    return bytes <= std::min(left, part);
  }
  /// Memory of the output of all connections, and of received bytes that are not read yet.
  [[nodiscard]] std::size_t output_bytes() const noexcept {
    // Two unfinished messages may be charged with the same block.
    return memory_.used_bytes() - std::min(memory_.used_bytes(), message_bytes_ + line_bytes_);
  }
  [[nodiscard]] const memory_shares& shares() const noexcept { return shares_; }

 private:
  friend class invariant_checks;

  [[nodiscard]] std::size_t unclaimed_room(const account_state* payer) const noexcept;
  /// returns: what a slow message leaves free for fast ones.
  [[nodiscard]] std::size_t room_for_faster(std::size_t for_smaller) const noexcept {
    return std::min(for_smaller / 2, reserve_bytes_);
  }

  arena& memory_;
  const heap_rules& heap_;
  memory_shares shares_;
  std::size_t reserve_bytes_ = 0;
  std::size_t used_reserve_bytes_ = 0;
  std::size_t margin_bytes_ = 0;
  std::size_t plentiful_bytes_ = 0;  ///< see has_room_for_all()
  std::size_t message_bytes_ = 0;    ///< of unfinished messages
  std::size_t claimed_bytes_ = 0;    ///< that those may still take
  std::size_t line_bytes_ = 0;       ///< of unfinished lines
  std::size_t pinned_bytes_ = 0;     ///< the sum of on_output()
  bool is_divided_ = false;
};

}  // namespace wirebird::broker
