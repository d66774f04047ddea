#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/subjects/account.hh"

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

namespace wirebird::broker {

class admission_gate;
class match_result;
class publisher;
class subscriptions;
struct laggard;
struct output_context;

/// The input that a client is about to publish: one message, or the whole messages of one read.
struct next_input {
  std::string_view subject;  ///< of the first message; empty if it is unknown
  std::uint32_t bytes = 0;
  bool is_complete = false;           ///< no further input is needed to publish it
  subscriptions* interest = nullptr;  ///< null if the subject does not show the receivers
};

/// What the publishers behind one gate have in common.
struct gate_key {
  std::uint64_t laggard = 0;  ///< see wait_ids.hh; without a level, and 0 for full lanes
  account_id account = accounts::global_id;
  unsigned level = 0;  ///< of the publishers; 0 stands for all levels

  [[nodiscard]] std::strong_ordering operator<=>(const gate_key&) const = default;
};

/// The admission gates of one worker. A publisher learns that it must wait only after its message
/// has been queued, so N publishers would add N messages to a backlog. A gate adds up those
/// messages, and then stops further publishers before their messages are read (admission_gate.hh).
///
/// A worker has gates only while publishers wait, and otherwise its input costs one comparison. A
/// request to wait may come from afar and names no message, so this class notes the last input of
/// each client while it has a gate. The note outlives the client, which may have gone by then.
class admission_gates {
 public:
  explicit admission_gates(output_context&) noexcept;
  ~admission_gates();

  /// Whether clients have to call admits().
  [[nodiscard]] bool is_active() const noexcept { return !gates_.empty(); }
  /// returns: false if the client has been paused until its turn. requires: is_active().
  [[nodiscard]] bool admits(publisher&, const next_input&, instant now);

  /// A client has been asked to wait after its last message, and does so until `until`.
  void on_wait(std::uint64_t client, const laggard&, instant until, instant now);
  /// The client has refused that wait, or ends it sooner, for the sake of other subscribers.
  void on_wait_shortened(std::uint64_t client, const laggard&, instant until, instant now);
  /// The publishers that wait under this id have been released.
  void on_caught_up(std::uint64_t id);

  /// A client's message waits for room in a lane. returns: whether on_sent() has to follow.
  [[nodiscard]] bool on_stored(account_id, std::string_view subject, std::uint32_t bytes);
  void on_sent(account_id, std::uint32_t bytes);

  /// returns: the bytes after which a gate of this worker closes.
  [[nodiscard]] std::uint64_t limit_bytes() const noexcept;
  /// requires: all clients are closed.
  void stop() noexcept;

 private:
  friend class admission_gate;
  struct note;

  /// returns: null if the worker has too many gates, or has stopped.
  [[nodiscard]] admission_gate* find_or_add(const gate_key&, instant now);
  void remove(gate_key);
  /// returns: null if the note has been overwritten, or was never taken.
  [[nodiscard]] const note* note_of(std::uint64_t client) const noexcept;
  void take_note(const publisher&, const next_input&);
  /// Whether all the receivers that a message may get in place of this gate's laggard lag too.
  [[nodiscard]] bool leads_to(const admission_gate&, const match_result&,
                              std::string_view subject) const;

  output_context& flow_;
  std::map<gate_key, std::unique_ptr<admission_gate>> gates_;
  std::vector<admission_gate*> crowded_;  ///< the gates that are full or have a queue
  std::vector<note> notes_;               ///< by a hash of the client's id
  bool is_stopped_ = false;
};

}  // namespace wirebird::broker
