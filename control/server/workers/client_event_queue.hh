#pragma once

#include "protocol/plane/memory_layout.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace wirebird::agent {

/// Keeps the events about logins and their ends until wirebird-control has published them, so they
/// outlast a control that is slow or gets killed. No thread waits for another. An account may hold
/// as much of the budget as is free; further events are dropped and counted. Main thread, unless
/// stated otherwise.
class client_event_queue {
 public:
  client_event_queue() = default;
  ~client_event_queue() { collect(); }
  client_event_queue(const client_event_queue&) = delete;
  client_event_queue& operator=(const client_event_queue&) = delete;

  /// Before the workers run.
  void set_budget(std::size_t bytes) noexcept { budget_bytes_ = bytes; }

  // Any thread. Both return whether the main thread has to be woken.
  /// The arguments are those of plane::account_client.
  [[nodiscard]] bool push(const protocol::plane::connection_row&, std::string_view details,
                          bool was_announced);
  [[nodiscard]] bool confirm(std::uint64_t number) noexcept;

  /// Frees the confirmed events, and queues those that workers have pushed.
  void collect();
  /// Sends from the first unconfirmed event on. `epoch`: of plane::follow_clients; 0 for a control
  /// that confirms nothing.
  void resume(std::uint64_t epoch);
  void pause() noexcept { is_paused_ = true; }
  /// Calls `send(packet)` until the window is full. returns: false if `send` has returned false.
  bool flush(const std::function<bool(std::string_view)>& send);

  [[nodiscard]] std::size_t size() const noexcept { return events_.size(); }
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }
  [[nodiscard]] std::uint64_t dropped() const noexcept { return dropped_; }

 private:
  struct event {
    event* next = nullptr;      ///< in the stack of pushed events
    std::string text;           ///< the packed row, and then the details
    std::uint32_t account = 0;  ///< as in the row, so failed logins have 0
    bool was_announced = false;
    bool is_end = false;

    [[nodiscard]] std::size_t bytes() const noexcept;
  };

  void admit(std::unique_ptr<event>);
  void free_confirmed();

  std::size_t budget_bytes_ = 0;
  std::atomic<event*> pushed_{nullptr};  ///< owned, the newest first
  std::atomic<std::size_t> bytes_{0};    ///< of pushed and queued events
  std::atomic<std::uint64_t> dropped_{0};
  std::atomic<std::uint64_t> confirmed_{0};
  std::atomic<std::uint64_t> last_sent_{0};
  std::deque<std::unique_ptr<event>> events_;
  std::map<std::uint32_t, std::size_t> bytes_by_account_;
  std::size_t queued_bytes_ = 0;
  std::uint64_t freed_ = 0;        ///< the number of the event before the first in `events_`
  std::size_t window_events_ = 0;  ///< sent and not freed
  std::size_t window_bytes_ = 0;
  std::size_t sent_detail_bytes_ = 0;  ///< of an event that needs several packets
  std::uint64_t epoch_ = 0;
  bool is_paused_ = true;
};

}  // namespace wirebird::agent
