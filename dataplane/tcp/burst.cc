// A burst of received frames: the shortcut for established connections, and prefetching.
#include "dataplane/base/checksum.hh"
#include "dataplane/base/prefetch.hh"
#include "dataplane/tcp/connection.hh"
#include "dataplane/tcp/stack.hh"

#include <array>
#include <cstring>
#include <utility>

namespace wirebird::tcp {

namespace {

/// In a shorter burst, too few cache misses overlap to pay for the prefetching.
constexpr std::size_t prefetched_frames_min = 4;
/// Fewer connections stay in the cache.
constexpr std::size_t prefetched_connections_min = 128;
/// From so many connections on, the receivers of a burst's messages come from main memory.
constexpr std::size_t uncached_connections_min = 2048;
/// Frames between two stages of prefetching.
constexpr std::size_t stage_frames = 2;

std::uint32_t recent_hash_of(const segment_location& at) noexcept {
  return recent_flows::hash_of(load_be32(at.header - (at.is_v4 ? 8 : 20)), load_be16(at.header));
}

template <std::size_t AddressBytes>
bool has_addresses(const four_tuple& tuple, const std::uint8_t* header) noexcept {
  constexpr std::size_t skipped = sizeof(ip_address) - AddressBytes;
  return std::memcmp(header - 2 * AddressBytes, &tuple.remote.address.octets[skipped],
                     AddressBytes) == 0 &&
         std::memcmp(header - AddressBytes, &tuple.local.address.octets[skipped], AddressBytes) ==
             0;
}

bool belongs_to(const four_tuple& tuple, const segment_location& at) noexcept {
  return tuple.remote.port == load_be16(at.header) &&
         tuple.local.port == load_be16(at.header + 2) && tuple.remote.address.is_v4() == at.is_v4 &&
         (at.is_v4 ? has_addresses<4>(tuple, at.header) : has_addresses<16>(tuple, at.header));
}

bool has_good_checksum(const segment_location& at, const frame_marks& marks) noexcept {
  if (marks.checksums_verified) return true;
  const std::size_t addresses = at.is_v4 ? 8 : 32;
  std::array<std::uint8_t, 4> rest{0, static_cast<std::uint8_t>(ip_protocol::tcp)};
  store_be16(&rest[2], at.bytes);
  const byte_view covered(at.header - addresses, addresses + at.bytes);
  return !marks.checksum_wrong &&
         checksum_finish(checksum_add(checksum_add(0, rest), covered)) == 0;
}

connection* as_connection(flow* any) noexcept {
  return any != nullptr && any->what == flow::kind::connection ? static_cast<connection*>(any)
                                                               : nullptr;
}

/// requires: parse_usual() accepts the segment. A second copy of it lets that of the short path
/// stay in registers.
[[gnu::noinline, gnu::flatten]] void take_general_path(connection& known,
                                                       const segment_location& at, frame packet,
                                                       instant now) {
  segment arrived;
  static_cast<void>(parse_usual({at.header, at.bytes}, arrived));
  arrived.payload_bytes += packet.attached_bytes();
  arrived.ecn = at.ecn;
  packet.trim_front(at.offset);
  packet.truncate(at.bytes);
  known.on_segment(arrived, std::move(packet), now);
}

/// returns: false if the frame has to pass all layers, which also count its faults.
[[gnu::noinline, gnu::flatten]] bool take_shortcut(connection& likely, const segment_location& at,
                                                   frame& packet, instant now) {
  segment arrived;
  if (likely.current_state() != state::established || !belongs_to(likely.tuple, at) ||
      !has_good_checksum(at, packet.marks()) || !parse_usual({at.header, at.bytes}, arrived))
    return false;
  if (packet.attached_bytes() == 0 &&
      likely.on_plain_segment(arrived, packet, at.offset + arrived.header_bytes, now))
    packet = frame();
  else
    take_general_path(likely, at, std::move(packet), now);
  return true;
}

}  // namespace

// Both compilers support offsetof in any class without a virtual base.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Winvalid-offsetof"

constexpr std::size_t sender::hot_bytes() noexcept {
  return offsetof(sender, short_flight_) + short_flight::hot_bytes();
}

constexpr std::size_t connection::hot_bytes() noexcept {
  return offsetof(connection, sending_) + sender::hot_bytes();
}

[[gnu::always_inline]] inline void connection::prefetch_members(const flow& likely) noexcept {
  static_assert(hot_bytes() <= 17 * prefetch_stride, "put rarely used members last");
  static_assert(sizeof(connection) <= 1656);
  prefetch_bytes<hot_bytes()>(reinterpret_cast<const char*>(&likely) - offsetof(connection, what));
}

#pragma GCC diagnostic pop

[[gnu::always_inline]] inline void connection::prefetch_cold_members() const noexcept {
  prefetch_bytes<sizeof(sender) - sender::hot_bytes()>(reinterpret_cast<const char*>(this) +
                                                       hot_bytes());
}

[[gnu::always_inline]] inline void connection::prefetch_queues() const noexcept {
  __builtin_prefetch(user_if_any());
  receiving_.queued().prefetch();
  if (!own_output().empty()) own_output().prefetch();
  if (!sending_.is_on_short_path()) prefetch_cold_members();
}

inline void connection::prefetch_handler() const noexcept {
  if (has_user()) user_if_any()->prefetch_state();
}

[[gnu::noinline]] void connection::prefetch_later_receivers() const noexcept {
  // A delivery touches the front of a session. A virtual call would wait for its first line.
  constexpr std::size_t handler_bytes = 6 * prefetch_stride;
  constexpr std::size_t steps = 2;
  if (const connection* const far = env_.receivers.ahead(steps + 1)) prefetch_members(*far);
  if (const connection* const near = env_.receivers.ahead(steps);
      near != nullptr && near->has_user()) {
    prefetch_bytes<handler_bytes>(near->user_if_any());
    near->own_output().prefetch_entries();
  }
  env_.receivers.pop();
}

void connection::prefetch_output() const noexcept {
  prefetch_members(*this);
  own_output().prefetch_entries();
  if (!own_output().empty() && !sending_.is_on_short_path()) prefetch_cold_members();
  env_.receivers.add(*this);
}

inline bool connection::announce_input(instant now) noexcept {
  const slice_queue& unread = receiving_.queued();
  if (unread.empty() || !has_user() || !receiving_.has_backlog()) return false;
  user().expect_bytes(unread.front().bytes());
  return receiving_.meter.class_at(now, false) == stream::work_class::interactive;
}

// The flows are looked up before any segment is handled. Their memory outlasts the burst, because
// only its own task destroys a connection, and the other flows lie in fixed tables.
std::size_t stack::on_burst(std::span<frame> burst, datagram_source& source, instant now) {
  const std::size_t count = burst.size();
  check(count <= burst_frames, "a burst of too many frames");
  std::array<segment_location, burst_frames> locations;
  source.locate(burst, locations.data());
  const bool prefetches = count >= prefetched_frames_min && used_ >= prefetched_connections_min;
  env_.receivers.begin(prefetches && used_ >= uncached_connections_min);
  std::array<std::uint32_t, burst_frames> hashes;
  for (std::size_t i = 0; i < count; ++i) {
    const segment_location& at = locations[i];
    if (at.header == nullptr) continue;
    flows_.recent().prefetch(hashes[i] = recent_hash_of(at));
    __builtin_prefetch(at.header + at.bytes - 1);  // a parser looks for the end of its message
  }
  std::array<flow*, burst_frames + 2 * stage_frames> likely;
  for (std::size_t i = 0; i < count; ++i)
    likely[i] = locations[i].header == nullptr ? nullptr : flows_.recent().find(hashes[i]);
  std::fill_n(&likely[count], 2 * stage_frames, nullptr);

  for (std::size_t i = 0; prefetches && i < 2 * stage_frames; ++i)
    if (likely[i] != nullptr) connection::prefetch_members(*likely[i]);
  std::array<connection*, burst_frames> served;
  std::size_t shortcuts = 0;
  for (std::size_t i = 0; i < count; ++i) {
    if (prefetches) {
      if (const flow* const far = likely[i + 2 * stage_frames]) connection::prefetch_members(*far);
      if (const connection* const near = as_connection(likely[i + stage_frames]))
        near->prefetch_queues();
    }
    connection* const known = as_connection(likely[i]);
    if (known == nullptr || !take_shortcut(*known, locations[i], burst[i], now)) {
      if (auto packet = source.input(std::move(burst[i]), now))
        on_datagram(std::move(*packet), now);
      continue;
    }
    served[shortcuts++] = known;
    if (prefetches) known->prefetch_handler();
  }
  counts_.segments_in.add(shortcuts);
  source.count_located(shortcuts);
  if (!prefetches) return 0;
  std::size_t quiet_inputs = 0;
  for (connection* const each : std::span(served).first(shortcuts))
    if (each->announce_input(now)) ++quiet_inputs;
  return quiet_inputs;
}

}  // namespace wirebird::tcp
