// What benchmarks of the broker run it in: clients in memory, a clock that steps, no transport.
#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/random.hh"
#include "dataplane/base/slice_queue.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/broker.hh"
#include "dataplane/stream/scheduler.hh"
#include "perf/counts/bench_support.hh"
#include "perf/counts/stepping_clock.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::broker {

class silent final : public event_sink, public id_source {
 public:
  explicit silent(unsigned worker_number = 0) : last_(std::uint64_t{worker_number} << 20U) {}

  void on_client_created(const client_identity&) noexcept override {}
  void on_client_closed(const client_identity&, close_reason) noexcept override {}
  void on_client_error(const client_identity&, std::string_view) noexcept override {}
  void on_refusal(const client_identity&, std::string_view) noexcept override {}
  void on_slow_consumer(const client_identity&, const slow_consumer&) noexcept override {}
  std::uint64_t next_client_id() noexcept override { return ++last_; }

 private:
  std::uint64_t last_;
};

// A connection whose peer takes everything at once.
class wire final : public stream::connection {
 public:
  wire(arena& memory, stream::scheduler& tasks, bool records = false)
      : connection(memory), tasks_(tasks), records_(records) {}

  void flush(instant) override {
    taken_ += output().size();
    if (records_) record();
    output().acknowledge(output().end_position());
  }
  void pause_reading() noexcept override { paused_ = true; }
  void resume_reading() noexcept override {
    paused_ = false;
    is_resumed_ = true;
  }
  void close(instant) override { is_closing_ = true; }
  void abort(instant) override {
    output().clear();
    is_closing_ = true;
  }
  [[nodiscard]] endpoint remote() const noexcept override {
    return {ip_address::from_v4(0x0a000002), 4711};
  }
  [[nodiscard]] endpoint local() const noexcept override {
    return {ip_address::from_v4(0x0a000001), 4222};
  }

  void receive(slice piece, instant now) {
    unread_.push_back(std::move(piece));
    offer(now);
  }
  void offer(instant now) {
    if (!paused_ && !unread_.empty()) measured_input(now);
  }
  void offer_if_resumed(instant now) {
    if (std::exchange(is_resumed_, false)) offer(now);
  }
  void move_output_to(std::string& text) {
    for (const slice& piece : recorded_)
      text.append(reinterpret_cast<const char*>(piece.data()), piece.size());
    recorded_.clear();
  }
  void end(instant now) {
    recorded_.clear();
    unread_.clear();
    output().clear();
    user().on_ended(stream::end_reason::closed_by_us, now);
  }
  [[nodiscard]] bool is_idle() const { return unread_.empty() && !paused_; }
  [[nodiscard]] bool is_closing() const { return is_closing_; }
  [[nodiscard]] std::uint64_t taken() const { return taken_; }

 private:
  // Callgrind counts the functions whose names begin with `measured`. They must not call each
  // other.
  [[gnu::noinline]] void measured_input(instant now) {
    meter_.measure(tasks_, unread_.size(), [&] {
      user().on_bytes(unread_, now);
      return !paused_;
    });
  }
  // Keeps references, because a copy would count as work of the broker.
  [[gnu::noinline]] void record() {
    for (auto at = output().begin_position(); at < output().end_position();)
      at += recorded_.emplace_back(output().share(at, arena::block_bytes_max)).size();
  }

  stream::scheduler& tasks_;
  stream::input_meter meter_;
  slice_queue unread_;
  std::vector<slice> recorded_;
  bool records_;
  bool is_resumed_ = false;
  std::uint64_t taken_ = 0;
  bool paused_ = false;
  bool is_closing_ = false;
};

class worker {
 public:
  explicit worker(std::size_t clients, const crossing::peer_workers& place = {}, options rules = {})
      : rules_(std::move(rules)),
        silent_(place.self),
        broker_(rules_, identity_, memory_, timers_, tasks_, dice_, siphash_key{1, 2}, silent_,
                silent_, place) {
    identity_.server_id = identity_.server_name = "BENCH";
    timers_.advance(now_);
    tasks_.begin(now_);
    for (std::size_t i = 0; i < clients; ++i) {
      wires_.push_back(std::make_unique<wire>(memory_, tasks_));
      wires_.back()->set_handler(*broker_.on_accepted(*wires_.back(), now_));
      say(i, "CONNECT {\"verbose\":false,\"pedantic\":false}\r\nPING\r\n");
    }
  }
  ~worker() {
    broker_.shutdown(now_);
    iterate();
    for (const auto& each : wires_) {
      bench::require(each->is_closing(), "a client outlived the broker");
      each->end(now_);
    }
    while (broker_.sessions() > 0 || broker_.has_work()) iterate();
  }
  worker(const worker&) = delete;
  worker& operator=(const worker&) = delete;

  void say(std::size_t client, std::string_view text) {
    hear(client, text);
    iterate();
  }
  // Bytes arrive in blocks of the worker's arena that the slices keep, as kernel sockets deliver
  // them.
  void hear(std::size_t client, std::string_view text) {
    while (!text.empty()) {
      const auto size = static_cast<std::uint32_t>(std::min(text.size(), piece_bytes));
      buffer* const block = memory_.take(size);
      std::memcpy(block->bytes, text.data(), size);
      wires_[client]->receive(slice(*block, block->bytes, size), now_);
      text.remove_prefix(size);
    }
  }
  void iterate() {
    timers_.advance(now_);
    measured_iteration();
  }
  // Until a paused publisher has been read to its end.
  void settle(std::size_t client) {
    iterate();
    while (is_busy_ || !wires_[client]->is_idle()) {
      wires_[client]->offer(now_);
      iterate();
    }
  }
  [[nodiscard]] std::uint64_t taken(std::size_t client) const { return wires_[client]->taken(); }

  // returns: the number of a new connection, which has no handler yet.
  [[nodiscard]] std::size_t add_recording_wire() {
    wires_.push_back(std::make_unique<wire>(memory_, tasks_, true));
    return wires_.size() - 1;
  }
  void offer_resumed() {
    for (const auto& each : wires_) each->offer_if_resumed(now_);
  }
  [[nodiscard]] wire& wire_of(std::size_t number) { return *wires_[number]; }
  [[nodiscard]] broker& core() { return broker_; }
  [[nodiscard]] instant now() const { return now_; }

 private:
  static constexpr std::size_t piece_bytes = arena::block_bytes_max;

  // Ends the iteration in which hear() has offered input, and begins the next one.
  [[gnu::noinline]] void measured_iteration() {
    broker_.receive(now_);
    broker_.poll(now_);
    tasks_.run([this] { broker_.commit(); });
    broker_.commit();
    is_busy_ = broker_.has_work();
    now_ += std::chrono::microseconds(10);
    tasks_.begin(now_);
  }

  const options rules_;
  protocol::server_info identity_;
  arena memory_{1024 * 1024 * 1024};
  instant now_ = instant{} + std::chrono::hours(1);
  timer_wheel timers_{instant{}};
  bench::stepping_clock clock_;
  stream::scheduler tasks_{clock_};
  bool is_busy_ = false;
  random dice_{1};
  silent silent_;
  broker broker_;
  std::vector<std::unique_ptr<wire>> wires_;
};

}  // namespace wirebird::broker
