#pragma once

#include "dataplane/base/counter.hh"

#include <cstdint>

namespace wirebird::broker {

/// What one broker has done and refused. Raised by its worker, read by any thread.
struct counters {
  counter in_msgs;           ///< messages from clients, links and the engine, refused ones too
  counter in_bytes;          ///< headers and payload from clients, links and the engine
  counter out_msgs;          ///< messages written to clients, links and the engine
  counter out_bytes;         ///< headers and payload written to clients, links and the engine
  counter system_in_msgs;    ///< published messages that belong to the system account
  counter system_in_bytes;   ///< headers and payload of messages published in the system account
  counter system_out_msgs;   ///< written messages that belong to the system account
  counter system_out_bytes;  ///< headers and payload of messages written in the system account

  counter connections;            ///< client connections accepted
  counter info_lines;             ///< INFO lines for clients, including those of a handshake
  counter connections_exceeded;   ///< connections refused: max_connections
  counter connections_no_memory;  ///< connections refused or closed: no memory for INFO or CONNECT
  counter subscriptions_added;    ///< subscriptions made by SUB
  counter subscriptions_removed;  ///< subscriptions ended by UNSUB or with their client

  counter unknown_operations;     ///< clients closed: unknown operation
  counter malformed_arguments;    ///< clients closed: wrong arguments
  counter control_line_too_long;  ///< clients closed: control line above max_control_line
  counter payload_too_large;      ///< clients closed: payload above max_payload
  counter client_errors;          ///< clients closed: they sent -ERR
  counter bad_json;               ///< clients closed: CONNECT or INFO is not valid JSON
  counter headers_not_agreed;     ///< clients closed: HPUB without headers in CONNECT
  counter bad_connects;  ///< clients closed: wrong protocol, or no_responders without headers
  counter authorization_violations;  ///< clients closed: wrong credentials
  counter login_timeouts;            ///< clients closed: not logged in within auth_timeout
  counter logins_expired;  ///< connections closed: the token of the user or of its account expired
  counter logins_revoked;  ///< connections closed: an update of the account ended their login
  counter logins_requested;  ///< logins that a thread beside the workers checks
  counter logins_queued;     ///< logins that waited for space in the login helpers' queue
  counter logins_retried;    ///< logins sent again later: too many waited for a password hash
  counter logins_skipped;    ///< logins not checked: the result would have come after auth_timeout
  counter login_results_unused;  ///< login results dropped: the client had gone or logged in again
  counter stale_connections;     ///< clients closed: PINGs unanswered
  counter infos_sent;            ///< INFO lines sent to clients after their first one

  counter invalid_subjects;          ///< SUBs refused: invalid subject
  counter invalid_publish_subjects;  ///< messages to invalid subjects, from pedantic publishers
  counter publishes_refused;      ///< messages refused: reserved subject or reply, or no permission
  counter subscriptions_refused;  ///< SUBs refused: reserved queue name, or no permission
  counter subscriptions_revoked;  ///< subscriptions ended by a new configuration
  counter deliveries_refused;     ///< messages that a subscriber has no permission to get
  counter reply_permissions_dropped;  ///< permissions to reply that ended early: no memory
  counter subscriptions_exceeded;     ///< SUBs refused: max_subscriptions
  counter subscriptions_no_memory;    ///< SUBs refused: no memory

  counter slow_consumers;  ///< slow consumers closed: pending bytes above max_pending
  counter slow_consumers_write_deadline;  ///< slow consumers closed: write_deadline exceeded
  counter slow_consumers_no_memory;       ///< slow consumers closed: memory was short
  counter slow_consumers_output_limit;    ///< slow consumers closed: output of all at its limit
  counter publishers_queued;              ///< times that a publisher waited for its turn among many
  counter publishers_throttled;  ///< times that a publisher was paused for a subscriber that lags
  counter publishers_not_throttled;  ///< messages to a lagging subscriber without a pause
  counter deliveries_no_memory;      ///< messages lost for a subscriber that keeps up: no memory
  counter reads_paused_no_memory;    ///< times that reading from a client stopped: no memory
  counter input_discarded_bytes;     ///< bytes received but not processed when a connection closed
  counter input_timeouts;      ///< connections closed before their last input could be processed
  counter lame_duck_timeouts;  ///< connections that lame duck mode closed before they were quiet
  counter partial_messages_evicted;  ///< clients closed: incomplete message, and memory short

  counter rate_limit_pauses;       ///< times that reading from a client stopped: its rate limit
  counter policy_dropped_msgs;     ///< messages dropped by a policy or no_fast_producer_stall
  counter policy_dropped_bytes;    ///< headers and payload dropped by a slow-consumer policy
  counter policy_replaced_msgs;    ///< dropped messages that a newer value has replaced
  counter policy_conflated_msgs;   ///< values replaced within an interval, which are not drops
  counter mqtt_connections;        ///< MQTT clients accepted
  counter mqtt_malformed_packets;  ///< MQTT clients closed for an invalid packet
  counter mqtt_storage_errors;     ///< operations of MQTT clients that failed in JetStream
  counter mqtt_takeovers;          ///< MQTT clients closed because another one has their client ID
  counter mqtt_imports_abandoned;  ///< imported MQTT messages whose write to a stream was given up
  counter mqtt_imports_unstored;   ///< imported MQTT messages sent with QoS 0 to spare a quota
  counter engine_dropped_msgs;     ///< messages dropped because the storage engine did not keep up

  counter worker_messages_sent;       ///< messages sent to other workers, once for each worker
  counter worker_messages_received;   ///< messages received from other workers
  counter worker_messages_no_memory;  ///< messages lost for clients of another worker: no memory
  counter worker_queues_full;         ///< times that something waited for the queue to a worker
  counter clients_paused_queue_full;  ///< clients paused after SUB or UNSUB: queue to a worker full
  counter pongs_delayed;              ///< PONGs that waited until other workers knew the last SUB
  counter worker_notices_lost;        ///< 503s and throttles not sent to another worker: queue full
  counter no_responders_skipped;      ///< requests that may have missed their 503: no memory
  counter queue_members_vanished;     ///< queue members gone when a message for them arrived
  counter queue_messages_lost;        ///< messages that reached no member of their queue group

  counter match_cache_hits;         ///< subjects found in the match cache
  counter match_cache_misses;       ///< subjects looked up in the subject table
  counter fanouts_split;            ///< messages whose delivery took several iterations
  counter no_responders;            ///< 503s sent: a request without a subscriber
  counter no_subscriber_msgs;       ///< messages of clients that matched no subscription
  counter responders_not_measured;  ///< times that a subscription got no place for response times

  counter trace_events;    ///< events that were published about traced messages
  counter traces_skipped;  ///< messages not traced: an invalid destination, or no memory
  counter traces_cut;      ///< lists of steps or headers that were too long for a trace event
  counter import_cycles;   ///< requests dropped: they met an export twice, or too many imports
  counter import_messages_lost;    ///< mapped or imported messages dropped: too long, or no memory
  counter reply_mappings_evicted;  ///< reply mappings that ended early: no memory
  counter reply_mappings_expired;  ///< reply mappings that ended with their response threshold
  counter account_connections_exceeded;  ///< clients refused or closed: limit of their account
  counter user_connections_exceeded;     ///< connections refused: max_connections of their user

  counter gateway_reply_prefixes_dropped;  ///< return paths to other clusters dropped: no memory
  counter engine_reply_interest_dropped;   ///< reply subjects withdrawn from the engine: no memory
  counter mqtt_correlations_dropped;  ///< correlation data of MQTT 5 requests dropped: no memory
  counter mqtt_catch_ups_dropped;     ///< checks for late retained MQTT messages ended: no memory
  counter mqtt_copy_checks_dropped;   ///< MQTT messages not checked for a second copy: no memory
  counter no_responders_delayed;      ///< 503s that waited for space in the queue to another worker
  counter latency_samples_lost;       ///< tracked requests whose responder's measurement never came

  counter route_in_msgs;            ///< messages received from routes
  counter route_in_bytes;           ///< headers and payload of messages received from routes
  counter route_out_msgs;           ///< messages written to routes
  counter route_out_bytes;          ///< headers and payload of messages written to routes
  counter route_slow_consumers;     ///< routes closed as slow consumers
  counter route_stale_connections;  ///< routes closed: PINGs unanswered
  counter route_waits_sent;      ///< requests to a peer's publishers to wait for a subscriber here
  counter route_waits_received;  ///< requests of peers that a publisher wait for their subscriber
  counter route_window_waits;    ///< times that a publisher met the full window of a route
  counter route_silences;        ///< times that the peer of a route fell silent for a second
  counter route_interest_refused;  ///< subscriptions on links left out for lack of heap memory

  counter leaf_in_msgs;         ///< messages received from leaf connections
  counter leaf_in_bytes;        ///< headers and payload of messages received from leaf connections
  counter leaf_out_msgs;        ///< messages written to leaf connections
  counter leaf_out_bytes;       ///< headers and payload of messages written to leaf connections
  counter leaf_slow_consumers;  ///< leaf connections closed as slow consumers
  counter leaf_stale_connections;    ///< leaf connections closed: PINGs unanswered
  counter leaf_connections_refused;  ///< leaf connections closed before they carried messages
  counter link_compression_errors;   ///< routes and leaf connections closed: undecodable S2 frames
  counter leaf_loops;                ///< leaf connections closed: they are part of a loop

  counter gateway_in_msgs;            ///< messages received from gateways
  counter gateway_in_bytes;           ///< headers and payload of messages received from gateways
  counter gateway_out_msgs;           ///< messages written to gateways
  counter gateway_out_bytes;          ///< headers and payload of messages written to gateways
  counter gateway_slow_consumers;     ///< gateways closed as slow consumers
  counter gateway_stale_connections;  ///< gateways closed: PINGs unanswered

  counter internal_in_msgs;    ///< messages received from the storage engine
  counter internal_in_bytes;   ///< headers and payload of messages received from the storage engine
  counter internal_out_msgs;   ///< messages written to the storage engine or to internal clients
  counter internal_out_bytes;  ///< headers and payload written to the engine or internal clients

  /// Calls `visit(name, counter)` for each.
  template <typename Visitor>
  void for_each(Visitor&& visit) const {
    visit("in_msgs", in_msgs);
    visit("in_bytes", in_bytes);
    visit("out_msgs", out_msgs);
    visit("out_bytes", out_bytes);
    visit("system_in_msgs", system_in_msgs);
    visit("system_in_bytes", system_in_bytes);
    visit("system_out_msgs", system_out_msgs);
    visit("system_out_bytes", system_out_bytes);
    visit("connections", connections);
    visit("info_lines", info_lines);
    visit("connections_exceeded", connections_exceeded);
    visit("connections_no_memory", connections_no_memory);
    visit("subscriptions_added", subscriptions_added);
    visit("subscriptions_removed", subscriptions_removed);
    visit("unknown_operations", unknown_operations);
    visit("malformed_arguments", malformed_arguments);
    visit("control_line_too_long", control_line_too_long);
    visit("payload_too_large", payload_too_large);
    visit("client_errors", client_errors);
    visit("bad_json", bad_json);
    visit("headers_not_agreed", headers_not_agreed);
    visit("bad_connects", bad_connects);
    visit("authorization_violations", authorization_violations);
    visit("login_timeouts", login_timeouts);
    visit("logins_expired", logins_expired);
    visit("logins_revoked", logins_revoked);
    visit("logins_requested", logins_requested);
    visit("logins_queued", logins_queued);
    visit("logins_retried", logins_retried);
    visit("logins_skipped", logins_skipped);
    visit("login_results_unused", login_results_unused);
    visit("stale_connections", stale_connections);
    visit("infos_sent", infos_sent);
    visit("invalid_subjects", invalid_subjects);
    visit("invalid_publish_subjects", invalid_publish_subjects);
    visit("publishes_refused", publishes_refused);
    visit("subscriptions_refused", subscriptions_refused);
    visit("subscriptions_revoked", subscriptions_revoked);
    visit("deliveries_refused", deliveries_refused);
    visit("reply_permissions_dropped", reply_permissions_dropped);
    visit("subscriptions_exceeded", subscriptions_exceeded);
    visit("subscriptions_no_memory", subscriptions_no_memory);
    visit("slow_consumers", slow_consumers);
    visit("slow_consumers_write_deadline", slow_consumers_write_deadline);
    visit("slow_consumers_no_memory", slow_consumers_no_memory);
    visit("slow_consumers_output_limit", slow_consumers_output_limit);
    visit("publishers_queued", publishers_queued);
    visit("publishers_throttled", publishers_throttled);
    visit("publishers_not_throttled", publishers_not_throttled);
    visit("deliveries_no_memory", deliveries_no_memory);
    visit("reads_paused_no_memory", reads_paused_no_memory);
    visit("partial_messages_evicted", partial_messages_evicted);
    visit("worker_messages_sent", worker_messages_sent);
    visit("worker_messages_received", worker_messages_received);
    visit("worker_messages_no_memory", worker_messages_no_memory);
    visit("worker_queues_full", worker_queues_full);
    visit("clients_paused_queue_full", clients_paused_queue_full);
    visit("pongs_delayed", pongs_delayed);
    visit("worker_notices_lost", worker_notices_lost);
    visit("no_responders_skipped", no_responders_skipped);
    visit("queue_members_vanished", queue_members_vanished);
    visit("queue_messages_lost", queue_messages_lost);
    visit("match_cache_hits", match_cache_hits);
    visit("match_cache_misses", match_cache_misses);
    visit("fanouts_split", fanouts_split);
    for_each_of_accounts_and_routes(visit);
  }
  template <typename Visitor>
  void for_each_of_accounts_and_routes(Visitor& visit) const {
    visit("no_responders", no_responders);
    visit("no_subscriber_msgs", no_subscriber_msgs);
    visit("responders_not_measured", responders_not_measured);
    visit("trace_events", trace_events);
    visit("traces_skipped", traces_skipped);
    visit("traces_cut", traces_cut);
    visit("import_cycles", import_cycles);
    visit("import_messages_lost", import_messages_lost);
    visit("reply_mappings_evicted", reply_mappings_evicted);
    visit("reply_mappings_expired", reply_mappings_expired);
    visit("gateway_reply_prefixes_dropped", gateway_reply_prefixes_dropped);
    visit("engine_reply_interest_dropped", engine_reply_interest_dropped);
    visit("mqtt_correlations_dropped", mqtt_correlations_dropped);
    visit("mqtt_catch_ups_dropped", mqtt_catch_ups_dropped);
    visit("mqtt_copy_checks_dropped", mqtt_copy_checks_dropped);
    visit("no_responders_delayed", no_responders_delayed);
    visit("latency_samples_lost", latency_samples_lost);
    visit("account_connections_exceeded", account_connections_exceeded);
    visit("user_connections_exceeded", user_connections_exceeded);
    visit("rate_limit_pauses", rate_limit_pauses);
    visit("input_discarded_bytes", input_discarded_bytes);
    visit("input_timeouts", input_timeouts);
    visit("lame_duck_timeouts", lame_duck_timeouts);
    visit("policy_dropped_msgs", policy_dropped_msgs);
    visit("policy_dropped_bytes", policy_dropped_bytes);
    visit("policy_replaced_msgs", policy_replaced_msgs);
    visit("policy_conflated_msgs", policy_conflated_msgs);
    visit("mqtt_connections", mqtt_connections);
    visit("mqtt_malformed_packets", mqtt_malformed_packets);
    visit("mqtt_storage_errors", mqtt_storage_errors);
    visit("mqtt_takeovers", mqtt_takeovers);
    visit("mqtt_imports_abandoned", mqtt_imports_abandoned);
    visit("mqtt_imports_unstored", mqtt_imports_unstored);
    visit("engine_dropped_msgs", engine_dropped_msgs);
    visit("route_in_msgs", route_in_msgs);
    visit("route_in_bytes", route_in_bytes);
    visit("route_out_msgs", route_out_msgs);
    visit("route_out_bytes", route_out_bytes);
    visit("route_slow_consumers", route_slow_consumers);
    visit("route_waits_sent", route_waits_sent);
    visit("route_waits_received", route_waits_received);
    visit("route_window_waits", route_window_waits);
    visit("route_silences", route_silences);
    visit("route_stale_connections", route_stale_connections);
    visit("route_interest_refused", route_interest_refused);
    visit("leaf_in_msgs", leaf_in_msgs);
    visit("leaf_in_bytes", leaf_in_bytes);
    visit("leaf_out_msgs", leaf_out_msgs);
    visit("leaf_out_bytes", leaf_out_bytes);
    visit("leaf_slow_consumers", leaf_slow_consumers);
    visit("leaf_stale_connections", leaf_stale_connections);
    visit("leaf_connections_refused", leaf_connections_refused);
    visit("link_compression_errors", link_compression_errors);
    visit("leaf_loops", leaf_loops);
    visit("gateway_in_msgs", gateway_in_msgs);
    visit("gateway_in_bytes", gateway_in_bytes);
    visit("gateway_out_msgs", gateway_out_msgs);
    visit("gateway_out_bytes", gateway_out_bytes);
    visit("internal_in_msgs", internal_in_msgs);
    visit("internal_in_bytes", internal_in_bytes);
    visit("internal_out_msgs", internal_out_msgs);
    visit("internal_out_bytes", internal_out_bytes);
    visit("gateway_slow_consumers", gateway_slow_consumers);
    visit("gateway_stale_connections", gateway_stale_connections);
  }
};

}  // namespace wirebird::broker
