#pragma once

#include "dataplane/broker/connection/slow_consumers/burst_watch.hh"
#include "dataplane/broker/connection/slow_consumers/held_messages.hh"
#include "dataplane/broker/connection/subscriber.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

namespace wirebird::broker {

class interval_client;

/// How a message reaches a client that has a slow-consumer policy.
enum class policy_path : std::uint8_t {
  direct,    ///< it is written at once, if there is memory
  held,      ///< hold_message()
  interval,  ///< interval_client::store(), because the subscription has a table of its own
  none,      ///< the subscription has just got its last message
};

/// The slow-consumer policy of one client, unless that is `disconnect`. The client's output stays
/// short, and what does not fit is held or dropped, so no publisher waits. Its subscriber owns it
/// while the client is open.
class client_backlog {
 public:
  /// lifetime: all arguments outlive this. set_rule() has to follow.
  client_backlog(subscriber& owner, policy_totals& totals, subscriptions& interest) noexcept;
  ~client_backlog();

  /// returns: whether an interval has begun, which the subscriptions have yet to join.
  [[nodiscard]] bool set_rule(const auth::slow_consumer_rule&, instant now);
  [[nodiscard]] const held_messages& held() const noexcept { return held_; }
  [[nodiscard]] bool must_hold() const noexcept {
    return !held_.empty() || output().size() > owner_.own_marks().backlog;
  }
  /// Replies, which cannot be dropped, have taken the output beyond its limit.
  [[nodiscard]] bool is_over_limit() const noexcept;
  /// `shown` has the names that the client gets. May write a value that has to go first.
  [[nodiscard]] policy_path choose_path(subscription&, const protocol::batch_item& shown,
                                        instant now);
  /// Keeps the message until the output has room, and drops what the policy says.
  void hold_message(const offered_message&, instant now);
  /// Puts a reply behind the held messages. returns: false if there are none.
  [[nodiscard]] bool hold_reply(std::string_view bytes, instant now);
  /// Refills the output after the peer has taken some.
  void refill_output(instant now);
  /// The transport has been offered the output, and has not taken all of it.
  void on_flushed(instant now);
  /// Writes so many bytes of the waiting values and held messages, and all replies, and drops the
  /// rest.
  void write_all_held(std::uint64_t bytes_max, instant now);
  /// The subscription is about to end.
  void on_unsubscribed(const subscription&, instant now);

  /// returns: null without an `interval`.
  [[nodiscard]] interval_client* values() const noexcept { return values_.get(); }
  /// The memory of the held messages, and interval_client::pending_value_bytes().
  [[nodiscard]] std::size_t waiting_bytes() const noexcept;
  /// Passes on all waiting values, in front of any later reply.
  void release_values(instant now);
  /// Passes on the waiting value of one subject, which a later message would overtake.
  void release_value_of(subscription&, std::string_view subject, instant now);

  // The remaining functions are for the values of an interval, which share the backlog's limits.
  [[nodiscard]] std::uint64_t unsent_max() const noexcept;
  [[nodiscard]] std::uint64_t pending_max() const noexcept;
  /// Whether the client's account may keep so many bytes on the heap.
  [[nodiscard]] bool has_heap_for(std::size_t used_bytes) const noexcept;
  /// Appends a message to the backlog, and drops what the policy says.
  void add_held(const offered_message&, instant now);
  /// Writes a message, with a notice of loss if one is due. returns: false if the arena is full.
  [[nodiscard]] bool write_entry(const held_messages::entry&);
  void count_dropped(const drop_outcome&, instant now);
  /// Makes subscriber::would_lag() say whether a message needs choose_path().
  void set_policy_marks() noexcept;

 private:
  [[nodiscard]] const stream::send_queue& output() const noexcept {
    return std::as_const(owner_).output();
  }
  /// returns: the size of the output beyond which messages are held.
  [[nodiscard]] std::uint64_t policy_window() const noexcept;
  [[nodiscard]] bool may_grow_heap(std::size_t used_bytes) const noexcept;
  [[nodiscard]] held_limits backlog_limits() const noexcept;
  /// Whether `keep_last` waits with its replacements, because the reader keeps up.
  [[nodiscard]] bool defers_replacements() const noexcept;
  /// Calls end_burst() once the backlog has waited for too long.
  void watch_burst(instant now);
  /// Makes the deferred replacements, and defers no further ones.
  void end_burst(instant now);
  /// Drops the oldest message. Replies are written instead. returns: false if there is no memory
  /// for that.
  [[nodiscard]] bool drop_first_held(instant now);
  /// Writes held messages until the output exceeds this size. returns: false if memory ran out.
  [[nodiscard]] bool write_held(std::uint64_t output_max, instant now);

  subscriber& owner_;
  output_context& flow_;
  policy_totals& totals_;
  subscriptions& interest_;
  held_messages held_;
  burst_watch burst_;
  std::unique_ptr<interval_client> values_;
};

/// returns: null unless the subscriber's policy has an `interval`.
[[nodiscard]] inline interval_client* interval_of(const subscriber& one) noexcept {
  return one.has_policy() ? one.dropping().values() : nullptr;
}

}  // namespace wirebird::broker
