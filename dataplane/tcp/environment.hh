#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/slice_queue.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/stream/scheduler.hh"
#include "dataplane/tcp/congestion/receive_credit.hh"
#include "dataplane/tcp/congestion/window_pacer.hh"
#include "dataplane/tcp/counters.hh"
#include "dataplane/tcp/demux.hh"
#include "dataplane/tcp/emitter.hh"
#include "dataplane/tcp/expected_receivers.hh"
#include "dataplane/tcp/handshake/time_wait.hh"
#include "dataplane/tcp/limits.hh"
#include "dataplane/tcp/options.hh"
#include "dataplane/tcp/sending/path_mtu_cache.hh"

#include <cstddef>
#include <utility>

namespace wirebird::tcp {

class connection;
class stack;
struct all_tag;
struct closed_tag;

/// What the connections of one stack share; it outlives them.
struct environment {
  stack& owner;
  stream::scheduler& tasks;
  const options& settings;
  frame_pool& frames;
  arena& memory;  ///< output, and the text of large segments
  arena& input;   ///< received text that a handler has not read, copied out of its frames
  timer_wheel& wheel;
  counters& counts;
  emitter& out;
  demux& flows;
  time_wait_table& time_waits;
  std::size_t window_growth_left;  ///< bytes that grown receive windows may still pin
  std::size_t frames_low;  ///< with fewer frames left, unread input is copied out of its frames

  stream::task_list owing{};    ///< senders with little output, for the next stack::flush()
  stream::task_list blocked{};  ///< other senders, which wait for room in the port
  intrusive_list<connection, closed_tag> closed{};  ///< after close(), the oldest first
  std::uint16_t background_port = 0;                ///< see stack::serve_in_background()
  slice_queue offered{};  ///< the part of a backlog that its handler is reading
  duration uncharged{};   ///< of this iteration's sends; a lone message must not read the clock
  expected_receivers receivers{};
  receive_credit credit{settings};
  window_pacer pacer{counts.segments_in};
  path_mtu_cache path_mtus{};

  /// Wakes the first sender that waits for room. Its step wakes the next one.
  void wake_blocked() noexcept {
    if (!blocked.empty() && out.room() > 0)
      tasks.wake(blocked.pop_front(), stream::work_class::send);
  }
  void charge_send() noexcept {
    uncharged += settings.send_cost;
    if (uncharged >= stream::policy::short_slice / 8) tasks.charge(std::exchange(uncharged, {}));
  }
  [[nodiscard]] bool frames_are_low() const noexcept { return frames.available() < frames_low; }
  /// Input cannot wait for its turn, because further segments would soon be dropped.
  [[nodiscard]] bool input_is_crowded() const noexcept {
    return has_much_input() || frames_are_low();
  }
  [[nodiscard]] bool has_much_input() const noexcept {
    return input.used_bytes() > input.limit_bytes() / 4;
  }
  [[nodiscard]] bool memory_is_low() const noexcept {
    return memory.used_bytes() > memory.limit_bytes() / limits::large_text_fraction;
  }
};

}  // namespace wirebird::tcp
