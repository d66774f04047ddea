#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/stream/filter_stage.hh"
#include "tests/sim/work_clock.hh"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

/// What lies below and above a filter under test.
namespace wirebird::sim {

/// A transport's connection whose peer is the test.
class lower_end final : public stream::connection {
 public:
  explicit lower_end(arena& memory) : connection(memory), memory_(memory) {}

  /// The peer sends; poll() offers it.
  void receive(std::string_view text) {
    for (std::size_t at = 0; at < text.size(); at += arena::block_bytes_max) {
      const byte_view piece = as_bytes(text.substr(at, arena::block_bytes_max));
      const auto size = static_cast<std::uint32_t>(piece.size());
      buffer* const block = memory_.take(size);
      std::ranges::copy(piece, block->bytes);
      unread.push_back(slice(*block, block->bytes, size));
    }
    is_fresh_ = true;
  }
  /// Runs iterations until nothing is due.
  void poll(timer_wheel& timers, scheduler& tasks, instant now) {
    const auto reads = [this] { return !is_paused_ && !is_closed && !is_aborted; };
    do {
      if (reads() && std::exchange(is_fresh_, false) && !unread.empty())
        user().on_bytes(unread, now);
      if (reads() && std::exchange(has_fin, false)) user().on_end_of_stream(now);
      timers.advance(now);
      tasks.iterate(now);
    } while (tasks.has_work() || timers.next_deadline() <= now || (reads() && is_fresh_));
  }
  /// The peer acknowledges flushed output. returns: that output.
  std::string take(std::size_t most = SIZE_MAX) {
    const std::uint64_t from = output().begin_position();
    std::string text(std::min<std::size_t>(most, flushed_to_ - from), '\0');
    output().read(from, {reinterpret_cast<std::uint8_t*>(text.data()), text.size()});
    output().acknowledge(from + text.size());
    if (!text.empty()) user().on_progress({});
    return text;
  }
  void end() { user().on_ended(stream::end_reason::closed_by_us, {}); }

  [[nodiscard]] std::size_t buffer_allowance() const noexcept override { return allowance; }
  void flush(instant) override { flushed_to_ = output().end_position(); }
  void pause_reading() noexcept override { is_paused_ = true; }
  void resume_reading() noexcept override {
    is_paused_ = false;
    is_fresh_ = true;
  }
  void close(instant now) override {
    flush(now);
    is_closed = true;
  }
  void abort(instant now) override {
    output().clear();
    flush(now);
    is_aborted = true;
  }
  [[nodiscard]] endpoint remote() const noexcept override { return {}; }
  [[nodiscard]] endpoint local() const noexcept override { return {}; }
  [[nodiscard]] std::size_t sent_bytes() const noexcept override { return in_flight; }

  slice_queue unread;
  std::size_t in_flight = 0;
  std::size_t allowance = 0;
  bool has_fin = false;  ///< the peer sends no more
  bool is_closed = false;
  bool is_aborted = false;

 private:
  arena& memory_;
  std::uint64_t flushed_to_ = 0;
  bool is_paused_ = false;
  bool is_fresh_ = false;
};

/// A session that writes down what it hears, and its acceptor.
struct upper_end final : stream::handler, stream::acceptor, stream::refusal_sink {
  handler* on_accepted(stream::connection& accepted, instant) override {
    link = &accepted;
    return this;
  }
  void on_refused(const endpoint&, std::string_view why) noexcept override { refusal = why; }
  void on_bytes(slice_queue& unread, instant) override {
    check(appetite > 0 && !has_end_of_stream && !ended, "bytes in a pause or behind the end");
    while (!unread.empty() && appetite > 0) {
      const std::string_view piece = as_text(unread.front().bytes()).substr(0, appetite);
      received += piece;
      appetite -= piece.size();
      unread.consume(piece.size());
    }
    if (appetite == 0) link->pause_reading();
  }
  void on_end_of_stream(instant) override { has_end_of_stream = true; }
  void on_progress(instant) override {}
  void on_ended(stream::end_reason reason, instant) override {
    check(!ended, "a second end");
    ended = reason;
  }
  void resume(std::size_t bytes) {
    appetite = bytes;
    link->resume_reading();
  }
  void send(std::string_view text) {
    check(link->output().append_copy(as_bytes(text)));
    link->flush({});
  }

  stream::connection* link = nullptr;
  std::size_t appetite = SIZE_MAX;  ///< bytes until it pauses
  std::string received;
  std::string refusal;
  bool has_end_of_stream = false;
  std::optional<stream::end_reason> ended;
};

/// Opens a WebSocket connection with compression.
inline constexpr std::string_view upgrade_request =
    "GET / HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
    "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n"
    "Sec-WebSocket-Extensions: permessage-deflate\r\n\r\n";

/// returns: every free block of the arena, which is dry while they are kept.
[[nodiscard]] inline slice_queue take_all(arena& memory) {
  slice_queue all;
  for (std::uint32_t size = arena::block_bytes_max; size >= arena::block_bytes_min; size /= 2)
    while (buffer* const block = memory.take(size)) all.push_back(slice(*block, block->bytes, 1));
  return all;
}

}  // namespace wirebird::sim
