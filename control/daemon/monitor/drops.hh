#pragma once

#include "control/daemon/plane/snapshot.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace wirebird::control {

/// A counter of the dataplane for something that was lost, refused or closed, and the reason.
struct drop {
  std::string_view counter;  ///< `room.name`; with `*` at its end, all that begin so
  std::string_view what;     ///< message, client (closed), segment or frame
  std::string_view reason;

  /// returns: nothing if the server has no such counter, as on another transport.
  [[nodiscard]] std::optional<std::uint64_t> count(const snapshot& from, std::size_t worker) const {
    const bool is_prefix = counter.ends_with('*');
    std::optional<std::uint64_t> sum;
    for (const std::string_view name : from.counter_names)
      if (is_prefix ? name.starts_with(counter.substr(0, counter.size() - 1)) : name == counter)
        sum = sum.value_or(0) + from.counter(name, worker);
    return sum;
  }
};

inline constexpr drop drops[] = {
    {"broker.deliveries_no_memory", "message", "no_memory"},
    {"broker.worker_messages_no_memory", "message", "no_memory_between_workers"},
    {"broker.queue_messages_lost", "message", "queue_member_gone"},
    {"broker.policy_dropped_msgs", "message", "slow_consumer_policy"},
    {"broker.slow_consumers", "client", "max_pending"},
    {"broker.slow_consumers_write_deadline", "client", "write_deadline"},
    {"broker.slow_consumers_no_memory", "client", "no_memory"},
    {"broker.slow_consumers_output_limit", "client", "output_limit"},
    {"broker.partial_messages_evicted", "client", "half_message_in_shortage"},
    {"broker.input_timeouts", "client", "input_timeout"},
    {"broker.lame_duck_timeouts", "client", "lame_duck_timeout"},
    {"broker.stale_connections", "client", "stale"},
    {"broker.connections_exceeded", "client", "max_connections"},
    {"broker.connections_no_memory", "client", "no_memory_for_another"},
    {"sockets.refused_connections_max", "client", "no_open_file_or_place"},
    {"worker.disallowed_*", "client", "allow_networks"},
    {"tls.handshake_failures", "client", "tls_handshake"},
    {"tls.handshake_timeouts", "client", "tls_timeout"},
    {"tls.throttled", "client", "tls_rate_limit"},
    {"tls.certificates_refused", "client", "tls_certificate"},
    {"tls.bad_records", "client", "tls_record"},
    {"tls.renegotiations", "client", "tls_renegotiation"},
    {"tls.control_floods", "client", "tls_flood"},
    {"tcp.checksum_wrong", "segment", "checksum"},
    {"tcp.checksum_partial", "segment", "checksum_not_filled_in"},
    {"tcp.malformed", "segment", "malformed"},
    {"tcp.out_of_window", "segment", "out_of_window"},
    {"tcp.paws_dropped", "segment", "old_timestamp"},
    {"tcp.reassembly_dropped", "segment", "reassembly_limit"},
    {"tcp.receive_dropped", "segment", "no_memory"},
    {"net.fragments_refused", "frame", "fragment"},
    {"net.ipv4_malformed", "frame", "malformed"},
    {"net.ipv4_checksum_wrong", "frame", "checksum"},
    {"net.ethernet_vlan_tagged", "frame", "vlan"},
    {"net.arp_conflicts", "frame", "address_conflict"},
    {"net.transmit_queue_full", "frame", "transmit_queue_full"},
    {"net.output_too_big", "frame", "mtu"},
    {"net.output_no_route", "frame", "no_route"},
    {"net.output_unresolved", "frame", "neighbour_unresolved"},
    {"net.output_unreachable", "frame", "neighbour_unreachable"},
    {"port.missed", "frame", "receive_queue_full"},
    {"port.no_frame", "frame", "no_free_frame"},
    {"port.receive_errors", "frame", "damaged"},
    {"port.received_too_long", "frame", "too_long"},
    {"port.received_other_vlan", "frame", "other_vlan"},
    {"port.send_errors", "frame", "not_sent"},
    {"port.send_invalid_length", "frame", "does_not_fit"},
    {"steering.steered_dropped", "frame", "worker_busy"},
    {"steering.received_dropped", "frame", "worker_without_frames"},
};

}  // namespace wirebird::control
