#pragma once

#include "dataplane/broker/connection/back_pressure/backlog_pace.hh"
#include "dataplane/broker/connection/back_pressure/light_publishers.hh"
#include "dataplane/broker/connection/back_pressure/wait_rule.hh"
#include "dataplane/broker/connection/output/publisher_ref.hh"
#include "dataplane/broker/link_pacing/send_window.hh"
#include "dataplane/crossing/recent_requests.hh"
#include "protocol/route/flow.hh"

#include <cstdint>
#include <map>
#include <vector>

namespace wirebird::broker {

class leaf_mask;
class subscriber;

/// Paces this server's publishers on one connection to a peer. It names each publisher in front of
/// its messages, and makes it wait for the window and for the subscribers that the peer reports.
/// A leaf connection is not trusted: it gets no more consideration than a client.
class outbound_pacing {
 public:
  /// `peer` is the same for all connections to one server; see wait_ids.hh. `requests` is null for
  /// a leaf connection, whose buffer has no limit of its own.
  outbound_pacing(subscriber& link, unsigned worker, unsigned peer,
                  const crossing::recent_requests* requests, leaf_mask* mask = nullptr) noexcept
      : link_(link), worker_(worker), peer_(peer), requests_(requests), mask_(mask) {}

  /// The peer of a leaf connection or gateway takes so many bytes after it has asked for a wait.
  void set_allowance(std::uint64_t bytes) noexcept;
  /// The same for the peer of a route, whose window still follows the path.
  void set_route_allowance(std::uint64_t bytes);
  void before_messages(const publisher_ref&);
  void after_messages(const publisher_ref&, instant now);
  void send_sync(instant now);

  /// returns: false if the ACK does not answer the oldest SYNC.
  [[nodiscard]] bool on_ack(std::uint64_t position, instant now);
  void on_peer_sync(std::uint64_t position, instant now);
  void on_wait(const protocol::flow_op&, instant now);
  void on_go(std::uint64_t subscriber_at_peer);
  void on_pace(const protocol::flow_op&, instant now);
  /// Ends the waits for the window. Publishers decide again with their next messages.
  void release_window();
  /// Ends the waits for all subscribers of the peer.
  void release_subscribers();

  [[nodiscard]] const send_window& window() const noexcept { return window_; }
  [[nodiscard]] std::uint64_t waits_received() const noexcept { return waits_received_; }
  [[nodiscard]] std::uint64_t window_waits() const noexcept { return window_waits_; }

 private:
  /// A publisher that has used the connection. The peer can make only these publishers wait.
  struct sender {
    std::uint64_t name = 0;
    publisher_address address;
    instant sent_at{};
    std::uint64_t bytes = 0;  ///< a leaky bucket, which was last drained at `drained_at`
    instant drained_at{};
    bool is_watched = false;
  };

  /// returns: 0 for a publisher that never waits.
  [[nodiscard]] std::uint64_t name_of(const publisher_ref&) const noexcept;
  [[nodiscard]] bool has_source(std::uint64_t name) const noexcept;
  [[nodiscard]] sender& slot_of(std::uint64_t name);
  /// returns: how much longer a peer may make the publisher wait without a further message.
  [[nodiscard]] duration wait_allowed(std::uint64_t name, instant now);
  [[nodiscard]] duration stopped_after() const noexcept;
  [[nodiscard]] bool is_leaf() const noexcept;
  /// Whether the link is a leaf connection or a gateway.
  [[nodiscard]] bool is_edge() const noexcept;
  /// Whether a full window counts as a lagging subscriber from the start, and has no buffer.
  [[nodiscard]] bool has_plain_window() const noexcept;
  /// Whether the next messages are worth the line that names their publisher.
  [[nodiscard]] bool affords_name(const publisher_ref&) const noexcept;
  [[nodiscard]] std::uint64_t under_way() const noexcept;
  /// returns: the bytes that may be under way for the sake of other subscribers.
  [[nodiscard]] std::uint64_t buffer_bytes(instant now) const noexcept;
  [[nodiscard]] bool is_congested(instant now) const noexcept;
  /// Whether the window is full only because the ACKs wait behind the peer's own messages.
  [[nodiscard]] bool has_delayed_acks(instant now) const noexcept;
  void on_full_window(const publisher_ref&, std::uint64_t bytes, instant now);
  /// Limits the request of a leaf node by own measurements. returns: false to ignore it.
  [[nodiscard]] bool check_leaf_wait(sender&, laggard&, instant now);
  /// returns: the bit of the publisher's worker.
  [[nodiscard]] std::uint64_t stop(std::uint64_t name, const laggard&, instant now);
  void release(std::uint64_t id, std::uint64_t workers);

  subscriber& link_;
  unsigned worker_;
  unsigned peer_;
  const crossing::recent_requests* requests_;
  leaf_mask* mask_;  ///< null unless the link is a leaf connection
  send_window window_;
  std::uint64_t allowance_ = 0;  ///< of the peer; 0 if it has named none
  std::vector<sender> senders_;  ///< by a hash of the name; a collision only delays a wait
  /// The same for relayed and masked names, with separate slots for each source.
  std::map<std::uint64_t, sender> senders_by_source_;
  std::map<std::uint64_t, std::uint64_t> waiting_workers_;  ///< a bit each, by subscriber
  std::uint64_t window_workers_ = 0;                        ///< the same for the window
  std::uint64_t named_ = 0;                                 ///< in the last FROM, like the flags
  std::uint64_t flags_ = 0;
  std::uint64_t counted_to_ = 0;  ///< the output up to this position is attributed to senders
  /// In bytes of output, of which a FROM line costs names_fraction times its size.
  std::int64_t names_credit_ = 0;
  instant names_all_until_{};       ///< the peer has lately had a reason to make publishers wait
  std::uint64_t spared_bytes_ = 0;  ///< of light senders since then
  light_publishers light_;
  instant congested_since_{};
  instant full_at_{};
  bool is_buffer_full_ = false;
  std::uint64_t peer_position_ = 0;  ///< of the peer's last SYNC
  instant peer_busy_at_{};
  backlog_pace leaf_pace_;  ///< what a leaf node takes while it asks publishers to wait
  std::uint64_t waits_received_ = 0;
  std::uint64_t window_waits_ = 0;
};

}  // namespace wirebird::broker
