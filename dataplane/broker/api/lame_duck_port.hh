#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/api/message_taps.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

/// All that the module `lame_duck` sees of the broker. The broker can put queue members on standby,
/// show requests and close connections, and the module decides when. All calls are on the worker's
/// thread, and outside any fan-out unless they are marked otherwise.
namespace wirebird::broker {

/// An open client or leaf connection.
struct connection_state {
  bool is_mqtt = false;
  /// An MQTT client has got a request, or has published. Its answers may have any topic.
  bool may_answer = false;
  bool has_interest = false;  ///< always set for a leaf node
  bool is_peer_gone = false;  ///< its output is dropped
  bool waits_for_subscriber = false;
  std::size_t output_bytes = 0;
  instant last_delivery{};
  instant last_activity{};  ///< a message in either direction
  instant waits_since{};    ///< the peer has acknowledged no output since then
};

/// The best active member that a queue group has outside this server, ordered by what it allows.
/// Behind a leaf node of this server, a successor replaces only clients. Only the peer of a route
/// says whether it is in lame duck mode itself.
enum class successor : std::uint8_t { none, own_leaf, other_cluster, cluster };

/// Decides which queue members are on standby, where they get only what no other member can take.
class group_reviewer {
 public:
  struct group {
    std::uint64_t hash = 0;  ///< the same on all workers, and different on other servers
    successor best = successor::none;
    std::uint32_t members = 0;  ///< the active ones anywhere, and all of this worker
    std::size_t entries = 0;    ///< in the subject table
  };
  /// A subscription of a client, or all members behind a leaf node, on this worker.
  struct member {
    std::uint64_t connection = 0;
    bool is_leaf_node = false;
    std::uint32_t weight = 1;
    bool is_standby = false;
    bool has_active_neighbour = false;  ///< another client of this server
  };

  /// Precedes the calls for the members of this group.
  virtual void on_group(const group&, instant now) = 0;
  [[nodiscard]] virtual bool belongs_on_standby(const member&, instant now) = 0;

 protected:
  ~group_reviewer() = default;
};

class lame_duck_listener {
 public:
  /// A client that was asked to leave has subscribed on another server.
  virtual void on_client_moving(std::uint64_t client, instant now) = 0;
  /// Precedes broker::shutdown().
  virtual void on_shutdown() = 0;

 protected:
  ~lame_duck_listener() = default;
};

/// The broker of one worker.
class lame_duck_port {
 public:
  /// Null ends the calls, here and in the next function.
  virtual void listen(lame_duck_listener*) noexcept = 0;
  virtual void observe_requests(request_observer*) noexcept = 0;
  /// The observer may call these two. Peers cannot predict the hash.
  [[nodiscard]] virtual std::uint64_t hash(std::string_view) const noexcept = 0;
  [[nodiscard]] virtual bool is_heap_full() const noexcept = 0;

  // Connections.
  [[nodiscard]] virtual std::size_t open_clients() const noexcept = 0;
  /// As broker::places().
  [[nodiscard]] virtual std::size_t places() const noexcept = 0;
  /// returns: the id of the client, which may be closed. requires: place < places().
  [[nodiscard]] virtual std::uint64_t client_at(std::size_t place) const noexcept = 0;
  /// returns: nothing unless the connection is open on this worker.
  [[nodiscard]] virtual std::optional<connection_state> state_of(std::uint64_t id) const = 0;
  /// These two may cost a system call. They return false for a connection that is not open.
  [[nodiscard]] virtual bool has_peer_ended(std::uint64_t id) const noexcept = 0;
  [[nodiscard]] virtual bool has_unprocessed_input(std::uint64_t id) const noexcept = 0;
  /// Processes the input that has arrived, for `limit` at most, and then closes the connection.
  virtual void close_after_input(std::uint64_t id, duration limit, instant now) = 0;
  /// Whether any connection processes its last input.
  [[nodiscard]] virtual bool is_finishing_input() const noexcept = 0;
  /// Adds to counters::lame_duck_timeouts.
  virtual void count_timeouts(std::size_t connections) noexcept = 0;

  /// Continues a walk over the queue groups by a short step. Groups without a client of this worker
  /// need `includes_all`. returns: whether the walk is at its end; the next call begins another.
  [[nodiscard]] virtual bool review_groups(group_reviewer&, bool includes_all, instant now) = 0;

  // The last messages.
  /// Whether the other workers have taken what was published up to the first call after a reset of
  /// `mark` to 0. With messages between links, the lanes may never be empty.
  [[nodiscard]] virtual bool is_passed_on(std::uint64_t& mark) noexcept = 0;
  /// Asks the other servers that have got messages to confirm them.
  virtual void request_receipts(instant now) = 0;
  /// returns: the links that lack their receipt and have made progress since that time.
  [[nodiscard]] virtual std::size_t missing_receipts(instant progress_since) = 0;
  /// Asks one NATS client or leaf node to confirm that it has read its messages. An MQTT client
  /// gets no more stored jobs, and its acknowledgements are the receipt.
  virtual void request_receipt(std::uint64_t id, instant now) = 0;
  [[nodiscard]] virtual bool awaits_receipt(std::uint64_t id) const noexcept = 0;

 protected:
  ~lame_duck_port() = default;
};

}  // namespace wirebird::broker
