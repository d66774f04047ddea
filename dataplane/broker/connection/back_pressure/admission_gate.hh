#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/connection/back_pressure/admission_gates.hh"
#include "dataplane/broker/connection/back_pressure/waiting_publishers.hh"
#include "dataplane/stream/scheduler.hh"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::broker {

/// Bounds what the clients of one worker add to the backlog of one laggard beyond its lag mark.
///
/// The *excess* is the size of the messages after which clients had to wait since the laggard last
/// released them. When it reaches the limit, the gate is full, and clients with similar subjects
/// queue up unread. The next release empties the gate, which then resumes one client in each
/// iteration until it is full again. The laggard may be on any worker or server, so the gate knows
/// it only by its requests to wait.
///
/// Such a request expires. A full gate then lets one message pass as a *probe*, which either brings
/// a new request or shows, by bringing none, that no client has to wait any more.
///
/// Invariants, which verify() asserts: the timer is armed, and a queue at a gate that is not closed
/// has a task that resumes it.
class admission_gate final : private timer, private stream::task {
 public:
  enum class result : std::uint8_t {
    pass,
    trial,  ///< it passes, so that the laggard can decide whether it is a heavy publisher
    wait,
  };

  /// What a client has done before its present input.
  struct history {
    /// A wait for a subscriber that has ended.
    struct wait {
      std::uint64_t laggard = 0;
      instant ended_at{};
    };
    std::uint32_t bytes = 0;  ///< of its previous input
    /// The latest waits for two different laggards. A short wait for a link often follows that for
    /// a subscriber behind it, and must not make a heavy publisher a newcomer.
    std::array<wait, 2> waits{};
  };

  admission_gate(admission_gates& home, const gate_key&, instant now);
  ~admission_gate() override = default;

  /// returns: the request for the longest wait, whose release opens the gate.
  [[nodiscard]] const laggard& behind() const noexcept { return behind_; }
  /// Whether the messages in the excess had this account and level, and began like this subject.
  [[nodiscard]] bool concerns(account_id, unsigned level, std::string_view subject) const noexcept;
  [[nodiscard]] const gate_key& key() const noexcept { return key_; }
  [[nodiscard]] bool has_queue() const noexcept {
    return !first_.empty() || !heavy_.empty() || !newcomers_.empty();
  }
  /// The result `wait` has paused the client.
  [[nodiscard]] result decide(publisher&, const next_input&, const history&, instant now);

  void add(std::string_view subject, std::uint32_t bytes, instant now);
  /// So many bytes of the excess have entered their lanes.
  void subtract(std::uint32_t bytes, instant now);
  /// A client waits for the laggard, or no longer than, until `until`.
  void on_wait(std::uint64_t client, const laggard&, instant until, instant now);
  void on_wait_shortened(std::uint64_t client, instant until, instant now);
  /// Forgets the excess.
  void open(instant now);

 private:
  using queue = intrusive_list<subscriber_wait, stopped_tag>;

  [[nodiscard]] bool is_full() const noexcept { return excess_bytes_ >= limit_bytes_; }
  [[nodiscard]] bool is_closed(instant now) const noexcept { return is_full() && now < until_; }
  [[nodiscard]] bool has_waited_lately(const paced_publisher&, const history&,
                                       instant now) const noexcept;
  /// returns: whether the allowance for trials has room for this input, which is then charged.
  [[nodiscard]] bool take_trial(std::uint32_t bytes, instant now) noexcept;
  void enqueue(publisher&, bool is_heavy, instant now);
  /// Moves the two latest newcomers to the front of the queue, and the others to its end.
  void place_newcomers() noexcept;
  /// Follows each change of the state.
  void schedule(instant now);
  void verify(instant now) const;
  void step(instant now) override;
  void on_timer(instant now) override;

  admission_gates& home_;
  gate_key key_;
  laggard behind_{.cause = wait_cause::window};
  std::optional<std::string> prefix_;  ///< of all subjects in the excess
  std::uint64_t limit_bytes_;
  std::uint64_t excess_bytes_ = 0;
  std::uint64_t trial_bytes_ = 0;
  std::uint32_t last_bytes_ = 0;         ///< that were added to the excess
  instant crowd_arrives_until_ = never;  ///< shortly after the gate has first been full
  instant filled_at_{};
  instant used_at_{};
  instant until_{};                   ///< the end of the longest wait, or of the time for a probe
  std::uint64_t witness_ = 0;         ///< the client that has that wait, or has sent the probe
  std::uint64_t probe_position_ = 0;  ///< its publisher::published_bytes() before the probe
  bool is_probing_ = false;
  bool is_crowded_ = false;  ///< it is listed in its home
  bool favours_newcomers_ = false;
  // The three parts of the queue, in the order of their turns.
  queue first_;      ///< mostly clients that were stopped again before the end of their message
  queue heavy_;      ///< oldest first
  queue newcomers_;  ///< latest first
};

}  // namespace wirebird::broker
