#include "control/daemon/monitor/deprecated_metrics.hh"

#include <cstddef>
#include <string>
#include <string_view>

namespace wirebird::control {

namespace {

void derive_cpu_percent(metrics_text& out, const snapshot& from) {
  out.add({}, from.cpu_percent);
}

void derive_uptime(metrics_text& out, const snapshot& from) {
  out.add({}, static_cast<double>(from.now_ns - from.start_ns()) / 1e9);
}

void derive_hit_ratio(metrics_text& out, const snapshot& from) {
  for (std::size_t i = 0; i < from.workers.size(); ++i) {
    const auto hits = static_cast<double>(from.counter("broker.match_cache_hits", i));
    const double all = hits + static_cast<double>(from.counter("broker.match_cache_misses", i));
    out.add({{"worker", std::to_string(i)}}, all > 0 ? hits / all : 0.0);
  }
}

struct deprecated_metric {
  std::string_view name;
  std::string_view successor;
  /// Writes the samples of a gauge. Without it, the metric has the samples of its successor.
  void (*derive)(metrics_text&, const snapshot&) = nullptr;
};

/// Rows are never removed: users' alerts and dashboards depend on released names.
constexpr deprecated_metric deprecated_metrics[] = {
    {"broker_barrier_waits_total", "broker_pongs_delayed_total"},
    {"broker_crossings_no_memory_total", "broker_worker_messages_no_memory_total"},
    {"broker_crossings_received_total", "broker_worker_messages_received_total"},
    {"broker_crossings_sent_total", "broker_worker_messages_sent_total"},
    {"broker_lanes_full_total", "broker_worker_queues_full_total"},
    {"broker_logins_asked_total", "broker_logins_requested_total"},
    {"broker_logins_late_total", "broker_login_results_unused_total"},
    {"broker_logins_waited_total", "broker_logins_queued_total"},
    {"broker_members_vanished_total", "broker_queue_members_vanished_total"},
    {"broker_memory_waits_total", "broker_reads_paused_no_memory_total"},
    {"broker_messages_without_member_total", "broker_queue_messages_lost_total"},
    {"broker_notices_lost_total", "broker_worker_notices_lost_total"},
    {"broker_questions_forgotten_total", "broker_no_responders_skipped_total"},
    {"broker_replies_forgotten_total", "broker_reply_permissions_dropped_total"},
    {"broker_sessions_paused_for_lanes_total", "broker_clients_paused_queue_full_total"},
    {"broker_slow_evicted_total", "broker_slow_consumers_output_limit_total"},
    {"broker_slow_without_memory_total", "broker_slow_consumers_no_memory_total"},
    {"broker_slow_write_deadlines_total", "broker_slow_consumers_write_deadline_total"},
    {"broker_throttles_total", "broker_publishers_throttled_total"},
    {"broker_unfinished_in_shortage_total", "broker_partial_messages_evicted_total"},
    {"net_arp_taken_total", "net_arp_processed_total"},
    {"net_arp_unasked_total", "net_arp_unsolicited_total"},
    {"net_frames_dry_total", "net_arp_no_frame_total"},
    {"net_ipv4_fragments_total", "net_fragments_refused_total"},
    {"net_waiting_overflowed_total", "net_output_unresolved_total"},
    {"net_waiting_unreachable_total", "net_output_unreachable_total"},
    {"proxy_late_headers_total", "proxy_header_timeouts_total"},
    {"proxy_wrong_headers_total", "proxy_invalid_headers_total"},
    {"relay_pushed_out_total", "relay_evicted_total"},
    {"relay_without_memory_total", "relay_writes_delayed_no_memory_total"},
    {"sockets_accept_rests_total", "sockets_accept_pauses_total"},
    {"sockets_bytes_in_total", "sockets_received_bytes_total"},
    {"sockets_bytes_out_total", "sockets_sent_bytes_total"},
    {"sockets_ended_aborted_by_us_total", "sockets_ended_server_reset_total"},
    {"sockets_ended_closed_by_us_total", "sockets_ended_server_closed_total"},
    {"sockets_handed_over_total", "sockets_accepted_for_workers_total"},
    {"sockets_lingers_cut_total", "sockets_closing_connections_dropped_total"},
    {"sockets_read_droughts_total", "sockets_reads_without_memory_total"},
    {"sockets_refused_full_total", "sockets_refused_connections_max_total"},
    {"sockets_rests_kept_total", "sockets_unread_kept_total"},
    {"sockets_rests_packed_total", "sockets_unread_compacted_total"},
    {"tcp_after_close_total", "tcp_data_after_close_total"},
    {"tcp_answers_lost_total", "tcp_replies_not_sent_total"},
    {"tcp_bytes_in_total", "tcp_received_bytes_total"},
    {"tcp_bytes_out_total", "tcp_sent_bytes_total"},
    {"tcp_challenge_acks_withheld_total", "tcp_challenge_acks_rate_limited_total"},
    {"tcp_cookies_accepted_total", "tcp_syn_cookies_accepted_total"},
    {"tcp_cookies_sent_total", "tcp_syn_cookies_sent_total"},
    {"tcp_cookies_wrong_total", "tcp_syn_cookies_invalid_total"},
    {"tcp_copied_in_total", "tcp_copied_bytes_total"},
    {"tcp_ended_aborted_by_us_total", "tcp_ended_server_reset_total"},
    {"tcp_ended_closed_by_us_total", "tcp_ended_server_closed_total"},
    {"tcp_no_frame_total", "tcp_sends_delayed_no_frame_total"},
    {"tcp_no_room_total", "tcp_sends_delayed_queue_full_total"},
    {"tcp_resets_withheld_total", "tcp_resets_rate_limited_total"},
    {"tcp_stamps_missing_total", "tcp_timestamps_missing_total"},
    {"tcp_syn_acks_repeated_total", "tcp_syn_acks_retransmitted_total"},
    {"tcp_time_wait_forgotten_total", "tcp_time_wait_evicted_total"},
    {"latency_seconds", "message_latency_seconds"},
    {"listing_seconds", "worker_listing_seconds"},
    {"loop_seconds", "worker_iteration_seconds"},
    {"worker_loop_seconds_max", "worker_iteration_max_seconds"},
    {"cpu_percent", "cpu_seconds_total", derive_cpu_percent},
    {"match_cache_hit_ratio", "broker_match_cache_hits_total", derive_hit_ratio},
    {"uptime_seconds", "start_time_seconds", derive_uptime},
};

}  // namespace

void add_deprecated_metrics(metrics_text& out, const snapshot& from) {
  for (const deprecated_metric& each : deprecated_metrics) {
    const std::string successor = "wirebird_" + std::string(each.successor);
    if (each.derive == nullptr) {
      out.add_alias(each.name, each.successor, "deprecated alias of " + successor);
    } else {
      out.begin(each.name, metric_type::gauge, "deprecated: derive it from " + successor);
      each.derive(out, from);
    }
  }
}

}  // namespace wirebird::control
