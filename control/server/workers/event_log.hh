#pragma once

#include "control/server/log/line_limit.hh"
#include "control/server/log/log.hh"
#include "control/server/workers/event_feed.hh"
#include "dataplane/base/bytes.hh"
#include "dataplane/base/counter.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/broker/types/events.hh"
#include "dataplane/crossing/byte_ring.hh"
#include "dataplane/worker/limits.hh"

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::agent {

/// Queue of one worker's events for the log and for wirebird-control. The worker copies the facts
/// of an event into a ring and never waits; the main thread formats them. A full ring drops events
/// and counts them. While is_polled(), a new or closed connection and a login need not wake the
/// main thread.
class event_log final : public broker::event_sink {
 public:
  /// All arguments outlive this object. `limit`: the limit of client errors, shared by all workers.
  event_log(log& sink, line_limit& limit, event_feed& feed);
  event_log(const event_log&) = delete;
  event_log& operator=(const event_log&) = delete;

  // The worker's side.
  void on_client_created(const broker::client_identity&) noexcept override;
  void on_client_closed(const broker::client_identity&, broker::close_reason) noexcept override;
  void on_client_error(const broker::client_identity&, std::string_view text) noexcept override;
  void on_link_news(const broker::client_identity&, std::string_view text) noexcept override;
  void on_refusal(const broker::client_identity&, std::string_view text) noexcept override;
  void on_publishers_stalled(const broker::client_identity&,
                             const broker::publisher_stall&) noexcept override;
  void on_slow_consumer(const broker::client_identity&,
                        const broker::slow_consumer&) noexcept override;

  void on_account_client(const broker::session_summary&, const broker::close_reason* why,
                         instant now) noexcept override;
  void on_client_events_published(std::uint64_t number) noexcept override;
  void on_notice(std::string_view text) noexcept override;
  void on_trace(const broker::client_identity&, std::string_view text) noexcept override;

  // The main thread's side.
  /// Readable when events wait.
  [[nodiscard]] int descriptor() const noexcept { return bell_.get(); }
  /// Writes the events that had arrived when the call began. `now`: their time, as far as is known.
  void write_all(instant now);
  /// Whether write_all() is due again within `poll_interval`, because the last call found events.
  [[nodiscard]] bool is_polled() const noexcept { return is_polled_.load() != 0; }
  static constexpr duration poll_interval = std::chrono::milliseconds(20);
  /// Whether to pass on events that only the debug log shows.
  void show_debug(bool wanted) noexcept { debug_.store(wanted, std::memory_order_relaxed); }

 private:
  enum class kind : std::uint8_t {
    created,
    closed,
    error,
    refusal,
    slow_consumer,
    publishers_stalled,
    notice,
    link_news,
    trace
  };

  /// Fixed part of a record; name, lang, version and text follow.
  struct head {
    std::uint64_t client = 0;
    broker::slow_consumer slow{};
    broker::publisher_stall stall{};
    endpoint remote{};
    std::optional<ip_address> forwarded_for{};
    kind what{};
    broker::close_reason reason{};
    broker::link_class link = broker::link_class::none;
    bool is_websocket = false;
    bool is_mqtt = false;
    std::uint8_t name_bytes = 0;
    std::uint8_t lang_bytes = 0;
    std::uint8_t version_bytes = 0;
    std::uint32_t text_bytes = 0;
  };

  void push(head, const broker::client_identity&, std::string_view text = {}) noexcept;
  [[nodiscard]] bool may_wait(kind) noexcept;
  [[nodiscard]] bool will_be_polled() noexcept;
  void wake_main_thread() noexcept;
  void write(byte_view record, instant now);
  /// Whether the log or control shows each connection.
  [[nodiscard]] bool tells_clients() const noexcept {
    return debug_.load(std::memory_order_relaxed) || feed_.is_watched();
  }

  log& log_;
  line_limit& limit_;
  event_feed& feed_;
  std::atomic<bool> debug_;  // so that an event without a reader costs one comparison
  crossing::byte_ring events_;
  counter dropped_;
  std::uint64_t dropped_told_ = 0;
  std::atomic<bool> has_rung_{false};  ///< since the main thread last read the bell
  std::atomic<unsigned> is_polled_{0};
  unsigned routine_events_ = 0;  ///< the worker's count of new and closed connections
  owned_descriptor bell_;
};

}  // namespace wirebird::agent
