#pragma once

#include "dataplane/mqtt/vocabulary.hh"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

namespace wirebird::mqtt {

/// Bounds the stored messages that are on their way to the clients of one worker: those that are
/// requested from JetStream, those that are encoded, and those in an output. Together they take
/// half of the worker's memory for output, and an account may hold four times as much of that as
/// is still free. Beyond that, the sessions of an account take turns, in which each gets about the
/// same number of bytes. So a smaller message passes the larger ones that wait.
class delivery_budget {
 public:
  explicit delivery_budget(worker_services&) noexcept;

  /// returns: what a session may hold without a turn. While stalled sessions fill the budget,
  /// this comes from a reserve of half its size.
  [[nodiscard]] std::size_t spare_bytes(const mqtt_store&) const noexcept;
  /// Whether a session can take a message without overtaking one that waits.
  [[nodiscard]] bool is_free(const mqtt_store&) const noexcept;
  /// Calls delivery_share::on_turn() in a later step.
  void wait(mqtt_session&, std::size_t message_bytes);
  /// A session now holds `after` bytes in place of `before`.
  void change(mqtt_store&, std::size_t before, std::size_t after);

 private:
  struct waiting_sessions {
    /// With the sizes of their messages, by the value of `fair_bytes` at which those are due.
    std::multimap<std::uint64_t, std::pair<std::weak_ptr<mqtt_session>, std::size_t>> by_turn;
    std::uint64_t fair_bytes = 0;  ///< what each would have got if all had shared the past turns
  };

  /// returns: the bytes that count against the limit for this account.
  [[nodiscard]] std::size_t load_of(const mqtt_store&) const noexcept;
  [[nodiscard]] bool has_room(const mqtt_store&) const noexcept;
  void serve_soon();

  worker_services& worker_;
  const std::size_t limit_bytes_;
  std::size_t used_bytes_ = 0;
  std::map<accounts::account_id, waiting_sessions> waiting_;
  bool will_serve_ = false;
};

/// The part of the delivery_budget that one session holds. This also keeps the stored messages in
/// the client's output few, so that a backlog never makes the client a slow consumer. All functions
/// but release() require that the session has its client.
class delivery_share : session_part {
 public:
  using session_part::session_part;

  /// Whether the next message may be requested or encoded. If not, send_queued() follows when that
  /// may have changed.
  [[nodiscard]] bool admits(std::size_t bytes);
  /// Whether a later message may be requested. `ahead`: the bytes of the kept messages before it.
  /// `is_due`: the client's window has room for it.
  [[nodiscard]] bool admits_ahead(std::size_t ahead, std::size_t bytes, bool is_due) const;
  [[nodiscard]] bool has_room_in_output() const noexcept { return unsent_bytes_ < window_bytes_; }
  /// Whether a message may be sent again. Repetitions come in bursts.
  [[nodiscard]] bool has_room_for_repetition() const noexcept;
  [[nodiscard]] bool has_output() const noexcept { return output_bytes_ > 0; }

  /// A stored message has been appended to the output. update() has to follow.
  void on_written(std::size_t bytes) noexcept;
  /// Finds out how much the client has taken, and reports the session's bytes to the budget.
  void update();
  void on_turn();
  void release();

  std::size_t requested_bytes = 0;  ///< from the request of a message until it is encoded
  std::size_t encoded_bytes = 0;    ///< of the packets that wait for the ledger or the output

 private:
  /// The transport holds what is in flight, so this only has to last until the next iteration.
  static constexpr std::size_t window_bytes_min = std::size_t{32} * 1024;

  [[nodiscard]] delivery_budget& budget() const noexcept;

  std::size_t output_bytes_ = 0;  ///< at least those of the stored messages in the output
  std::size_t unsent_bytes_ = 0;  ///< the part of them that is not in flight
  std::size_t window_bytes_ = window_bytes_min;
  std::size_t reported_bytes_ = 0;
  std::uint64_t output_end_ = 0;  ///< the position behind the last stored message
  bool has_written_ = false;      ///< since update()
  bool is_waiting_ = false;
  bool has_turn_ = false;
};

}  // namespace wirebird::mqtt
