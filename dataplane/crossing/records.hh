#pragma once

#include "dataplane/base/bytes.hh"
#include "dataplane/crossing/interest_table.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

/// What workers tell each other, as it stands in a lane. Views of what was read point into the
/// record.
namespace wirebird::crossing {

enum class record_kind : std::uint8_t {
  interest,       ///< the sender's clients want, or no longer want, a subject
  message,        ///< a batch of messages, in a format that the broker defines
  no_responders,  ///< a request found no responder at one of its targets
  backpressure,   ///< a subscriber lags: one of its publishers is to wait
  resume,         ///< it lags no more: its publishers read again
  pace,           ///< how a subscriber keeps up with a publisher
  link_interest,  ///< a leaf node or gateway of the sender wants, or no longer wants, a subject
  leaf_joined,    ///< a leaf node has logged in at the sender
  route_state,    ///< a route of the sender has been registered, or has closed
  route_signal,   ///< from one connection of a route to another
  detached,       ///< the address of a record of another kind
  mirrored,       ///< a change of shared interest, for a worker that keeps a copy
  fence,          ///< has no effect besides its acknowledgement
};

struct fence {};

struct mirrored_interest {
  interest_holder holder;
  std::uint64_t epoch = 0;  ///< of the mirror set, read after the change
  bool is_wanted = false;
  std::string_view subject;
};

/// A record in the sender's memory, which stays unchanged until this one is acknowledged.
struct detached {
  byte_view record;
};

/// Interest in one subject, plainly or in one queue group, of all clients of one worker or of the
/// peer of one of its routes.
struct interest {
  std::string_view subject;
  std::string_view queue;     ///< empty: plain subscriptions
  std::uint32_t members = 0;  ///< subscriptions it stands for now; 0: none any more
  bool filtered = false;      ///< all of the plain ones, or any of a group, may refuse a message
  std::optional<std::uint16_t> route{};  ///< its number; nothing for clients
  bool replaces_denied = false;
  std::string_view denied{};  ///< see broker::interest_change; less than 64 KiB
};

/// Interest of one holder on a link of the sender. Without a subject, it only describes the holder.
struct link_interest {
  std::uint64_t peer = 0;  ///< number of the holder
  std::uint64_t link = 0;  ///< connection id
  std::uint8_t of = 0;     ///< its class: opaque here
  bool is_import = false;
  std::uint32_t rank = 0;
  std::uint32_t members = 0;
  std::string_view origin;
  std::string_view subject;
  std::string_view queue;
  std::uint16_t route = 0;      ///< number of the route, if the holder is behind one
  bool takes_text = false;      ///< other workers may write its messages in their final form
  bool is_shared = false;       ///< the holder may appear in the interest directory
  bool is_wirebird = false;     ///< see protocol/route/wirebird_peer.hh
  bool knows_topology = false;  ///< likewise
  std::uint32_t region = 0;     ///< opaque here
};

struct leaf_joined {
  std::uint64_t link = 0;  ///< connection id
  std::string_view identity;
};

struct route_state {
  std::uint64_t peer = 0;       ///< number of its holder of interest; 0: the route has closed
  std::uint16_t route = 0;      ///< its number
  bool is_forgotten = false;    ///< all of its interest was withdrawn before this record
  bool has_flow = false;        ///< the peer speaks FLOW, so the route may have data connections
  bool is_silent = false;       ///< queue groups avoid the peer
  bool is_data_silent = false;  ///< the same because of a data connection
  bool is_leaving = false;      ///< one of the two servers shuts down
  bool is_rejected = false;     ///< closed for a cause, so its data connections discard their input
  bool is_lame_duck = false;    ///< the peer is in lame duck mode
  std::uint32_t server = 0;     ///< the same number for the peer on all servers
  std::uint64_t link = 0;       ///< connection id
  std::uint64_t identity = 0;   ///< a longer hash of the peer's id, the same on all servers
  bool knows_topology = false;  ///< see protocol/route/wirebird_peer.hh
};

enum class route_event : std::uint8_t {
  // To a route.
  mark_wanted,   ///< a data connection has written a fence
  data_changed,  ///< a data connection has another state
  data_lost,     ///< a data connection has ended, so its route has to close
  switched,      ///< answers switch_wanted, behind the worker's earlier records for the route
  // To a data connection.
  mark_reached,  ///< all workers have applied the input in front of the peer's mark
  route_closed,  ///< the receiver has to free `ending_slot`
  // To a worker.
  switch_wanted,  ///< its messages take the data connection `peer` from now on, unless that is 0
  fence_wanted,   ///< the sender's next messages need a fence on the receiver's data connections
};

enum class data_state : std::uint8_t { opening, ready, silent, closed };

struct route_signal {
  route_event event{};
  data_state state{};
  std::uint8_t reason = 0;        ///< of data_lost: opaque here
  std::uint16_t ending_slot = 0;  ///< see ending_links
  std::uint64_t to = 0;           ///< connection id at the receiver
  std::uint64_t from = 0;         ///< id of a data connection
  std::uint64_t route = 0;        ///< connection id
  std::uint64_t peer = 0;         ///< number of a data connection's holder
  std::uint64_t fence = 0;
  /// The workers whose interest may still wait for room on the lane to the route, a bit each.
  std::uint64_t late_workers = 0;
  std::uint64_t peer_connection = 0;  ///< of data_changed: the other end of the data connection
  unsigned peer_worker = 0;
};

struct no_responders {
  std::uint64_t origin = 0;    ///< client id at the receiver
  std::uint64_t question = 0;  ///< of the message
  std::string_view reply;      ///< of the message
  std::string_view subject;    ///< of the message
};

/// A subscriber at the sender lags behind what this publisher sends. Rates in bytes a second.
struct backpressure {
  std::uint64_t publisher = 0;  ///< client id at the receiver
  std::uint64_t subscriber = 0;
  std::uint64_t rate = 0;         ///< what it takes; 0: too early to say
  std::uint64_t offered = 0;      ///< what publishers sent before any of them waited
  std::uint64_t nanoseconds = 0;  ///< the longest wait
  std::uint64_t at_peer = 0;      ///< if `publisher` is a route: the publisher behind it
  std::uint8_t cause = 0;         ///< opaque here
};

struct resume {
  std::uint64_t subscriber = 0;
};

/// A subscriber at the sender has got a message of this publisher.
struct pace {
  std::uint64_t publisher = 0;  ///< client id at the receiver
  std::uint64_t subscriber = 0;
  std::uint64_t rate = 0;     ///< what it can take, as it keeps up; 0: it does not
  std::uint64_t at_peer = 0;  ///< as in backpressure
};

[[nodiscard]] std::size_t size_of(const interest&) noexcept;
[[nodiscard]] std::size_t size_of(const link_interest&) noexcept;
[[nodiscard]] std::size_t size_of(const leaf_joined&) noexcept;
[[nodiscard]] std::size_t size_of(const route_state&) noexcept;
[[nodiscard]] std::size_t size_of(const route_signal&) noexcept;
[[nodiscard]] std::size_t size_of(const no_responders&) noexcept;
[[nodiscard]] std::size_t size_of(const backpressure&) noexcept;
[[nodiscard]] std::size_t size_of(const resume&) noexcept;
[[nodiscard]] std::size_t size_of(const pace&) noexcept;
[[nodiscard]] std::size_t size_of(const detached&) noexcept;
[[nodiscard]] std::size_t size_of(const mirrored_interest&) noexcept;
[[nodiscard]] std::size_t size_of(const fence&) noexcept;
/// requires: into.size() is size_of().
void write(mutable_bytes into, const interest&) noexcept;
void write(mutable_bytes into, const link_interest&) noexcept;
void write(mutable_bytes into, const leaf_joined&) noexcept;
void write(mutable_bytes into, const route_state&) noexcept;
void write(mutable_bytes into, const route_signal&) noexcept;
void write(mutable_bytes into, const no_responders&) noexcept;
void write(mutable_bytes into, const backpressure&) noexcept;
void write(mutable_bytes into, const resume&) noexcept;
void write(mutable_bytes into, const pace&) noexcept;
void write(mutable_bytes into, const detached&) noexcept;
void write(mutable_bytes into, const mirrored_interest&) noexcept;
void write(mutable_bytes into, const fence&) noexcept;

/// requires: a record that write() made; for the others below, of this kind.
[[nodiscard]] inline record_kind kind_of(byte_view record) noexcept {
  return record_kind{record.front()};
}
[[nodiscard]] interest read_interest(byte_view record) noexcept;
[[nodiscard]] link_interest read_link_interest(byte_view record) noexcept;
[[nodiscard]] leaf_joined read_leaf_joined(byte_view record) noexcept;
[[nodiscard]] route_state read_route_state(byte_view record) noexcept;
[[nodiscard]] route_signal read_route_signal(byte_view record) noexcept;
[[nodiscard]] no_responders read_no_responders(byte_view record) noexcept;
[[nodiscard]] backpressure read_backpressure(byte_view record) noexcept;
[[nodiscard]] resume read_resume(byte_view record) noexcept;
[[nodiscard]] pace read_pace(byte_view record) noexcept;
[[nodiscard]] detached read_detached(byte_view record) noexcept;
[[nodiscard]] mirrored_interest read_mirrored(byte_view record) noexcept;

}  // namespace wirebird::crossing
