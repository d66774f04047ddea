#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/types/client_roster.hh"
#include "dataplane/broker/types/close_reason.hh"
#include "dataplane/broker/types/leaf_login_times.hh"
#include "dataplane/broker/types/link_class.hh"
#include "dataplane/broker/types/subscription_totals.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace wirebird::broker {

/// Numbers the connections of all workers, and counts the clients that are open. Called on any
/// worker's thread, so an implementation is an atomic counter. Ids are never reused.
class id_source {
 public:
  [[nodiscard]] virtual std::uint64_t next_client_id() noexcept = 0;

  /// One more client is open. returns: the number of open clients before, of all workers.
  std::size_t on_opened() noexcept { return open_.fetch_add(1, std::memory_order_relaxed); }
  /// A client is closed. requires: on_opened() was called for it.
  void on_closed() noexcept { open_.fetch_sub(1, std::memory_order_relaxed); }
  /// Takes one client off the number if that is above `limit`. returns: whether it did; then the
  /// caller closes one client, without on_closed(). When several workers ask at the same time, they
  /// close exactly the surplus together.
  bool close_one_above(std::size_t limit) noexcept {
    std::size_t open = open_.load(std::memory_order_relaxed);
    while (open > limit)
      if (open_.compare_exchange_weak(open, open - 1, std::memory_order_relaxed)) return true;
    return false;
  }
  /// Open clients of all workers.
  [[nodiscard]] std::size_t open() const noexcept { return open_.load(std::memory_order_relaxed); }
  /// The lowest `max_payload` of the hubs that any worker has dialled.
  [[nodiscard]] std::int64_t hub_max_payload() const noexcept { return hub_max_payload_; }
  void note_hub_max_payload(std::int64_t bytes) noexcept {
    for (std::int64_t known = hub_max_payload_; bytes > 0 && bytes < known;)
      if (hub_max_payload_.compare_exchange_weak(known, bytes)) return;
  }
  [[nodiscard]] client_roster& roster() noexcept { return roster_; }
  [[nodiscard]] leaf_login_times& leaf_logins() noexcept { return leaf_logins_; }
  [[nodiscard]] subscription_totals& subscribed() noexcept { return subscribed_; }

 protected:
  ~id_source() = default;

 private:
  std::atomic<std::size_t> open_{0};
  std::atomic<std::int64_t> hub_max_payload_{INT64_MAX};
  client_roster roster_;
  leaf_login_times leaf_logins_;
  subscription_totals subscribed_;
};

/// A client or link as the log names it. Views are good during the call only.
struct client_identity {
  std::uint64_t id = 0;
  endpoint remote;
  std::string_view name;     ///< what CONNECT said; empty before
  std::string_view lang;     ///< likewise
  std::string_view version;  ///< likewise
  link_class link = link_class::none;
  bool is_websocket = false;
  const ip_address* forwarded_for = nullptr;  ///< X-Forwarded-For of a WebSocket client
  bool is_mqtt = false;                       ///< `name` is its client ID
};

/// Why a client was too slow: which limit, and what waited for it. If neither limit is set, the
/// server was short of memory.
struct slow_consumer {
  std::uint64_t limit_bytes = 0;         ///< max_pending
  duration deadline = duration::zero();  ///< of writing
  std::size_t chunks = 0;                ///< pieces of memory that the bytes lay in
  std::size_t bytes = 0;                 ///< that waited
};

/// Publishers have waited for one subscriber for a long time.
struct publisher_stall {
  duration length{};
  bool is_at_limit = false;  ///< they stop waiting because of `max_publisher_wait`
};

struct session_summary;

/// Gets the events that the log shows; none of them comes with every message. Called on the
/// worker's thread, must not wait; a full queue drops the event and counts it.
class event_sink {
 public:
  virtual void on_client_created(const client_identity&) noexcept = 0;
  /// Once per client that was created, when its end is decided; last bytes may still be leaving.
  virtual void on_client_closed(const client_identity&, close_reason) noexcept = 0;
  /// The client broke the protocol or reported an error, and its connection closes. `text`: the
  /// error as the client gets it, as it reported it, or as only the log shows it.
  virtual void on_client_error(const client_identity&, std::string_view text) noexcept = 0;
  /// An operation was refused with -ERR `text` and the connection stays open.
  virtual void on_refusal(const client_identity&, std::string_view text) noexcept = 0;
  /// The client is closed as a slow consumer.
  virtual void on_slow_consumer(const client_identity&, const slow_consumer&) noexcept = 0;
  /// Repeated while the stall lasts.
  virtual void on_publishers_stalled(const client_identity&, const publisher_stall&) noexcept {}
  /// A client has logged in, or is closed for the reason `why` after its login or because that
  /// failed.
  virtual void on_account_client(const session_summary&, const close_reason* /*why*/,
                                 instant /*now*/) noexcept {}
  /// wirebird-control has published those events up to this number (plane::follow_clients).
  virtual void on_client_events_published(std::uint64_t /*number*/) noexcept {}
  /// A link that no wirebird-control manages has come or gone.
  virtual void on_link_news(const client_identity&, std::string_view /*text*/) noexcept {}
  /// Something that an operator should know and that concerns no single client.
  virtual void on_notice(std::string_view) noexcept {}
  /// While options say trace: one operation of the client or for it, as the log shows it.
  virtual void on_trace(const client_identity&, std::string_view) noexcept {}

 protected:
  ~event_sink() = default;
};

}  // namespace wirebird::broker
