#pragma once

#include "dataplane/stream/scheduler.hh"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>

/// Bounds that several parts of the broker share. See also base/flow_limits.hh.
namespace wirebird::broker {

using namespace std::chrono_literals;
using stream::policy::changes_per_step, stream::policy::narrow_steps,
    stream::policy::slots_per_step;

/// A new block of output for the messages of a busy publisher has at least this size.
inline constexpr std::uint32_t busy_outlet_bytes = 4096;
/// Messages that are so many bytes together are written once for all subscribers with the same sid;
/// fewer are copied to each.
inline constexpr std::size_t shared_text_min = 512;
/// returns: for how many ordinary subscriptions this one counts in a step. The table has a
/// node for each token of a pattern, and a pattern can have thousands of tokens.
[[nodiscard]] constexpr std::size_t table_work_of(std::string_view pattern) noexcept {
  return pattern.size() < 64 ? 1
                             : 1 + static_cast<std::size_t>(std::ranges::count(pattern, '.')) / 8;
}

// Clients' timers.
/// The first PING after CONNECT measures the round trip: at most this long after it.
inline constexpr duration first_ping_max = 2s;
/// It comes up to this many per cent later, so clients that connected together are spread.
inline constexpr std::uint64_t first_ping_jitter_percent = 20;
/// A round trip older than this is measured again although the client is active.
inline constexpr duration round_trip_age_max = 1h;
/// A worker that does not run for longer than this while something is due was stalled. Deadlines of
/// clients that ended meanwhile start again.
inline constexpr duration worker_pause_max = 100ms;

// Logins that ask again because too many wait for a password hash.
/// Time between two groups of them.
inline constexpr duration postponed_login_pause = 10ms;
/// Logins of one group: about 0.1 ms.
inline constexpr std::size_t postponed_logins_per_turn = 32;

// Routes to other servers of the cluster.
/// Of all workers together.
inline constexpr std::size_t routes_max = 4096;
/// Connections to the cluster port of one worker, with those that are not registered.
inline constexpr std::size_t route_connections_max = 256;
/// The first PING measures the round trip: at most this long after the registration.
inline constexpr duration first_route_ping_max = 1s;
/// A dead server, or a dead storage engine, takes its share of requests until it is found.
inline constexpr duration route_ping_interval_max = 30s;
/// Gateways cross wide networks, and their round trip decides which one serves a queue group.
inline constexpr duration gateway_ping_interval_max = 15s;
/// A link without a write deadline of its own gets this multiple of the clients' one. By default,
/// PINGs need as long to find a dead route.
inline constexpr int link_deadline_factor = 6;
/// A list of interest pauses while this much output, or this part of max_pending, awaits its peer.
inline constexpr std::size_t interest_output_max = std::size_t{1} << 20U;
inline constexpr std::uint64_t interest_fraction_of_pending = 4;
/// Leaf connections that share one walk for their lists.
inline constexpr std::size_t shared_walk_links_max = 512;

// Service imports.
/// Imports that one request may pass in a row, and in all branches together. The configuration
/// reader refuses cycles; these bound the stack and the time if it misses one.
inline constexpr std::size_t import_depth_max = 32;
inline constexpr std::size_t imports_per_request_max = 1024;
/// After an UNSUB, mappings whose reply subject has no subscriber end after this time. They are
/// checked in steps of about 30 us, one per tick of the timers.
inline constexpr duration reply_sweep_pause = 100ms;
inline constexpr std::size_t reply_mappings_per_sweep_step = 128;
/// Tracked requests whose arrival a worker remembers for the responders of one account.
inline constexpr std::size_t tracked_arrivals_max = 8192;

/// Of one line of the trace; the rest is cut.
inline constexpr std::size_t trace_bytes_max = 32 * 1024;

/// Time that the other workers get to close their part of the clients beyond a lowered limit. A
/// reload waits 2 s for them.
inline constexpr duration surplus_wait_max = 3s;

// Output of all clients together (eviction.hh).
/// Eviction frees up to this part of the limit, so that it does not run for every message.
inline constexpr std::size_t eviction_fraction = 8;
/// A client whose output has waited for less than this still reads: a full window takes longer.
inline constexpr duration eviction_wait_min = 100ms;
/// Waiting clients compared at a time: about 0.1 ms.
inline constexpr std::size_t eviction_candidates_max = 8192;

// Rate limits (rate_limiter.hh).
/// A throttled client waits at least so long, so that its wake-ups cost other clients little. One
/// batch of its messages takes no more than the rate of this time.
inline constexpr duration throttle_time_min = 10ms;

// Slow-consumer policies (held_messages.hh).
/// While the heap is short, each message that is held drops this part of the older ones.
inline constexpr std::size_t held_shrink_fraction = 16;
/// Held messages that are still sent when a client is closed.
inline constexpr std::size_t held_bytes_at_close_max = 1024 * 1024;
/// Time between two advisories about the drops of one client.
inline constexpr duration drop_report_interval = 1s;

/// A trace event lists steps up to this size, so it stays within the default max_payload.
inline constexpr std::size_t trace_entry_bytes_max = 512 * 1024;
/// Of the headers of a traced message, its event repeats this much. JSON may take six times that.
inline constexpr std::size_t traced_header_bytes_max = 64 * 1024;
/// Of the path that another server names in `Nats-Trace-Hop`.
inline constexpr std::size_t traced_hop_bytes_max = 256;
/// How long the trace events of other servers find their way back through a service import.
inline constexpr duration trace_reply_threshold = 10s;

/// The time in which the remaining input of a client is processed after a reset or a network
/// failure. It is long because rate limits and slow subscribers still apply.
inline constexpr duration ended_client_time_max = 120s;
/// So many such clients of one worker do not count against connection limits, so that they can
/// reconnect at once. The limits bound all further ones.
inline constexpr std::size_t uncounted_clients_max = 64;
/// The time for the remaining input of a link, whose successor has to wait meanwhile.
inline constexpr duration ended_link_time_max = 30s;
/// The same when this server wants to close the connection, as at a shutdown.
inline constexpr duration last_input_time_max = 5s;
/// A shutdown waits less for a peer that is still connected, which learns of the close.
inline constexpr duration live_input_time_max = 2s;

/// max_payload before CONNECT: such a client uses at most one block for a control line and one for
/// a message, whatever size it announces.
inline constexpr std::uint32_t payload_before_connect_max = 4096;

/// With more than this pending, a subscriber is one of the reasons why the arena is full.
inline constexpr std::size_t backlog_bytes_min = 64 * 1024;

}  // namespace wirebird::broker
