# Unit tests of the alert rules, for `promtool test rules`. Samples are one minute apart.
rule_files: [../../tools/monitoring/alerts.yml]
evaluation_interval: 1m
tests:
  # Refusals by allow_networks are intended, and raise no alert. Neither do packets without a route,
  # which any scanner in another network causes.
  - interval: 1m
    input_series:
      - series: wirebird_drops_total{instance="a", what="frame", reason="no_route"}
        values: 0+1000x20
      - series: wirebird_drops_total{instance="a", what="client", reason="allow_networks"}
        values: 0+1000x20
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m, exp_samples: []}

  # A server that stops answering is reported after a minute.
  - interval: 1m
    input_series:
      - series: up{job="wirebird",instance="a"}
        values: 1 0x10
      - series: up{job="wirebird",instance="b"}
        values: 1x11
      - series: up{job="other",instance="c"}
        values: 0x11
    alert_rule_test:
      - {alertname: WirebirdDown, eval_time: 1m}
      - alertname: WirebirdDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: wirebird, instance: a}
            exp_annotations: {summary: "a does not answer on its monitoring port."}

  # One restart is normal.
  - interval: 1m
    input_series:
      - series: wirebird_start_time_seconds{instance="a"}
        values: 1 2 3 4 4
    alert_rule_test:
      - {alertname: WirebirdRestartsRepeatedly, eval_time: 1m}
      - alertname: WirebirdRestartsRepeatedly
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: "a started 3 times in 15 minutes."}

  # A reload that the operator corrects within five minutes is not reported.
  - interval: 1m
    input_series:
      - series: wirebird_last_reload_failed{instance="a"}
        values: 0 1x6 0
      - series: wirebird_last_reload_failed{instance="b"}
        values: 0 1 1 1 0x4
    alert_rule_test:
      - {alertname: WirebirdReloadFailed, eval_time: 3m}
      - alertname: WirebirdReloadFailed
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: "The latest reload of a has failed."}
      - {alertname: WirebirdReloadFailed, eval_time: 8m}

  # A link with refused interest is reported until it has recovered.
  - interval: 1m
    input_series:
      - series: wirebird_links_with_refused_interest{instance="a", kind="route"}
        values: 0 1x30 0
      - series: wirebird_links_with_refused_interest{instance="a", kind="leaf"}
        values: 0x32
    alert_rule_test:
      - {alertname: WirebirdInterestRefused, eval_time: 0m}
      - alertname: WirebirdInterestRefused
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, kind: route}
            exp_annotations: {summary: "a has ignored subscriptions on route links."}
      - {alertname: WirebirdInterestRefused, eval_time: 32m}

  # An engine that is back within two minutes, or restarts once, is not reported.
  - interval: 1m
    input_series:
      - series: wirebird_engine_up{instance="a"}
        values: 1 0x5
      - series: wirebird_engine_up{instance="b"}
        values: 1 1 1 0 0 1
      - series: wirebird_engine_restarts_total{instance="a"}
        values: 0 1x5
      - series: wirebird_engine_restarts_total{instance="b"}
        values: 0+1x5
    alert_rule_test:
      - alertname: WirebirdStorageEngineDown
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: "The storage engine of a is down or does not answer."}
      - alertname: WirebirdStorageEngineRestartsRepeatedly
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, instance: b}
            exp_annotations: {summary: "The storage engine of b restarts repeatedly."}

  # A stream gets one alert for all its replicas, and none for an election or a burst.
  - interval: 1m
    input_series:
      - series: wirebird_jetstream_no_quorum{instance="a"}
        values: 1x8
      - series: wirebird_stream_no_quorum{instance="a",account="A",stream="S"}
        values: 1x8
      - series: wirebird_stream_no_quorum{instance="a",account="A",stream="T"}
        values: 0x6 1
      - series: wirebird_stream_no_quorum{instance="b",account="A",stream="S"}
        values: 1x8
      - series: wirebird_stream_full{instance="a",account="A",stream="S"}
        values: 1x8
      - series: wirebird_stream_degraded{instance="a",account="A",stream="S"}
        values: 1x8
      - series: wirebird_consumer_no_quorum{instance="a",account="A",stream="S",consumer="C"}
        values: 1x8
      - series: wirebird_consumer_behind{instance="a",account="A",stream="S",consumer="C"}
        values: 1x8
      - series: wirebird_consumer_behind{instance="a",account="A",stream="T",consumer="C"}
        values: 0x6 1
      - series: wirebird_jetstream_partial{instance="a"}
        values: 1x8
    alert_rule_test:
      - alertname: WirebirdJetStreamWithoutQuorum
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: "JetStream has no quorum at a."}
      - alertname: WirebirdStreamWithoutQuorum
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, account: A, stream: S}
            exp_annotations: {summary: "Stream S in A has no quorum."}
      - alertname: WirebirdStreamFull
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, account: A, stream: S}
            exp_annotations: {summary: "Stream S in A refuses messages."}
      - alertname: WirebirdStreamLacksReplica
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, account: A, stream: S}
            exp_annotations: {summary: "Stream S in A lacks a replica."}
      - alertname: WirebirdConsumerWithoutQuorum
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, account: A, stream: S, consumer: C}
            exp_annotations: {summary: "Consumer C of S has no quorum."}
      - alertname: WirebirdConsumerFallsBehind
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, account: A, stream: S, consumer: C}
            exp_annotations: {summary: "Consumer C of S falls behind."}
      - alertname: WirebirdStreamsNotMonitored
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: "a has too many streams and consumers to list."}

  # Each kind of storage is compared with its own limit.
  - interval: 1m
    input_series:
      - series: wirebird_engine_disk_full{instance="a"}
        values: 0 1x6
      - series: wirebird_engine_disk_full{instance="b"}
        values: 0x7
      - series: wirebird_engine_stored_bytes{instance="a",storage="file"}
        values: 95x7
      - series: wirebird_engine_store_limit_bytes{instance="a",storage="file"}
        values: 1000x7
      - series: wirebird_engine_stored_bytes{instance="a",storage="memory"}
        values: 95x7
      - series: wirebird_engine_store_limit_bytes{instance="a",storage="memory"}
        values: 100x7
    alert_rule_test:
      - alertname: WirebirdStoreDiskFull
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: "a refuses publishes to streams because its disk is full."}
      - alertname: WirebirdStoreNearlyFull
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, storage: memory}
            exp_annotations: {summary: "The memory store of a is over 90 % full."}

  # The disk of a is slow, that of b has stalled, and that of c is fast but fails once.
  - interval: 1m
    input_series:
      - series: wirebird_commit_syncs_total{instance="a"}
        values: 0+100x6
      - series: wirebird_commit_sync_seconds_total{instance="a"}
        values: 0+50x6
      - series: wirebird_commit_wait_seconds{instance="b"}
        values: 0+60x6
      - series: wirebird_commit_syncs_total{instance="c"}
        values: 0+10000x6
      - series: wirebird_commit_sync_seconds_total{instance="c"}
        values: 0+50x6
      - series: wirebird_commit_failed_syncs_total{instance="c"}
        values: 0 0 1x4
    alert_rule_test:
      - alertname: WirebirdStoreDiskSlow
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: "The disk of a delays the acknowledgements of streams."}
          - exp_labels: {severity: warning, instance: b}
            exp_annotations: {summary: "The disk of b delays the acknowledgements of streams."}
      - alertname: WirebirdStoreSyncFailed
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, instance: c}
            exp_annotations: {summary: "c could not write a stream to its disk."}

  # A route that returns within five minutes is not reported.
  - interval: 1m
    input_series:
      - series: wirebird_findings{instance="a",kind="node_lost",severity="critical"}
        values: 0 1x10
      - series: wirebird_findings{instance="b",kind="route_down",severity="warning"}
        values: 0 1 1 0x8
    alert_rule_test:
      - {alertname: WirebirdRouteLost, eval_time: 3m}
      - alertname: WirebirdRouteLost
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: "a lacks a route. wirebird check names it."}

  # The findings of b end before an alert fires.
  - interval: 1m
    input_series:
      - series: wirebird_findings{instance="a",kind="leaf_remote_down"}
        values: 0 1x10
      - series: wirebird_findings{instance="b",kind="leaf_remote_down"}
        values: 0 1 0x9
      - series: wirebird_findings{instance="a",kind="service_silent"}
        values: 0 1x10
      - series: wirebird_findings{instance="b",kind="service_silent"}
        values: 0 1 0x9
      - series: wirebird_findings{instance="a",kind="service_slow"}
        values: 0 1x10
      - series: wirebird_findings{instance="b",kind="service_slow"}
        values: 0 1 0x9
    alert_rule_test:
      - {alertname: WirebirdLeafRemoteDown, eval_time: 1m}
      - alertname: WirebirdLeafRemoteDown
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: "a has no connection to one of its hubs."}
      - {alertname: WirebirdServiceSilent, eval_time: 1m}
      - alertname: WirebirdServiceSilent
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: "A service instance on a has stopped answering."}
      - {alertname: WirebirdServiceSlow, eval_time: 1m}
      - alertname: WirebirdServiceSlow
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: "A service instance on a is far slower than others."}

  # A gateway that returns within five minutes is not reported.
  - interval: 1m
    input_series:
      - series: wirebird_gateway_up{instance="a",gateway="west"}
        values: 1 0x10
      - series: wirebird_gateway_up{instance="a",gateway="east"}
        values: 1 0 0 1x8
    alert_rule_test:
      - {alertname: WirebirdGatewayDown, eval_time: 3m}
      - alertname: WirebirdGatewayDown
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, gateway: west}
            exp_annotations: {summary: "a has no gateway to the cluster west."}

  # A hub that loses some of its leaf nodes, or has never had one, is not reported.
  - interval: 1m
    input_series:
      - series: wirebird_leafnodes{instance="a"}
        values: 1 0x10
      - series: wirebird_leafnodes{instance="b"}
        values: 9 8x10
      - series: wirebird_leafnodes{instance="c"}
        values: 0x11
    alert_rule_test:
      - {alertname: WirebirdLeafConnectionsLost, eval_time: 3m}
      - alertname: WirebirdLeafConnectionsLost
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: "a has lost all its leaf connections."}

  # A message that a client may not publish, or that a chosen policy drops, is no fault.
  - interval: 1m
    input_series:
      - series: wirebird_drops_total{instance="a",what="message",reason="no_memory"}
        values: 0 0 0 5
      - series: wirebird_drops_total{instance="a",what="message",reason="reserved_subject"}
        values: 0+1x3
      - series: wirebird_drops_total{instance="a",what="message",reason="slow_consumer_policy"}
        values: 0+1x3
    alert_rule_test:
      - {alertname: WirebirdMessagesDropped, eval_time: 2m}
      - alertname: WirebirdMessagesDropped
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, reason: no_memory}
            exp_annotations: {summary: "a dropped messages: no_memory."}

  # A stale client is not a slow consumer.
  - interval: 1m
    input_series:
      - series: wirebird_drops_total{instance="a",what="client",reason="max_pending"}
        values: 0 0 0 1
      - series: wirebird_drops_total{instance="a",what="client",reason="stale"}
        values: 0+1x3
    alert_rule_test:
      - {alertname: WirebirdSlowConsumerClosed, eval_time: 2m}
      - alertname: WirebirdSlowConsumerClosed
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, reason: max_pending}
            exp_annotations: {summary: "a closed a slow consumer: max_pending."}

  # A connection limit is reported at once.
  - interval: 1m
    input_series:
      - series: wirebird_drops_total{instance="a",what="client",reason="max_connections"}
        values: 0 0 0 9
    alert_rule_test:
      - {alertname: WirebirdConnectionsRefused, eval_time: 2m}
      - alertname: WirebirdConnectionsRefused
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, reason: max_connections}
            exp_annotations: {summary: "a refused connections: max_connections."}

  - interval: 1m
    input_series:
      - series: wirebird_subscriber_stall_seconds{instance="a",cid="7",name="tap"}
        values: 2 62
    alert_rule_test:
      - {alertname: WirebirdSubscriberStallsPublishers, eval_time: 0m}
      - alertname: WirebirdSubscriberStallsPublishers
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, cid: "7", name: tap}
            exp_annotations: {summary: "Connection 7 (tap) on a stalls its publishers."}

  # Short bursts of back-pressure are normal.
  - interval: 1m
    input_series:
      - series: wirebird_broker_publishers_throttled_total{instance="a",worker="0"}
        values: 0+5x15
      - series: wirebird_broker_publishers_throttled_total{instance="b",worker="0"}
        values: 0 5x14
    alert_rule_test:
      - {alertname: WirebirdPublishersThrottled, eval_time: 5m}
      - alertname: WirebirdPublishersThrottled
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: "A subscriber slows publishers on a."}

  # Only the saturated worker is named.
  - interval: 1m
    input_series:
      - series: wirebird_worker_busy_ratio{instance="a",worker="0"}
        values: 0.5x12
      - series: wirebird_worker_busy_ratio{instance="a",worker="1"}
        values: 0.99x12
    alert_rule_test:
      - {alertname: WirebirdWorkerSaturated, eval_time: 5m}
      - alertname: WirebirdWorkerSaturated
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, worker: "1"}
            exp_annotations: {summary: "Worker 1 of a is almost always busy."}

  # The arena is compared with its own limit.
  - interval: 1m
    input_series:
      - series: wirebird_arena_used_bytes{instance="a",worker="0"}
        values: 10x6 80x8
      - series: wirebird_arena_limit_bytes{instance="a",worker="0"}
        values: 100x15
    alert_rule_test:
      - {alertname: WirebirdArenaNearlyFull, eval_time: 6m}
      - alertname: WirebirdArenaNearlyFull
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, worker: "0"}
            exp_annotations: {summary: "Worker 0 of a is short of memory."}

  # Frames of other VLANs are not a fault.
  - interval: 1m
    input_series:
      - series: wirebird_drops_total{instance="a",what="frame",reason="receive_queue_full"}
        values: 0+600x10
      - series: wirebird_drops_total{instance="a",what="frame",reason="other_vlan"}
        values: 0+600x10
    alert_rule_test:
      - {alertname: WirebirdNicDropsFrames, eval_time: 3m}
      - alertname: WirebirdNicDropsFrames
        eval_time: 9m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, reason: receive_queue_full}
            exp_annotations: {summary: "The NIC of a drops frames: receive_queue_full."}

  # One member of a bond loses its link for a moment, and the other for three minutes.
  - interval: 1m
    input_series:
      - series: wirebird_nic_link_up{instance="a",device="first"}
        values: 1 0 1 1 1
      - series: wirebird_nic_link_up{instance="a",device="second"}
        values: 1 0 0 0 1
    alert_rule_test:
      - {alertname: WirebirdNicLinkDown, eval_time: 1m}
      - alertname: WirebirdNicLinkDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, device: second}
            exp_annotations: {summary: "NIC second of a has no link."}
      - {alertname: WirebirdNicLinkDown, eval_time: 4m}

  # An IP gateway is silent for a moment at one server, and for three minutes at another.
  - interval: 1m
    input_series:
      - series: wirebird_silent_ip_gateways{instance="a"}
        values: 0 1 2 1 0
      - series: wirebird_silent_ip_gateways{instance="b"}
        values: 0 1 0 0 0
    alert_rule_test:
      - {alertname: WirebirdIpGatewaySilent, eval_time: 1m}
      - alertname: WirebirdIpGatewaySilent
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: "An IP gateway of a does not answer. /netz names it."}
      - {alertname: WirebirdIpGatewaySilent, eval_time: 4m}

  # The second member joins after three minutes.
  - interval: 1m
    input_series:
      - series: wirebird_nic_link_unjoined{instance="a",device="first"}
        values: 0x4
      - series: wirebird_nic_link_unjoined{instance="a",device="second"}
        values: 1 1 1 0 0
    alert_rule_test:
      - {alertname: WirebirdBondMemberNotJoined, eval_time: 0m}
      - alertname: WirebirdBondMemberNotJoined
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, device: second}
            exp_annotations: {summary: "NIC second of a has not joined its bond."}
      - {alertname: WirebirdBondMemberNotJoined, eval_time: 3m}

  # One conflicting announcement is enough.
  - interval: 1m
    input_series:
      - series: wirebird_net_arp_conflicts_total{instance="a",worker="0"}
        values: 0 0 0 1
    alert_rule_test:
      - {alertname: WirebirdAddressConflict, eval_time: 2m}
      - alertname: WirebirdAddressConflict
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: "Another host uses the IP address of a."}

  # The certificate expires after 14 days and 2 minutes, and is renewed after 5 minutes.
  - interval: 1m
    input_series:
      - series: wirebird_tls_cert_not_after_seconds{instance="a",use="cluster"}
        values: 1209720+0x4 9000000
    alert_rule_test:
      - {alertname: WirebirdCertificateExpiresSoon, eval_time: 1m}
      - alertname: WirebirdCertificateExpiresSoon
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, use: cluster}
            exp_annotations: {summary: "A cluster certificate of a expires soon."}
      - {alertname: WirebirdCertificateExpiresSoon, eval_time: 5m}
