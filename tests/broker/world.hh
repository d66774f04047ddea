#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/random.hh"
#include "dataplane/base/slice_queue.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/broker.hh"
#include "dataplane/broker/types/auth_client.hh"
#include "dataplane/stream/filter.hh"
#include "tests/sim/work_clock.hh"
#include "tests/support/no_responders.hh"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::broker {

using namespace std::chrono_literals;

/// What a client gets for a request to `service` with reply `inbox` that reaches no subscriber.
inline const std::string no_responders = support::no_responders_for("service", "inbox 9");
/// What a client gets whose login is refused.
inline constexpr std::string_view violation = "-ERR 'Authorization Violation'\r\n";

/// A transport's connection in memory. The test feeds in the client's bytes and collects what the
/// broker flushes. A stalled client acknowledges nothing.
class wire final : public stream::connection {
 public:
  wire(arena& output_memory, arena& input_memory)
      : connection(output_memory), input_(input_memory) {}

  void flush(instant) override {
    ++flushes;
    if (!stalled) drain();
    if (on_flush) on_flush();
  }
  [[nodiscard]] char* direct_room(std::size_t size) noexcept override;
  void send_direct(std::size_t size) noexcept override;
  void pause_reading() noexcept override { paused = true; }
  void set_user_timeout(std::chrono::seconds longest) noexcept override { user_timeout = longest; }
  [[nodiscard]] std::size_t buffer_allowance() const noexcept override { return allowance; }
  void resume_reading() noexcept override {
    paused = false;
    offer_due_ = true;
  }
  void close(instant now) override {
    if (ended || aborted) return;
    flush(now);
    closing = true;
    if (on_close) on_close();
  }
  void abort(instant) override {
    output().clear();
    aborted = true;
    if (on_close) on_close();
  }
  [[nodiscard]] endpoint remote() const noexcept override {
    return {ip_address::from_v4(0x0a000002), 4711};
  }
  [[nodiscard]] endpoint local() const noexcept override {
    return {ip_address::from_v4(0x0a000001), 4222};
  }

  /// The client sends this, in pieces of `piece_bytes`.
  void send(std::string_view text, std::size_t piece_bytes = arena::block_bytes_max);
  /// The same for text that already lies in received memory.
  void send(slice piece) {
    unread_.push_back(std::move(piece));
    arrived_ = true;
  }
  /// As send(), but the worker has already checked its lanes for this input, so it does not see the
  /// records that have arrived since begin_step(). requires: a session without a filter.
  void send_admitted(std::string_view text);
  void send_end() { end_due_ = true; }
  void reset() { reset_due_ = true; }
  /// Calls the handler for received bytes, as a transport does when it polls.
  void poll(instant now);
  /// Whether poll() has something to do.
  [[nodiscard]] bool is_due() const {
    if (ended) return false;
    if (progress_due_) return true;
    if (paused) return closing || aborted || reset_due_ || (end_due_ && tells_end_early);
    return closing || aborted || reset_due_ || end_due_ ||
           (!unread_.empty() && (arrived_ || offer_due_));
  }
  /// The client reads all flushed bytes.
  void drain() { read(output().size()); }
  /// The client reads so many flushed bytes.
  void read(std::size_t count);
  [[nodiscard]] bool is_open() const { return !closing && !aborted && !ended; }
  [[nodiscard]] std::size_t unread_bytes() const { return unread_.size(); }

  stream::input_meter meter;
  std::string received;
  std::size_t flushes = 0;
  bool stalled = false;
  // The short paths, which the world chooses by its seed.
  const stream::scheduler* lone_input_by = nullptr;  ///< null: it offers no lone input
  std::size_t ring_bytes = 0;                        ///< the most that direct_room() gives
  std::size_t lone_inputs = 0;                       ///< that the handler has taken
  std::size_t direct_sends = 0;
  /// The handler hears of the end of the stream also while it pauses or has left bytes unread.
  bool tells_end_early = false;
  std::chrono::seconds user_timeout{};  ///< as the broker has set it
  std::size_t allowance = 0;            ///< not 0 for a transport that is like our TCP stack
  bool paused = false;
  bool closing = false;
  bool aborted = false;
  bool ended = false;
  std::function<void()> on_close;  ///< called when the broker closes the connection
  std::function<void()> on_flush;  ///< called after each flush

 private:
  [[nodiscard]] bool offer_lone(instant now);

  arena& input_;
  slice_queue unread_;
  std::vector<char> room_;
  bool arrived_ = false;
  bool offer_due_ = false;
  bool end_due_ = false;
  bool reset_due_ = false;
  bool progress_due_ = false;
};

/// Records the events that the log would show.
class recorded_events final : public event_sink {
 public:
  void on_client_created(const client_identity& client) noexcept override {
    lines.push_back("created " + std::to_string(client.id));
  }
  void on_client_closed(const client_identity& client, close_reason why) noexcept override {
    lines.push_back("closed " + std::to_string(client.id) + " " + std::string(to_string(why)));
    last_reason = to_string(why);
  }
  void on_client_error(const client_identity& client, std::string_view text) noexcept override {
    lines.push_back("error " + std::to_string(client.id) + " " + std::string(text));
  }
  void on_refusal(const client_identity& client, std::string_view text) noexcept override {
    lines.push_back("refusal " + std::to_string(client.id) + " " + std::string(text));
  }
  void on_slow_consumer(const client_identity& client, const slow_consumer& why) noexcept override {
    lines.push_back("slow " + std::to_string(client.id) + " " + std::to_string(why.limit_bytes));
    last_slow = why;
  }
  std::vector<std::string> lines;
  std::string last_reason;
  slow_consumer last_slow;
};

class counted_ids final : public id_source {
 public:
  std::uint64_t next_client_id() noexcept override { return next_++; }

 private:
  std::uint64_t next_ = 4;
};

/// The client's end of a conversation with the broker.
class client {
 public:
  client(class world& around, wire& on) : around_(around), wire_(on) {}

  /// Sends text, then runs the broker until it is idle.
  void send(std::string_view text);
  /// The bytes received since the last call, without the INFO that follows the first PONG.
  [[nodiscard]] std::string take();
  /// Sends text and takes the answer.
  [[nodiscard]] std::string ask(std::string_view text) {
    send(text);
    return take();
  }
  [[nodiscard]] wire& on_wire() { return wire_; }
  [[nodiscard]] bool is_open() const { return wire_.is_open(); }

 private:
  world& around_;
  wire& wire_;
};

inline constexpr duration overdue = 1ms;

struct world_options {
  options rules;
  std::size_t arena_bytes = 64 * 1024 * 1024;
  std::uint64_t seed = 1;
  std::size_t piece_bytes = arena::block_bytes_max;  ///< how the client's text is cut into pieces
  bool filtered = false;                             ///< puts a null filter on every connection
  bool one_arena = false;  ///< received bytes lie in the broker's arena, as with kernel sockets
  crossing::peer_workers place{};  ///< lanes to other worlds; empty: a single worker
  id_source* ids = nullptr;        ///< shared with other worlds; null: its own
  duration clock_step = 25ns;      ///< for each reading; with `overdue`, every deadline has passed
  auth_client* auth = nullptr;     ///< checks logins
};

/// A worker without a transport: a broker, clients in memory, virtual time. The destructor checks
/// that all memory and timers are free.
class world {
 public:
  explicit world(const world_options& = {});
  ~world();

  /// Connects a client; it has not read INFO yet.
  client connect();
  /// Connects a client with these fields in CONNECT; it has read everything so far.
  client connect(std::string_view connect_json);
  /// The same with the fields of `quiet_json`.
  client connect_quiet();
  /// One iteration of a worker.
  void step();
  /// The first half of an iteration, which reads the lanes. Other workers may run before the second
  /// one.
  void begin_step();
  /// The second half: everything else.
  void end_step();
  /// Runs iterations until nothing changes at this time.
  void settle();
  void advance(duration);
  [[nodiscard]] const counters& counts() const { return broker_->counts(); }

  world_options options_;
  recorded_events events;
  arena memory;
  arena input_memory{256 * 1024 * 1024};
  timer_wheel timers;
  sim::scheduler tasks{options_.clock_step};
  random choices;
  protocol::server_info identity;
  instant now;

 private:
  counted_ids own_ids_;

 public:
  std::unique_ptr<broker> broker_;
  std::vector<std::unique_ptr<wire>> wires;

 private:
  std::vector<std::unique_ptr<stream::filter>> filters_;
};

/// The CONNECT of most client libraries.
inline constexpr std::string_view quiet_json =
    R"({"verbose":false,"pedantic":false,"headers":true,"no_responders":true,"protocol":1})";

}  // namespace wirebird::broker
