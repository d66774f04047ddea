#pragma once

#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/flow/backlog_pace.hh"
#include "dataplane/broker/flow/burst_watch.hh"
#include "dataplane/broker/flow/held_messages.hh"
#include "dataplane/broker/flow/light_publishers.hh"
#include "dataplane/broker/flow/stall_meter.hh"
#include "dataplane/broker/flow/subscriber.hh"

#include <algorithm>
#include <array>
#include <memory>

namespace wirebird::broker {

class interval_values;
struct interval_entry;
struct value_view;

/// How a message reaches a client that has a slow-consumer policy.
enum class policy_path : std::uint8_t {
  direct,    ///< it is written at once, if there is memory
  held,      ///< hold_message()
  interval,  ///< conflate()
  none,      ///< the subscription has just got its last message
};

/// Messages to one subject that are about to be written to a link.
struct offered_publishes {
  std::string_view subject;
  std::string_view reply;  ///< of the first one
  std::size_t count = 1;
  std::size_t bytes = 0;  ///< of their headers and payloads
};

/// `free_output`: bytes that all output may still take of the arena. Each subscriber may take a
/// part of them, so some memory is always left (Choudhury and Hahne, 1998).
[[nodiscard]] constexpr backlog_marks marks_for(std::uint64_t max_pending,
                                                std::size_t free_output) noexcept {
  const std::uint64_t fair = std::max(free_output / lag_fraction_of_free, lag_bytes_min);
  // The last quarter takes the messages that are under way when publishers begin to wait.
  const std::uint64_t lag = std::min(max_pending - max_pending / 4, fair);
  return {lag / backlog_fraction_of_lag, lag};
}

/// Decides what happens when messages arrive faster than one subscriber takes them: its publishers
/// wait, or the messages are held or dropped. A subscriber creates it when it first needs it.
/// dataplane/FLOW_CONTROL.md explains the levels of a backlog, and which publishers wait.
class overflow_policy {
 public:
  struct collaborators {
    const options& rules;
    counters& counts;
    event_sink& events;
    timer_wheel& timers;
    waiting_publishers& stopped;
    remote_publishers& elsewhere;
  };

  overflow_policy(subscriber& owner, const collaborators&);
  ~overflow_policy();

  /// Whether a link that lags drops and counts these messages. Their publisher gets no 503.
  [[nodiscard]] bool drops(const offered_publishes&, const publisher_ref&, instant now);
  /// The subscriber lags and has got messages of this publisher, which may have to wait.
  void throttle(const publisher_ref&, std::uint64_t bytes, instant now);
  void on_backlog(instant now);
  void on_progress(instant now);
  /// The subscriber closes.
  void stop();
  /// The publisher is informed when the backlog has gone, unless a later one takes its place.
  void owe_pace_to(const publisher_address&) noexcept;
  [[nodiscard]] std::uint64_t known_rate() const noexcept { return pace_.known_rate(); }
  [[nodiscard]] unsigned wait_level() const noexcept;
  [[nodiscard]] bool is_over_limit() const noexcept;
  [[nodiscard]] stall_meter& stall() noexcept { return stall_; }
  /// returns: when the output that is being timed must have been taken whole.
  [[nodiscard]] instant strict_deadline(bool restarts, instant now);

  [[nodiscard]] const policy_totals& totals() const noexcept { return totals_; }

  // Slow-consumer policies, in overflow_policy_held.cc. All but the first require has_policy().
  /// requires: an open client that has or gets a policy. lifetime: `hash` outlives it.
  void set_policy(const auth::slow_consumer_rule&, const subject_hash& hash, instant now);
  [[nodiscard]] const held_messages& held() const noexcept { return *held_; }
  [[nodiscard]] bool must_hold() const noexcept {
    return !held_->empty() || output().size() > owner_.own_marks_.backlog;
  }
  /// `shown` has the names that the client gets. May write a value that has to go first.
  [[nodiscard]] policy_path choose_path(subscription&, const protocol::batch_item& shown,
                                        instant now);
  /// Keeps the message until the output has room, and drops what the policy says.
  void hold_message(const offered_message&, instant now);
  /// Puts a reply behind the held messages. returns: false if there are none.
  [[nodiscard]] bool hold_reply(std::string_view bytes, instant now);
  /// Refills the output after the peer has taken some.
  void follow_policy(instant now);
  /// The transport has been offered the output, and has not taken all of it.
  void on_flushed(instant now);
  /// Writes so many bytes of the waiting values and held messages, and all replies, and drops the
  /// rest.
  void write_all_held(std::uint64_t bytes_max, instant now);
  /// The subscription is about to end.
  void on_unsubscribed(const subscription&, instant now);

  // Intervals, in overflow_policy_interval.cc. All require has_policy().
  /// The memory of the held messages and the waiting values.
  [[nodiscard]] std::size_t waiting_bytes() const noexcept;
  /// Writes the value, or keeps it until the interval of its subject has passed.
  void conflate(subscription&, std::string_view subject, const value_view&, instant now);
  /// Passes on all waiting values, in front of any later reply.
  void release_values(instant now);
  /// The same for one subscription, whose intervals end.
  void release_values_of(const subscription&, instant now);
  /// Passes on the waiting value of one subject, which a later message would overtake.
  void release_value_of(subscription&, std::string_view subject, instant now);

 private:
  /// The bytes that have entered a link to the storage engine although they could be dropped.
  struct engine_reserve {
    std::array<std::uint64_t, 256> used_by_subject{};  ///< by hash
    std::uint64_t used = 0;
    std::uint64_t renewed_at = 0;  ///< the reserve is whole again once the engine has taken this
    bool has_dropped = false;
  };

  /// The publishers of one level that have been asked to wait.
  struct waiting_group {
    std::uint64_t workers = 0;  ///< other workers that have some, a bit each
    std::uint64_t turn_at = 0;  ///< the output position of their next turn; 0: the group is empty
  };

  struct interval_timer final : timer {
    explicit interval_timer(overflow_policy& of) noexcept : owner(of) {}
    void on_timer(instant now) override { owner.on_interval(now); }
    overflow_policy& owner;
  };

  /// returns: 0 unless the subscriber lags.
  [[nodiscard]] unsigned level() const noexcept;
  [[nodiscard]] bool is_light(const publisher_ref&, std::uint64_t bytes);
  [[nodiscard]] bool has_local_waiters() const noexcept;
  void release_publishers();
  void release_group(unsigned of_level);
  [[nodiscard]] stream::send_queue& output() const noexcept { return *owner_.output_; }
  /// returns: the time until the subscriber counts as stopped, which may be negative.
  [[nodiscard]] duration alive_for(instant now) const noexcept;
  [[nodiscard]] bool drops_instead_of_waiting(const publisher_ref&) const noexcept;
  [[nodiscard]] bool drops_for_engine(const offered_publishes&, const publisher_ref&, instant now);
  [[nodiscard]] bool is_engine_output_full(bool is_stalled) const noexcept;
  void throttle_for_engine(publisher_ref, std::uint64_t bytes, instant now);
  /// returns: whether the publisher waits, as far as this worker knows.
  bool request_wait(const publisher_ref&, const laggard&, std::uint64_t bytes, instant now);
  /// returns: the size of the output beyond which messages are held.
  [[nodiscard]] std::uint64_t policy_window() const noexcept;
  [[nodiscard]] std::uint64_t unsent_max() const noexcept;
  [[nodiscard]] std::uint64_t pending_max() const noexcept;
  /// Makes would_lag() say whether a message needs choose_path().
  void set_policy_marks() noexcept;
  [[nodiscard]] bool may_grow_heap(std::size_t used_bytes) const noexcept;
  [[nodiscard]] hold_limits limits_of_hold() const noexcept;
  void add_held(const offered_message&, instant now);
  /// Whether `keep_last` waits with its replacements, because the reader keeps up.
  [[nodiscard]] bool spares_burst() const noexcept;
  /// Ends that once the backlog has waited for too long.
  void watch_burst(instant now);
  void end_burst(instant now);
  /// With a notice of loss, if one is due. returns: false if the arena has no room.
  [[nodiscard]] bool write_entry(const held_messages::entry&);
  /// Replies are written instead. returns: false if there is no memory for that.
  [[nodiscard]] bool drop_first_held(instant now);
  void count_dropped(const drop_outcome&, instant now);
  /// Writes held messages until the output exceeds this size. returns: false if memory ran out.
  [[nodiscard]] bool write_held(std::uint64_t output_max, instant now);

  void begin_interval(const subject_hash&);
  void end_interval() noexcept;
  [[nodiscard]] bool has_interval_for(const subscription&, std::string_view subject) const noexcept;
  [[nodiscard]] std::uint64_t unsent_value_bytes() const noexcept;
  [[nodiscard]] bool has_room_for_value(const interval_entry*, std::string_view subject,
                                        const value_view&) const noexcept;
  [[nodiscard]] bool write_value(interval_entry&, instant now);
  void rest(interval_entry&, instant now) noexcept;
  void on_value_left(interval_entry&, instant now);
  void retire_if_complete(subscription&);
  void write_ready_values(instant now);
  void on_interval(instant now);
  /// returns: the position in the output from which released values are held instead.
  [[nodiscard]] std::uint64_t end_of_release() noexcept;
  void release_value(interval_entry&, std::uint64_t output_end, instant now);
  void release_values(std::uint64_t output_end, instant now);

  subscriber& owner_;
  collaborators with_;
  backlog_pace pace_;
  light_publishers light_;
  stall_meter stall_;
  std::array<waiting_group, backlog_levels + 1> groups_{};  ///< by publisher_ref::level()
  bool is_waited_for_ = false;  ///< the subscriber lags, and its last publisher waits
  bool has_waiters_ = false;
  bool has_paced_link_ = false;
  /// A few are enough: one publisher that continues takes a stopped subscriber to its limit.
  std::array<publisher_address, 8> uninformed_{};
  bool owes_pace_ = false;
  std::uint64_t due_position_ = 0;  ///< the output up to here must be taken by `due_at_`
  instant due_at_{};
  std::unique_ptr<engine_reserve> engine_;
  std::unique_ptr<held_messages> held_;  ///< null: the policy is `disconnect`
  policy_totals totals_;
  burst_watch burst_;
  std::unique_ptr<interval_values> values_;  ///< null: the policy has no interval
  interval_timer interval_timer_{*this};
  held_messages::entry value_entry_;  ///< of the last written value, for its memory
  std::uint64_t values_end_ = 0;      ///< the output position behind that value
  std::uint64_t value_bytes_ = 0;     ///< unsent_value_bytes() when it had been written
};

}  // namespace wirebird::broker
