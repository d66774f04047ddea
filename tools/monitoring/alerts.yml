# Prometheus alert rules for Wirebird. The scrape job must be named "wirebird".
# The manual's page alerts.md says what each alert means, and what to do.
groups:
  - name: wirebird
    rules:
      - alert: WirebirdDown
        expr: up{job="wirebird"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer on its monitoring port."

      - alert: WirebirdRestartsRepeatedly
        expr: changes(wirebird_start_time_seconds[15m]) >= 3
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} started {{ $value }} times in 15 minutes."

      - alert: WirebirdReloadFailed
        expr: wirebird_last_reload_failed == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The latest reload of {{ $labels.instance }} has failed."

      - alert: WirebirdRouteLost
        expr: sum by (instance) (wirebird_findings{kind=~"node_lost|route_down"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks a route. wirebird check names it."

      - alert: WirebirdGatewayDown
        expr: wirebird_gateway_up == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no gateway to the cluster {{ $labels.gateway }}."

      - alert: WirebirdLeafConnectionsLost
        expr: wirebird_leafnodes == 0 and max_over_time(wirebird_leafnodes[30m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has lost all its leaf connections."

      - alert: WirebirdLeafRemoteDown
        expr: sum by (instance) (wirebird_findings{kind="leaf_remote_down"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no connection to one of its hubs."

      - alert: WirebirdInterestRefused
        expr: wirebird_links_with_refused_interest > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has ignored subscriptions on {{ $labels.kind }} links."

      - alert: WirebirdStorageEngineDown
        expr: wirebird_engine_up == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The storage engine of {{ $labels.instance }} is down or does not answer."

      - alert: WirebirdStorageEngineRestartsRepeatedly
        expr: increase(wirebird_engine_restarts_total[15m]) >= 3
        labels: {severity: warning}
        annotations:
          summary: "The storage engine of {{ $labels.instance }} restarts repeatedly."

      - alert: WirebirdStoreDiskFull
        expr: wirebird_engine_disk_full == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses publishes to streams because its disk is full."

      - alert: WirebirdStoreDiskSlow
        expr: >-
          wirebird_commit_wait_seconds > 2
          or rate(wirebird_commit_sync_seconds_total[2m]) > 0.2 * rate(wirebird_commit_syncs_total[2m])
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} delays the acknowledgements of streams."

      - alert: WirebirdStoreSyncFailed
        expr: increase(wirebird_commit_failed_syncs_total[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} could not write a stream to its disk."

      - alert: WirebirdStoreNearlyFull
        expr: wirebird_engine_stored_bytes > 0.9 * wirebird_engine_store_limit_bytes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.storage }} store of {{ $labels.instance }} is over 90 % full."

      - alert: WirebirdJetStreamWithoutQuorum
        expr: wirebird_jetstream_no_quorum == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "JetStream has no quorum at {{ $labels.instance }}."

      - alert: WirebirdStreamWithoutQuorum
        expr: max without (instance) (wirebird_stream_no_quorum) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Stream {{ $labels.stream }} in {{ $labels.account }} has no quorum."

      - alert: WirebirdStreamFull
        expr: max without (instance) (wirebird_stream_full) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Stream {{ $labels.stream }} in {{ $labels.account }} refuses messages."

      - alert: WirebirdStreamLacksReplica
        expr: max without (instance) (wirebird_stream_degraded) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Stream {{ $labels.stream }} in {{ $labels.account }} lacks a replica."

      - alert: WirebirdConsumerWithoutQuorum
        expr: max without (instance) (wirebird_consumer_no_quorum) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Consumer {{ $labels.consumer }} of {{ $labels.stream }} has no quorum."

      - alert: WirebirdConsumerFallsBehind
        expr: avg_over_time(max without (instance) (wirebird_consumer_behind)[5m:1m]) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Consumer {{ $labels.consumer }} of {{ $labels.stream }} falls behind."

      - alert: WirebirdStreamsNotMonitored
        expr: wirebird_jetstream_partial == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has too many streams and consumers to list."

      - alert: WirebirdMessagesDropped
        expr: >
          sum by (instance, reason) (increase(wirebird_drops_total{what="message",
          reason!~"reserved_subject|slow_consumer_policy"}[5m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} dropped messages: {{ $labels.reason }}."

      - alert: WirebirdSlowConsumerClosed
        expr: >
          sum by (instance, reason) (increase(wirebird_drops_total{what="client",
          reason=~"max_pending|write_deadline|no_memory|output_limit"}[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} closed a slow consumer: {{ $labels.reason }}."

      - alert: WirebirdConnectionsRefused
        expr: >
          sum by (instance, reason) (increase(wirebird_drops_total{what="client",
          reason=~"max_connections|no_memory_for_another|no_open_file_or_place"}[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refused connections: {{ $labels.reason }}."

      - alert: WirebirdPublishersThrottled
        expr: sum by (instance) (rate(wirebird_broker_publishers_throttled_total[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A subscriber slows publishers on {{ $labels.instance }}."

      - alert: WirebirdSubscriberStallsPublishers
        expr: wirebird_subscriber_stall_seconds > 10
        labels: {severity: warning}
        annotations:
          summary: "Connection {{ $labels.cid }} ({{ $labels.name }}) on {{ $labels.instance }} stalls its publishers."

      - alert: WirebirdServiceSilent
        expr: sum by (instance) (wirebird_findings{kind="service_silent"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A service instance on {{ $labels.instance }} has stopped answering."

      - alert: WirebirdServiceSlow
        expr: sum by (instance) (wirebird_findings{kind="service_slow"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A service instance on {{ $labels.instance }} is far slower than others."

      - alert: WirebirdWorkerSaturated
        expr: wirebird_worker_busy_ratio > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Worker {{ $labels.worker }} of {{ $labels.instance }} is almost always busy."

      - alert: WirebirdArenaNearlyFull
        expr: wirebird_arena_used_bytes / wirebird_arena_limit_bytes > 0.7
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Worker {{ $labels.worker }} of {{ $labels.instance }} is short of memory."

      - alert: WirebirdNicDropsFrames
        expr: >
          sum by (instance, reason) (rate(wirebird_drops_total{what="frame",
          reason=~"receive_queue_full|no_free_frame|not_sent|does_not_fit"}[5m])) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The NIC of {{ $labels.instance }} drops frames: {{ $labels.reason }}."

      - alert: WirebirdNicLinkDown
        expr: max by (instance, device) (wirebird_nic_link_up) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "NIC {{ $labels.device }} of {{ $labels.instance }} has no link."

      - alert: WirebirdIpGatewaySilent
        expr: wirebird_silent_ip_gateways > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "An IP gateway of {{ $labels.instance }} does not answer. /netz names it."

      - alert: WirebirdBondMemberNotJoined
        expr: max by (instance, device) (wirebird_nic_link_unjoined) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "NIC {{ $labels.device }} of {{ $labels.instance }} has not joined its bond."

      - alert: WirebirdAddressConflict
        expr: sum by (instance) (increase(wirebird_net_arp_conflicts_total[5m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "Another host uses the IP address of {{ $labels.instance }}."

      - alert: WirebirdCertificateExpiresSoon
        expr: wirebird_tls_cert_not_after_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A {{ $labels.use }} certificate of {{ $labels.instance }} expires soon."
