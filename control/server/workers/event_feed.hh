#pragma once

#include "control/server/workers/client_event_queue.hh"
#include "control/server/workers/waiting_messages.hh"
#include "dataplane/base/address.hh"
#include "dataplane/base/time.hh"
#include "protocol/plane/messages.hh"

#include <atomic>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird::agent {

/// Queue of events for a wirebird-control that has subscribed to them. Events that the link does
/// not accept wait here, also for a control that has yet to start. A full queue drops and counts
/// all events until it is empty again; one message in their place gives the number. No thread waits
/// for this. Main thread, unless stated otherwise.
class event_feed {
 public:
  /// Control has subscribed to events.
  void watch() noexcept;
  /// Whether any control has ever subscribed. Any thread.
  [[nodiscard]] bool is_watched() const noexcept {
    return is_watched_.load(std::memory_order_relaxed);
  }

  /// Clients of `$G` cause account events only if an operator can log in to read them, so that
  /// servers without accounts pay nothing.
  void show_global_account(bool wanted) noexcept {
    shows_global_.store(wanted, std::memory_order_relaxed);
  }
  /// Any thread.
  [[nodiscard]] bool shows_global_account() const noexcept {
    return shows_global_.load(std::memory_order_relaxed);
  }

  /// Other servers enforce an account's connection limit by its events. So while any account has
  /// such a limit, no account event waits for the main thread's next turn.
  void set_account_limits(bool exist) noexcept { has_account_limits_ = exist; }
  /// Any thread.
  [[nodiscard]] bool has_account_limits() const noexcept { return has_account_limits_; }

  // The events; ignored while no control has subscribed.
  void on_opened(std::uint64_t client, const endpoint& remote, instant now);
  void on_closed(std::uint64_t client, const endpoint& remote, std::string_view why, instant now);
  void on_publishers_stalled(std::uint64_t client, const endpoint& remote, std::string_view name,
                             std::string_view text, duration length, instant now);
  void on_slow_consumer(std::uint64_t client, const endpoint& remote, std::string_view why,
                        instant now);
  void on_configured(std::string_view changes, instant now);
  void on_lame_duck();
  /// Events that a worker's full ring has dropped.
  void on_lost(std::uint64_t events);

  [[nodiscard]] bool has_waiting() const noexcept {
    return begins_anew_ || !waiting_.empty() || lost_ > 0;
  }
  /// Calls `send(packet)` for each waiting packet, oldest first, until it returns false; it must
  /// then have sent no byte of that packet.
  template <std::predicate<std::string_view> Send>
  void flush(Send&& send, instant now) {
    if (begins_anew_ && !send(std::string_view(resync(0, now)))) return;
    begins_anew_ = false;
    if (waiting_.flush(send) && lost_ > 0 && send(std::string_view(resync(lost_, now)))) lost_ = 0;
  }

  [[nodiscard]] std::size_t waiting_bytes() const noexcept { return waiting_.bytes(); }
  static constexpr std::size_t waiting_bytes_max = 1024 * 1024;

  client_event_queue clients;  ///< the events for `$SYS`, which the others cannot displace

 private:
  [[nodiscard]] static std::string resync(std::uint64_t lost, instant now);
  /// `Event`: a plane::client_event.
  template <typename Event>
  void about_client(std::uint64_t client, const endpoint& remote, std::string_view why, instant now,
                    Event = {});
  void push(std::string packet);

  std::atomic<bool> is_watched_{false};
  std::atomic<bool> shows_global_{false};
  std::atomic<bool> has_account_limits_{false};
  bool begins_anew_ = false;  ///< the subscriber is another control than before
  waiting_messages waiting_{waiting_bytes_max};
  std::uint64_t lost_ = 0;  ///< dropped and not reported yet
};

}  // namespace wirebird::agent
