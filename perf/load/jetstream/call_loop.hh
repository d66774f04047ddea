// Keeps the calls of one thread's clients under way, and matches the responses to them. It serves
// the measured load, and also the filling and the reading back of a stream.
#pragma once

#include "perf/load/jetstream/client_connection.hh"
#include "perf/load/jetstream/message_ledger.hh"
#include "perf/load/run/tally.hh"

#include <atomic>
#include <cstdint>
#include <deque>
#include <limits>
#include <optional>
#include <string_view>
#include <vector>

namespace wirebird::load {

/// A number of messages that threads share out.
class message_quota {
 public:
  static constexpr std::uint64_t unlimited = std::numeric_limits<std::uint64_t>::max();

  explicit message_quota(std::uint64_t count) : left_(count) {}

  /// returns: at most `wanted`, and 0 if nothing is left.
  [[nodiscard]] std::uint32_t take(std::uint32_t wanted);
  void add(std::uint64_t count) { left_ += count; }
  [[nodiscard]] std::uint64_t left() const { return left_; }

 private:
  std::atomic<std::uint64_t> left_;
};

enum class call_kind : std::uint8_t { publish, get, fetch };

struct open_call {
  call_kind kind = call_kind::publish;
  std::uint64_t id = 0;       ///< of the message or of the key
  std::uint32_t missing = 1;  ///< how many messages have yet to answer it
  nanoseconds due_at = 0;
};

/// Invariants: `calls` has consecutive numbers that end before `next_number`, and its first call
/// still misses a message.
struct caller {
  caller(connection_poller& poller, const options& settings, const server_address& server,
         std::uint32_t client_number)
      : link(poller, settings, server), number(client_number) {}

  client_connection link;
  std::uint32_t number;  ///< among all clients of the run
  std::deque<open_call> calls{};
  std::uint64_t next_number = 0;
  std::uint64_t last_delivered = 0;  ///< the sequence number of the last message from a consumer
  bool is_queued = false;            ///< it waits for its turn to start a call
};

/// Decides which calls a loop makes, and checks the responses. It belongs to one thread.
class call_source {
 public:
  virtual ~call_source() = default;

  /// The most messages that one call stands for.
  [[nodiscard]] virtual std::uint32_t batch() const { return 1; }
  /// Queues a request for at most `messages`. returns: nothing if the client has no more to do.
  [[nodiscard]] virtual std::optional<open_call> start(caller&, std::string_view token,
                                                       std::uint32_t messages) = 0;
  /// Counts a wrong message, or throws if the run cannot go on.
  virtual void check(caller&, const open_call&, const received_message&) = 0;
  /// Whether check() has gone on with the client's call in a further request, so that the message
  /// does not count yet.
  [[nodiscard]] virtual bool goes_on(const caller&) const { return false; }
  /// Gets the time from a measured call to each message that answers it.
  virtual void on_measured(call_kind, nanoseconds) {}
};

struct call_limits {
  message_quota& quota;
  std::uint32_t pending = 1;  ///< calls of each client
  /// No call starts after this time, except for the first ones of a closed loop.
  nanoseconds end = std::numeric_limits<nanoseconds>::max();
  /// Between this thread's messages at a fixed rate; 0: closed loop.
  double interval_ns = 0;
  /// From the start to the first call. It is negative if calls are overdue.
  nanoseconds first_due_in = 0;
  /// Gets the latencies and the delays; null: the calls are not measured.
  tally* measured = nullptr;
};

class call_loop {
 public:
  /// `is_stopped`: whether another thread has failed. requires: the clients share a poller, and
  /// outlive the loop.
  call_loop(const options&, std::vector<caller*> clients, fault_counts&,
            std::function<bool()> is_stopped = {});
  call_loop(const call_loop&) = delete;
  call_loop& operator=(const call_loop&) = delete;
  ~call_loop();

  struct result {
    std::uint64_t messages = 0;
    nanoseconds next_due_in = 0;  ///< call_limits::first_due_in for a continuation
  };
  /// Returns when no further call may start and all have their responses. After an exception, the
  /// clients must not be polled again. throws: silent_stream if
  /// no response has come for --drain, wrong_messages, and what the source and the poller throw.
  result run(call_source&, const call_limits&);

 private:
  [[nodiscard]] bool is_paced() const { return limits_->interval_ns > 0; }
  [[nodiscard]] nanoseconds next_due_at() const;
  void start_calls();
  /// `is_held_back`: a call is due, and every client has as many under way as it may.
  void note_back_pressure(nanoseconds now, bool is_held_back);
  /// Starts some calls and writes them. This and the next return whether the client may go on.
  [[nodiscard]] bool take_turn(caller&, nanoseconds now);
  [[nodiscard]] bool start_call(caller&, nanoseconds due_at);
  void enqueue(caller&);
  void on_message(caller&, const received_message&);
  [[nodiscard]] open_call* call_for(caller&, const received_message&) const;
  [[nodiscard]] nanoseconds poll_timeout() const;
  [[noreturn]] void fail_for_silence() const;

  const options& settings_;
  std::vector<caller*> clients_;
  fault_counts& faults_;
  std::function<bool()> is_stopped_;

  // Of the current run().
  call_source* source_ = nullptr;
  const call_limits* limits_ = nullptr;
  std::deque<caller*> ready_;     ///< these may start a call
  std::vector<caller*> blocked_;  ///< these too, once the server has read their output
  std::uint64_t started_ = 0;     ///< the messages of all calls so far
  std::uint64_t open_ = 0;
  std::uint64_t messages_ = 0;
  nanoseconds first_due_at_ = 0;
  nanoseconds progress_at_ = 0;      ///< of the last response, or of the first call after a pause
  nanoseconds held_back_since_ = 0;  ///< 0: no due call waits for a client
  std::optional<nanoseconds> ended_at_;  ///< when the last call was started or refused
};

}  // namespace wirebird::load
