#pragma once

#include "protocol/plane/route_flow_record.hh"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <type_traits>

/// The memory that wirebird writes and wirebird-control reads: version 1.
///
///     memory_header | section_entry x sections | sections, each `count` records `stride` apart
///
/// A reader finds everything through the table of sections and never through the size of a struct
/// of its own: a record that is longer than it knows has a tail that it does not read, one that is
/// shorter lacks fields, which are then zero. New sections and new fields at the end of a record
/// keep the version. All integers in the machine's order: both processes run on one machine.
/// Each section names its one writer. No thread ever waits.
namespace wirebird::protocol::plane {

inline constexpr std::uint64_t memory_magic = 0x316e'6c70'6472'6277;  // "wbrdpln1"
inline constexpr std::uint32_t memory_version = 1;

struct memory_header {
  std::uint64_t magic;  ///< written last: until then the rest is not ready
  std::uint32_t version;
  std::uint32_t header_bytes;  ///< of this struct: the table of sections follows it
  std::uint32_t sections;
  std::uint32_t section_entry_bytes;
  std::uint64_t total_bytes;
};
static_assert(sizeof(memory_header) == 32);

enum class section_id : std::uint32_t {
  settings = 1,       ///< one text_record, JSON; the agent writes
  counter_names = 2,  ///< one text_record, `room.name` per line; the agent writes, once
  workers = 3,        ///< worker_record per worker, which writes it
  counters = 4,       ///< per worker one array of 64-bit numbers in the order of counter_names
  connections = 5,    ///< row per connection, an equal share for each worker, which writes it
  closed = 6,         ///< ring of rows per worker, an equal share for each, which writes it
  // 7 and 25 are reserved.
  latency = 8,        ///< per worker one array of counts, as histogram.hh says: messages
  loop_time = 9,      ///< the same: iterations that found something to do
  listing_time = 10,  ///< the same: steps of bringing this memory up to date, one per iteration
  routes = 11,        ///< row per route, an equal share for each worker, which writes it
  nic = 12,           ///< one text_record, as nic_metrics.hh says; the agent writes
  /// One text_record, a line of JSON for each account id in turn; the agent writes. Keys: `name`,
  /// `is_removed`, `max_connections`, `max_leafnodes`, and `mappings`, `exports` and `imports` as
  /// /accountz has them. For an account from a token, `has_token` and `name_tag` replace those
  /// three, and account_details has them.
  account_directory = 13,
  /// account_row per account in use, an equal share for each worker, which writes it.
  accounts = 14,
  /// One text_record, a line of JSON for each account from a token that a refresh has named; the
  /// agent writes. It has the keys of account_directory, and those of /accountz about the token.
  account_details = 15,
  // As user_tokens.hh says: records of each worker, which writes them.
  open_tokens = 16,
  closed_tokens = 17,
  // As traffic_layout.hh says: an equal share for each worker, which writes it.
  subjects = 20,
  busy_clients = 21,
  history = 22,
  // As connections and open_tokens, for the lookups of the last refresh with any.
  found_connections = 24,
  found_tokens = 26,
  // As network_layout.hh says: an equal share for each worker, which writes it.
  lossy_clients = 27,
  devices = 28,
  gateways = 29,
  network_entries = 30,
  responses = 31,    ///< as response_layout.hh says
  list_pieces = 32,  ///< one record per worker, as subscription_list.hh says
};

struct section_entry {
  std::uint32_t id;
  std::uint32_t reserved;
  std::uint64_t offset;  ///< from the start of the memory, a multiple of 64
  std::uint64_t stride;  ///< a multiple of 8
  std::uint64_t count;
};
static_assert(sizeof(section_entry) == 32);

/// Words of this record are stored and loaded one by one.
struct worker_record {
  std::uint64_t heartbeat_ns;     ///< the monotonic clock; a running worker is at most 0.2 s behind
  std::uint64_t refresh_done;     ///< the last refresh that it has finished
  std::uint64_t connection_rows;  ///< rows that are valid since then
  std::uint64_t rows_missing;     ///< connections for which there was no row
  std::uint64_t closed_total;     ///< rows ever written to its ring of closed connections
  std::uint64_t subscriptions;    ///< in its table, as of the last refresh
  std::array<std::uint64_t, 3> retired_list;  ///< unused; it keeps the offsets of later fields
  std::uint64_t clients_plus_one;   ///< connected, as of the last refresh; 0: connection_rows tells
  std::uint64_t busy_ns;            ///< spent in iterations with work, as of the heartbeat
  std::uint64_t busy_loops;         ///< those iterations
  std::uint64_t loop_ns_max;        ///< the longest of them
  std::uint64_t arena_used;         ///< bytes of send queues, payloads and half-received messages
  std::uint64_t arena_limit;        ///< bytes
  std::uint64_t frames_free;        ///< of the worker's queue of a port
  std::uint64_t facts_refresh;      ///< the refresh that what rows say of paths is of
  std::uint64_t listing_ns;         ///< spent on bringing this memory up to date
  std::uint64_t listing_ns_max;     ///< the longest step of that
  std::uint64_t cache_results;      ///< in its match cache, as of the last refresh that asked
  std::uint64_t cache_fan_out;      ///< of all of them: clients, queue groups and other workers
  std::uint64_t cache_fan_out_max;  ///< of one of them
  std::uint64_t route_rows;         ///< rows of routes that are valid since the last refresh
  std::uint64_t retired;            ///< unused; it keeps the offsets of the later fields
  std::uint64_t account_rows;       ///< rows of accounts, as of the last refresh that asked
  std::uint64_t leaf_nodes;         ///< leaf connections, as of the last refresh
  std::uint64_t leaf_subscriptions;   ///< of their peers
  std::uint64_t page_faults;          ///< of its thread, as of the last refresh
  std::uint64_t preemptions;          ///< involuntary context switches, likewise
  std::uint64_t receive_ring_frames;  ///< the recent peak, as of the heartbeat
  std::uint64_t send_ring_bytes;      ///< likewise
  std::uint64_t recent_ring_drops;    ///< of the whole NIC, at the worker of its first queue
  std::uint64_t lookup_done;          ///< the refresh that the sections `found_*` are of
  std::uint64_t found_rows;
  std::uint64_t retired_found_list;     ///< unused
  std::uint64_t tokens_missing;         ///< lines that did not fit into open_tokens
  std::uint64_t client_events_dropped;  ///< of all workers, in the first record; the agent writes
  std::uint64_t refusing_routes;  ///< open ones that have refused interest, as of the last refresh
  std::uint64_t refusing_gateways;      ///< likewise
  std::uint64_t refusing_leaves;        ///< likewise
  std::uint64_t refusing_engine_links;  ///< likewise
  std::uint64_t response_rows;          ///< rows of the section `responses` that were ever written
  std::uint64_t rows_omitted;           ///< clients without a row because of `wanted_first_rows`
};

/// The clients on the first page of `/connz`, unless a request asks for more.
inline constexpr std::size_t first_rows = 1024;

/// Text of bounded length inside a row: what is longer is cut.
template <std::size_t Capacity>
struct row_text {
  static_assert(Capacity < 256);
  std::uint8_t size;
  std::array<char, Capacity> characters;

  void assign(std::string_view text) noexcept {
    size = static_cast<std::uint8_t>(text.copy(characters.data(), Capacity));
  }
  [[nodiscard]] bool is_full() const noexcept { return size >= Capacity; }
  /// Never beyond the record, whatever the row contains.
  [[nodiscard]] std::string_view view() const noexcept {
    return {characters.data(), size < Capacity ? size : Capacity};
  }
};

/// What the transport knows of the path to a client; zeros where it does not. Times in ns.
struct path_record {
  std::uint64_t round_trip_ns;  ///< smoothed
  std::uint64_t variation_ns;
  std::uint64_t timeout_ns;
  std::uint64_t congestion_window;  ///< bytes, as the next two
  std::uint64_t peer_window;
  std::uint64_t in_flight;
  std::uint64_t retransmitted;  ///< segments
  std::uint64_t segment_bytes;
  std::uint64_t threshold;  ///< of slow start, bytes; 0: no loss has set one
  std::uint64_t false_alarms;
  std::uint64_t reordered;
  std::uint64_t window_closed_ns;
};

/// The TLS of a client; zeros without.
struct tls_record {
  row_text<3> version;
  row_text<49> suite;
  std::uint8_t came_first;       ///< 1: the handshake came before INFO
  std::uint8_t has_certificate;  ///< 1: the rest describes the client's own certificate
  row_text<135> subject;
  std::array<std::uint8_t, 32> key_digest;  ///< SHA-256 of its SubjectPublicKeyInfo
  std::array<std::uint8_t, 32> digest;      ///< SHA-256 of all of it
};

/// The rate limit and the slow-consumer policy of a client; zeros without.
struct flow_record {
  std::uint64_t msgs_per_sec;
  std::uint64_t bytes_per_sec;
  std::uint64_t throttled_ns;
  std::uint64_t dropped_msgs;
  std::uint64_t dropped_bytes;
  std::uint32_t is_throttled;  ///< 0 or 1
  std::uint32_t policy;        ///< a slow_consumer_policy
};

/// A client of the Unix socket; zeros for others.
struct process_record {
  std::uint32_t pid;
  std::uint16_t is_local;  ///< 0 or 1, like the next
  std::uint16_t uses_shared_memory;
};

/// What this server is on a leaf connection.
enum class leaf_role : std::uint8_t { none, hub, spoke };

/// The `name` of an MQTT client is its client ID.
enum class client_protocol : std::uint8_t { nats, websocket, mqtt };

/// One client or leaf connection. Times are nanoseconds of the monotonic clock, 0: never.
struct connection_row {
  std::uint64_t cid;
  std::int64_t start_ns;
  std::int64_t last_activity_ns;
  std::int64_t stop_ns;
  std::int64_t rtt_ns;  ///< 0: not measured
  std::uint64_t pending_bytes;
  std::uint64_t in_msgs;  ///< received from the client
  std::uint64_t out_msgs;
  std::uint64_t in_bytes;  ///< headers and payload
  std::uint64_t out_bytes;
  std::uint32_t subscriptions;
  std::uint16_t port;
  client_protocol speaks;
  leaf_role leaf;
  std::array<std::uint8_t, 16> address;  ///< IPv4 in its mapped form
  row_text<159> name;                    ///< what CONNECT said, and so on
  row_text<31> lang;
  row_text<31> version;
  row_text<63> user;
  row_text<63> account;  ///< empty: the global one; see account_id
  row_text<47> reason;   ///< why it was closed, in words
  path_record path;      ///< written when asked for, of clients that are connected
  tls_record tls;
  std::uint32_t account_id;  ///< plus one; 0: before the login
  std::uint8_t takes_info;   ///< 1: it accepts an INFO after the first one
  row_text<250> user_rest;   ///< what did not fit into `user`
  flow_record flow;
  std::uint64_t compression;  ///< of a route or leaf connection: a compression_mode
  row_text<63> proxy_key;     ///< of the trusted proxy that has signed the connection
  process_record process;
  route_flow_record route_flow;
  std::uint64_t behind_gap;     ///< incoming segments; written together with `path`
  std::uint64_t replaced_msgs;  ///< this and the next two belong to `flow`
  std::uint64_t conflated_msgs;
  std::uint64_t unreported_msgs;
  std::uint64_t user_max_connections;  ///< 0: its user has no limit

  void set_user(std::string_view whole) noexcept {
    user.assign(whole);
    user_rest.assign(whole.substr(user.view().size()));
  }
  /// A name may be cut. The connection's line of user_tokens.hh then has all names in full.
  [[nodiscard]] bool has_long_name() const noexcept {
    return name.is_full() || lang.is_full() || version.is_full() || user_rest.is_full() ||
           tls.subject.is_full();
  }
  [[nodiscard]] std::string whole_user() const {
    return std::string(user.view()).append(user_rest.view());
  }
};
static_assert(sizeof(connection_row) == 1328);
static_assert(std::is_trivially_copyable_v<connection_row>);

/// Messages, and the bytes of their headers and payloads, as the server sees them.
struct traffic_record {
  std::uint64_t in_msgs;
  std::uint64_t in_bytes;
  std::uint64_t out_msgs;
  std::uint64_t out_bytes;
};

/// One account on one worker. Totals count from the start of the server.
struct account_row {
  std::uint64_t id;
  std::uint64_t clients;
  std::uint64_t total_clients;
  std::uint64_t subscriptions;  ///< of clients and routes
  traffic_record traffic;
  traffic_record route_traffic;  ///< the part of `traffic` on routes
  std::uint64_t slow_consumers;
  std::uint64_t open_responses;  ///< reply mappings of service imports
  std::uint64_t leaf_nodes = 0;
  traffic_record leaf_traffic{};  ///< a part of `traffic`, like the next
  traffic_record gateway_traffic{};
};

/// What precedes a row or a text: odd while the writer is at work.
inline constexpr std::size_t sequence_bytes = 8;
inline constexpr std::size_t row_stride = sequence_bytes + sizeof(connection_row);
static_assert(row_stride == 1336);
inline constexpr std::size_t account_row_stride = sequence_bytes + sizeof(account_row);
/// A text_record: sequence, length in bytes as a 64-bit number, text.
inline constexpr std::size_t text_head_bytes = 2 * sequence_bytes;

/// Copies in words that are atomic each: a reader that comes too early sees a mixture, never
/// undefined behaviour, and the sequence tells. requires: size is a multiple of 8, both aligned.
inline void store_words(std::uint8_t* to, const void* from, std::size_t size) noexcept {
  for (std::size_t at = 0; at < size; at += 8) {
    std::uint64_t word;
    std::memcpy(&word, static_cast<const std::uint8_t*>(from) + at, 8);
    std::atomic_ref(*reinterpret_cast<std::uint64_t*>(to + at))
        .store(word, std::memory_order_relaxed);
  }
}
inline void load_words(void* to, const std::uint8_t* from, std::size_t size) noexcept {
  for (std::size_t at = 0; at < size; at += 8) {
    // A reader maps the memory read-only; atomic_ref has no constant form before C++26.
    auto& source = *reinterpret_cast<std::uint64_t*>(const_cast<std::uint8_t*>(from + at));
    const std::uint64_t word = std::atomic_ref(source).load(std::memory_order_relaxed);
    std::memcpy(static_cast<std::uint8_t*>(to) + at, &word, 8);
  }
}

inline void store_word(std::uint8_t* at, std::uint64_t value) noexcept {
  std::atomic_ref(*reinterpret_cast<std::uint64_t*>(at)).store(value, std::memory_order_release);
}
[[nodiscard]] inline std::uint64_t load_word(const std::uint8_t* at) noexcept {
  return std::atomic_ref(*reinterpret_cast<std::uint64_t*>(const_cast<std::uint8_t*>(at)))
      .load(std::memory_order_acquire);
}

/// Writes what follows a sequence lock. requires: one writer; size is a multiple of 8.
inline void write_locked(std::uint8_t* record, const void* from, std::size_t size) noexcept {
  const std::uint64_t before = load_word(record);
  std::atomic_ref(*reinterpret_cast<std::uint64_t*>(record))
      .store(before + 1, std::memory_order_relaxed);
  std::atomic_thread_fence(std::memory_order_release);
  store_words(record + sequence_bytes, from, size);
  store_word(record, before + 2);
}

/// Reads what follows a sequence lock, trying a few times. returns: false when the writer was at
/// work every time, or nothing was ever written.
[[nodiscard]] inline bool read_locked(const std::uint8_t* record, void* to,
                                      std::size_t size) noexcept {
  constexpr int tries_max = 100;
  for (int i = 0; i < tries_max; ++i) {
    const std::uint64_t before = load_word(record);
    if (before == 0) return false;
    if (before % 2 != 0) continue;
    load_words(to, record + sequence_bytes, size);
    std::atomic_thread_fence(std::memory_order_acquire);
    if (load_word(record) == before) return true;
  }
  return false;
}

}  // namespace wirebird::protocol::plane
