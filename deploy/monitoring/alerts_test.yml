# Tests of alerts.yml: each alert is silent a minute before its time, then fires for the sick series alone.
#   promtool test rules alerts_test.yml
rule_files:
  - alerts.yml
evaluation_interval: 1m

tests:
  # Targets of other jobs are no brokers.
  - interval: 1m
    input_series:
      - {series: 'up{job="kronika", instance="a"}', values: '0x30'}
      - {series: 'up{job="kronika", instance="b"}', values: '1x30'}
      - {series: 'up{job="other", instance="c"}', values: '0x30'}
    alert_rule_test:
      - {alertname: KronikaBrokerDown, eval_time: 0m, exp_alerts: []}
      - alertname: KronikaBrokerDown
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: kronika, instance: a}
            exp_annotations:
              summary: Broker a is unreachable
              runbook: docs/reference/alerts.md#kronikabrokerdown

  - interval: 1m
    input_series:
      - {series: 'kronika_ready{job="kronika", instance="a"}', values: '0x30'}
      - {series: 'kronika_ready{job="kronika", instance="b"}', values: '1x30'}
    alert_rule_test:
      - {alertname: KronikaBrokerNotReady, eval_time: 4m, exp_alerts: []}
      - alertname: KronikaBrokerNotReady
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a}
            exp_annotations:
              summary: Broker a is running but not ready
              runbook: docs/reference/alerts.md#kronikabrokernotready

  - interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="kronika", instance="a"}', values: '1 2 3 4'}
      - {series: 'process_start_time_seconds{job="kronika", instance="b"}', values: '1 1 2 2'}
    alert_rule_test:
      - {alertname: KronikaBrokerRestarting, eval_time: 2m, exp_alerts: []}
      - alertname: KronikaBrokerRestarting
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a}
            exp_annotations:
              summary: Broker a restarted 3 times in 30 minutes
              runbook: docs/reference/alerts.md#kronikabrokerrestarting

  - interval: 1m
    input_series:
      - {series: 'kronika_peer_connected{job="kronika", instance="a", peer="3"}', values: '0x30'}
      - {series: 'kronika_peer_connected{job="kronika", instance="b", peer="3"}', values: '1x30'}
    alert_rule_test:
      - {alertname: KronikaPeerDisconnected, eval_time: 4m, exp_alerts: []}
      - alertname: KronikaPeerDisconnected
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a, peer: "3"}
            exp_annotations:
              summary: Broker a has no connection to broker 3
              runbook: docs/reference/alerts.md#kronikapeerdisconnected

  # One broker that reports an active controller is enough, also one with the id 0.
  - interval: 1m
    input_series:
      - {series: 'kronika_controller_id{job="kronika", instance="a"}', values: '-1x30'}
      - {series: 'kronika_controller_id{job="kronika", instance="b"}', values: '0x4 -1x30'}
    alert_rule_test:
      - {alertname: KronikaNoController, eval_time: 5m, exp_alerts: []}
      - alertname: KronikaNoController
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, job: kronika}
            exp_annotations:
              summary: No broker of kronika reports an active controller
              runbook: docs/reference/alerts.md#kronikanocontroller

  # A cluster without a ready broker is believed; a broker that is cut off from ready ones is not.
  - interval: 1m
    input_series:
      - {series: 'kronika_cluster_partitions_leaderless{job="kronika", instance="a"}', values: '4x30'}
      - {series: 'kronika_ready{job="kronika", instance="a"}', values: '0x30'}
      - {series: 'kronika_cluster_partitions_leaderless{job="kronika-2", instance="b"}', values: '9x30'}
      - {series: 'kronika_ready{job="kronika-2", instance="b"}', values: '0x30'}
      - {series: 'kronika_cluster_partitions_leaderless{job="kronika-2", instance="c"}', values: '0x30'}
      - {series: 'kronika_ready{job="kronika-2", instance="c"}', values: '1x30'}
    alert_rule_test:
      - {alertname: KronikaPartitionsLeaderless, eval_time: 0m, exp_alerts: []}
      - alertname: KronikaPartitionsLeaderless
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: kronika}
            exp_annotations:
              summary: 4 partitions of kronika have no leader
              runbook: docs/reference/alerts.md#kronikapartitionsleaderless

  - interval: 1m
    input_series:
      - {series: 'kronika_cluster_partitions_unwritable{job="kronika", instance="a"}', values: '4x30'}
      - {series: 'kronika_ready{job="kronika", instance="a"}', values: '0x30'}
      - {series: 'kronika_cluster_partitions_unwritable{job="kronika-2", instance="b"}', values: '9x30'}
      - {series: 'kronika_ready{job="kronika-2", instance="b"}', values: '0x30'}
      - {series: 'kronika_cluster_partitions_unwritable{job="kronika-2", instance="c"}', values: '0x30'}
      - {series: 'kronika_ready{job="kronika-2", instance="c"}', values: '1x30'}
    alert_rule_test:
      - {alertname: KronikaPartitionsUnwritable, eval_time: 0m, exp_alerts: []}
      - alertname: KronikaPartitionsUnwritable
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: kronika}
            exp_annotations:
              summary: 4 partitions of kronika reject writes with acks=all
              runbook: docs/reference/alerts.md#kronikapartitionsunwritable

  - interval: 1m
    input_series:
      - {series: 'kronika_cluster_partitions_under_min_isr{job="kronika", instance="a"}', values: '4x30'}
      - {series: 'kronika_ready{job="kronika", instance="a"}', values: '0x30'}
      - {series: 'kronika_cluster_partitions_under_min_isr{job="kronika-2", instance="b"}', values: '9x30'}
      - {series: 'kronika_ready{job="kronika-2", instance="b"}', values: '0x30'}
      - {series: 'kronika_cluster_partitions_under_min_isr{job="kronika-2", instance="c"}', values: '0x30'}
      - {series: 'kronika_ready{job="kronika-2", instance="c"}', values: '1x30'}
    alert_rule_test:
      - {alertname: KronikaPartitionsUnderMinIsr, eval_time: 0m, exp_alerts: []}
      - alertname: KronikaPartitionsUnderMinIsr
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika}
            exp_annotations:
              summary: 4 partitions of kronika have fewer in-sync replicas than min.insync.replicas
              runbook: docs/reference/alerts.md#kronikapartitionsunderminisr

  - interval: 1m
    input_series:
      - {series: 'kronika_cluster_partitions_under_replicated{job="kronika", instance="a"}', values: '4x30'}
      - {series: 'kronika_ready{job="kronika", instance="a"}', values: '0x30'}
      - {series: 'kronika_cluster_partitions_under_replicated{job="kronika-2", instance="b"}', values: '9x30'}
      - {series: 'kronika_ready{job="kronika-2", instance="b"}', values: '0x30'}
      - {series: 'kronika_cluster_partitions_under_replicated{job="kronika-2", instance="c"}', values: '0x30'}
      - {series: 'kronika_ready{job="kronika-2", instance="c"}', values: '1x30'}
    alert_rule_test:
      - {alertname: KronikaPartitionsUnderReplicated, eval_time: 9m, exp_alerts: []}
      - alertname: KronikaPartitionsUnderReplicated
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika}
            exp_annotations:
              summary: 4 partitions of kronika have a replica that is not in sync
              runbook: docs/reference/alerts.md#kronikapartitionsunderreplicated

  - interval: 1m
    input_series:
      - {series: 'kronika_disk_free_bytes{job="kronika", instance="a"}', values: '14x30'}
      - {series: 'kronika_disk_free_bytes{job="kronika", instance="b"}', values: '16x30'}
      - {series: 'kronika_disk_total_bytes{job="kronika", instance="a"}', values: '100x30'}
      - {series: 'kronika_disk_total_bytes{job="kronika", instance="b"}', values: '100x30'}
    alert_rule_test:
      - {alertname: KronikaDiskFilling, eval_time: 9m, exp_alerts: []}
      - alertname: KronikaDiskFilling
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a}
            exp_annotations:
              summary: Less than 15% of the disk of broker a is free
              runbook: docs/reference/alerts.md#kronikadiskfilling

  - interval: 1m
    input_series:
      - {series: 'kronika_disk_free_inodes{job="kronika", instance="a"}', values: '14x30'}
      - {series: 'kronika_disk_free_inodes{job="kronika", instance="b"}', values: '0x30'}
      - {series: 'kronika_disk_total_inodes{job="kronika", instance="a"}', values: '100x30'}
      - {series: 'kronika_disk_total_inodes{job="kronika", instance="b"}', values: '0x30'}
    alert_rule_test:
      - {alertname: KronikaInodesFilling, eval_time: 9m, exp_alerts: []}
      - alertname: KronikaInodesFilling
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a}
            exp_annotations:
              summary: Less than 15% of the inodes of broker a are free
              runbook: docs/reference/alerts.md#kronikainodesfilling

  - interval: 1m
    input_series:
      - {series: 'kronika_disk_shortage{job="kronika", instance="a", resource="inodes"}', values: '1x30'}
      - {series: 'kronika_disk_shortage{job="kronika", instance="a", resource="quota"}', values: '0x30'}
    alert_rule_test:
      - {alertname: KronikaDiskShortage, eval_time: 0m, exp_alerts: []}
      - alertname: KronikaDiskShortage
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: kronika, instance: a, resource: inodes}
            exp_annotations:
              summary: Broker a cannot write because its disk has run out of inodes
              runbook: docs/reference/alerts.md#kronikadiskshortage

  - interval: 1m
    input_series:
      - {series: 'kronika_disk_low{job="kronika", instance="a"}', values: '1x30'}
      - {series: 'kronika_disk_low{job="kronika", instance="b"}', values: '0x30'}
    alert_rule_test:
      - {alertname: KronikaDiskLow, eval_time: 0m, exp_alerts: []}
      - alertname: KronikaDiskLow
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: kronika, instance: a}
            exp_annotations:
              summary: Broker a rejects writes because its disk is nearly full
              runbook: docs/reference/alerts.md#kronikadisklow

  - interval: 1m
    input_series:
      - {series: 'kronika_data_dir_online{job="kronika", instance="a", path="/mnt/1"}', values: '0x30'}
      - {series: 'kronika_data_dir_online{job="kronika", instance="a", path="/mnt/2"}', values: '1x30'}
    alert_rule_test:
      - {alertname: KronikaDataDirOffline, eval_time: 0m, exp_alerts: []}
      - alertname: KronikaDataDirOffline
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: kronika, instance: a, path: /mnt/1}
            exp_annotations:
              summary: The data directory /mnt/1 of broker a is offline
              runbook: docs/reference/alerts.md#kronikadatadiroffline

  - interval: 1m
    input_series:
      - {series: 'kronika_replicas_fenced{job="kronika", instance="a"}', values: '2x30'}
      - {series: 'kronika_replicas_fenced{job="kronika", instance="b"}', values: '0x30'}
      - {series: 'kronika_replicas_fenced{job="kronika", instance="c"}', values: '4x30'}
      - {series: 'kronika_replicas_offline{job="kronika", instance="c"}', values: '4x30'}
    alert_rule_test:
      - {alertname: KronikaReplicaDamaged, eval_time: 4m, exp_alerts: []}
      - alertname: KronikaReplicaDamaged
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: kronika, instance: a}
            exp_annotations:
              summary: 2 replicas on broker a are corrupt and have not been repaired
              runbook: docs/reference/alerts.md#kronikareplicadamaged

  - interval: 1m
    input_series:
      - {series: 'kronika_replicas_fenced{job="kronika", instance="a"}', values: '0x70'}
      - {series: 'kronika_replicas_damaged{job="kronika", instance="a"}', values: '3x70'}
      - {series: 'kronika_replicas_differing{job="kronika", instance="a"}', values: '2x70'}
      - {series: 'kronika_replicas_differing{job="kronika", instance="b"}', values: '0x70'}
      - {series: 'kronika_scrub_age_seconds{job="kronika", instance="a"}', values: '301x70'}
      - {series: 'kronika_scrub_interval_seconds{job="kronika", instance="a"}', values: '100x70'}
      - {series: 'kronika_scrub_age_seconds{job="kronika", instance="b"}', values: '301x70'}
      - {series: 'kronika_scrub_interval_seconds{job="kronika", instance="b"}', values: '0x70'}
    alert_rule_test:
      - alertname: KronikaReplicaDamaged
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: kronika, instance: a}
            exp_annotations:
              summary: 3 replicas on broker a are corrupt and have not been repaired
              runbook: docs/reference/alerts.md#kronikareplicadamaged
      - alertname: KronikaReplicasDiffer
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: kronika, instance: a}
            exp_annotations:
              summary: 2 replicas on broker a have diverged from their peers
              runbook: docs/reference/alerts.md#kronikareplicasdiffer
      - {alertname: KronikaScrubberBehind, eval_time: 59m, exp_alerts: []}
      - alertname: KronikaScrubberBehind
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a}
            exp_annotations:
              summary: Broker a has not finished checking its replicas for corruption in three scrub intervals
              runbook: docs/reference/alerts.md#kronikascrubberbehind

  # Leaders that move, a single burst and other APIs raise nothing.
  - interval: 1m
    input_series:
      - {series: 'kronika_request_errors_total{job="kronika", instance="a", api="Produce", error="MESSAGE_TOO_LARGE"}', values: '1+1x30'}
      - {series: 'kronika_request_errors_total{job="kronika", instance="a", api="Produce", error="NOT_LEADER_OR_FOLLOWER"}', values: '1+1x30'}
      - {series: 'kronika_request_errors_total{job="kronika", instance="a", api="Produce", error="REQUEST_TIMED_OUT"}', values: '1 900x30'}
      - {series: 'kronika_request_errors_total{job="kronika", instance="a", api="Fetch", error="OFFSET_OUT_OF_RANGE"}', values: '1+1x30'}
    alert_rule_test:
      - {alertname: KronikaProduceErrors, eval_time: 10m, exp_alerts: []}
      - alertname: KronikaProduceErrors
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, error: MESSAGE_TOO_LARGE}
            exp_annotations:
              summary: Producers of kronika keep getting MESSAGE_TOO_LARGE
              runbook: docs/reference/alerts.md#kronikaproduceerrors

  # 2% are slow at a, and 0.5% at b.
  - interval: 1m
    input_series:
      - {series: 'kronika_request_duration_seconds_bucket{job="kronika", instance="a", api="Produce", le="1"}', values: '0+980x30'}
      - {series: 'kronika_request_duration_seconds_bucket{job="kronika", instance="a", api="Produce", le="2.5"}', values: '0+1000x30'}
      - {series: 'kronika_request_duration_seconds_bucket{job="kronika", instance="a", api="Produce", le="+Inf"}', values: '0+1000x30'}
      - {series: 'kronika_request_duration_seconds_bucket{job="kronika", instance="b", api="Produce", le="1"}', values: '0+995x30'}
      - {series: 'kronika_request_duration_seconds_bucket{job="kronika", instance="b", api="Produce", le="2.5"}', values: '0+1000x30'}
      - {series: 'kronika_request_duration_seconds_bucket{job="kronika", instance="b", api="Produce", le="+Inf"}', values: '0+1000x30'}
    alert_rule_test:
      - {alertname: KronikaProduceSlow, eval_time: 10m, exp_alerts: []}
      - alertname: KronikaProduceSlow
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a, api: Produce}
            exp_annotations:
              summary: Over 1% of the Produce requests at broker a take more than a second
              runbook: docs/reference/alerts.md#kronikaproduceslow

  - interval: 1m
    input_series:
      - {series: 'kronika_connections_refused_total{job="kronika", instance="a"}', values: '0+5x30'}
      - {series: 'kronika_connections_refused_total{job="kronika", instance="b"}', values: '70x30'}
    alert_rule_test:
      - {alertname: KronikaConnectionsRefused, eval_time: 5m, exp_alerts: []}
      - alertname: KronikaConnectionsRefused
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a}
            exp_annotations:
              summary: Broker a is rejecting client connections
              runbook: docs/reference/alerts.md#kronikaconnectionsrefused

  - interval: 1m
    input_series:
      - {series: 'kronika_request_memory_waiting{job="kronika", instance="a"}', values: '7x30'}
      - {series: 'kronika_request_memory_waiting{job="kronika", instance="b"}', values: '0x30'}
    alert_rule_test:
      - {alertname: KronikaRequestMemoryFull, eval_time: 4m, exp_alerts: []}
      - alertname: KronikaRequestMemoryFull
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a}
            exp_annotations:
              summary: 7 connections of broker a are waiting for request memory
              runbook: docs/reference/alerts.md#kronikarequestmemoryfull

  - interval: 1m
    input_series:
      - {series: 'kronika_consumer_group_lag{job="kronika", instance="a", group="slow"}', values: '20000+100x30'}
      - {series: 'kronika_consumer_group_members{job="kronika", instance="a", group="slow"}', values: '1x30'}
      - {series: 'kronika_consumer_group_lag{job="kronika", instance="a", group="catching-up"}', values: '90000-100x30'}
      - {series: 'kronika_consumer_group_members{job="kronika", instance="a", group="catching-up"}', values: '1x30'}
      - {series: 'kronika_consumer_group_lag{job="kronika", instance="a", group="close"}', values: '0+10x30'}
      - {series: 'kronika_consumer_group_members{job="kronika", instance="a", group="close"}', values: '1x30'}
      - {series: 'kronika_consumer_group_lag{job="kronika", instance="a", group="abandoned"}', values: '20000+100x30'}
      - {series: 'kronika_consumer_group_members{job="kronika", instance="a", group="abandoned"}', values: '0x30'}
    alert_rule_test:
      - {alertname: KronikaConsumerGroupFallsBehind, eval_time: 15m, exp_alerts: []}
      - alertname: KronikaConsumerGroupFallsBehind
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, group: slow}
            exp_annotations:
              summary: The lag of consumer group slow keeps growing
              runbook: docs/reference/alerts.md#kronikaconsumergroupfallsbehind

  - interval: 1m
    input_series:
      - {series: 'kronika_tls_certificate_expiry_timestamp_seconds{job="kronika", instance="a", set="peer"}', values: '1123200x30'}
      - {series: 'kronika_tls_certificate_expiry_timestamp_seconds{job="kronika", instance="b", set="peer"}', values: '1296000x30'}
    alert_rule_test:
      - {alertname: KronikaCertificateExpiring, eval_time: 4m, exp_alerts: []}
      - alertname: KronikaCertificateExpiring
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a, set: peer}
            exp_annotations:
              summary: The peer certificate of broker a expires in less than 14 days
              runbook: docs/reference/alerts.md#kronikacertificateexpiring

  - interval: 1m
    input_series:
      - {series: 'kronika_tls_authority_expiry_timestamp_seconds{job="kronika", instance="a", set="peer"}', values: '2505600x30'}
      - {series: 'kronika_tls_authority_expiry_timestamp_seconds{job="kronika", instance="b", set="peer"}', values: '2678400x30'}
    alert_rule_test:
      - {alertname: KronikaAuthorityExpiring, eval_time: 4m, exp_alerts: []}
      - alertname: KronikaAuthorityExpiring
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a, set: peer}
            exp_annotations:
              summary: A peer CA certificate of broker a expires in less than 30 days
              runbook: docs/reference/alerts.md#kronikaauthorityexpiring

  - interval: 1m
    input_series:
      - {series: 'kronika_tls_files_refused{job="kronika", instance="a", set="peer"}', values: '1x30'}
      - {series: 'kronika_tls_files_refused{job="kronika", instance="b", set="peer"}', values: '1 1 0x28'}
    alert_rule_test:
      - {alertname: KronikaTlsFilesRefused, eval_time: 4m, exp_alerts: []}
      - alertname: KronikaTlsFilesRefused
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a, set: peer}
            exp_annotations:
              summary: Broker a cannot use its new peer TLS files
              runbook: docs/reference/alerts.md#kronikatlsfilesrefused

  - interval: 1m
    input_series:
      - {series: 'kronika_oauth_keys_refused{job="kronika", instance="a"}', values: '1x30'}
      - {series: 'kronika_oauth_keys_refused{job="kronika", instance="b"}', values: '1 1 0x28'}
    alert_rule_test:
      - {alertname: KronikaOauthKeysRefused, eval_time: 4m, exp_alerts: []}
      - alertname: KronikaOauthKeysRefused
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a}
            exp_annotations:
              summary: Broker a cannot use its new OAuth keys
              runbook: docs/reference/alerts.md#kronikaoauthkeysrefused

  - interval: 1m
    input_series:
      - {series: 'kronika_oauth_keys_age_seconds{job="kronika", instance="a"}', values: '86401+60x30'}
      - {series: 'kronika_oauth_keys_age_seconds{job="kronika", instance="b"}', values: '3600x30'}
    alert_rule_test:
      - {alertname: KronikaOauthKeysOld, eval_time: 4m, exp_alerts: []}
      - alertname: KronikaOauthKeysOld
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: kronika, instance: a}
            exp_annotations:
              summary: Broker a has not fetched its OAuth keys for a day
              runbook: docs/reference/alerts.md#kronikaoauthkeysold

  - interval: 1m
    input_series:
      - {series: 'kronika_audit_events_total{job="kronika", instance="a", event="login_failed"}', values: '0+10x30'}
      - {series: 'kronika_audit_events_total{job="kronika", instance="b", event="login_failed"}', values: '0+1x30'}
    alert_rule_test:
      - {alertname: KronikaLoginsFailing, eval_time: 5m, exp_alerts: []}
      - alertname: KronikaLoginsFailing
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a}
            exp_annotations:
              summary: Authentication keeps failing at broker a
              runbook: docs/reference/alerts.md#kronikaloginsfailing

  - interval: 1m
    input_series:
      - {series: 'kronika_schema_validation_records_total{job="kronika", instance="a", topic="t", result="no_schema_id"}', values: '0+1x30'}
      - {series: 'kronika_schema_validation_records_total{job="kronika", instance="a", topic="u", result="valid"}', values: '0+9x30'}
      - {series: 'kronika_schema_validation_records_total{job="kronika", instance="a", topic="u", result="unknown_schema"}', values: '0 1x29'}
      - {series: 'kronika_schema_validation_records_total{job="kronika", instance="b", topic="v", result="unchecked"}', values: '0+1x30'}
    alert_rule_test:
      - {alertname: KronikaInvalidRecords, eval_time: 9m, exp_alerts: []}
      - alertname: KronikaInvalidRecords
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a, topic: t}
            exp_annotations:
              summary: Producers keep sending records that fail schema validation to topic t
              runbook: docs/reference/alerts.md#kronikainvalidrecords
      - {alertname: KronikaRecordsNotValidated, eval_time: 4m, exp_alerts: []}
      - alertname: KronikaRecordsNotValidated
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: b, topic: v}
            exp_annotations:
              summary: Broker b cannot validate the records of topic v
              runbook: docs/reference/alerts.md#kronikarecordsnotvalidated

  - interval: 1m
    input_series:
      - {series: 'kronika_share_unfinished_records{job="kronika", instance="a", state="dead_letter_due"}', values: '3x30'}
      - {series: 'kronika_share_dead_letter_failures_total{job="kronika", instance="a"}', values: '0+30x30'}
      - {series: 'kronika_share_unfinished_records{job="kronika", instance="b", state="dead_letter_due"}', values: '3x30'}
      - {series: 'kronika_share_dead_letter_failures_total{job="kronika", instance="b"}', values: '7x30'}
      - {series: 'kronika_share_partitions_stopped{job="kronika", instance="a"}', values: '1x30'}
      - {series: 'kronika_share_partitions_stopped{job="kronika", instance="b"}', values: '1x5 0x25'}
    alert_rule_test:
      - {alertname: KronikaDeadLettersStuck, eval_time: 4m, exp_alerts: []}
      - alertname: KronikaDeadLettersStuck
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a, state: dead_letter_due}
            exp_annotations:
              summary: Broker a cannot write to a dead-letter topic
              runbook: docs/reference/alerts.md#kronikadeadlettersstuck
      - {alertname: KronikaShareGroupStopped, eval_time: 14m, exp_alerts: []}
      - alertname: KronikaShareGroupStopped
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a}
            exp_annotations:
              summary: A share group gets no new records from broker a
              runbook: docs/reference/alerts.md#kronikasharegroupstopped

  - interval: 1m
    input_series:
      - {series: 'kronika_transaction_overdue_seconds{job="kronika", instance="a"}', values: '0+60x30'}
      - {series: 'kronika_transaction_overdue_seconds{job="kronika", instance="b"}', values: '10x30'}
    alert_rule_test:
      - {alertname: KronikaTransactionStuck, eval_time: 2m, exp_alerts: []}
      - alertname: KronikaTransactionStuck
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: kronika, instance: a}
            exp_annotations:
              summary: Broker a cannot commit or abort a transaction
              runbook: docs/reference/alerts.md#kronikatransactionstuck

  - interval: 1m
    input_series:
      - {series: 'kronika_storage_upload_lag_seconds{job="kronika", instance="a"}', values: '60+60x30'}
      - {series: 'kronika_storage_upload_lag_seconds{job="kronika", instance="b"}', values: '10x30'}
    alert_rule_test:
      - {alertname: KronikaUploadsStalled, eval_time: 4m, exp_alerts: []}
      - alertname: KronikaUploadsStalled
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a}
            exp_annotations:
              summary: Tiered storage uploads of broker a are not keeping up
              runbook: docs/reference/alerts.md#kronikauploadsstalled

  - interval: 1m
    input_series:
      - {series: 'kronika_storage_read_errors_total{job="kronika", instance="a"}', values: '0+5x30'}
      - {series: 'kronika_storage_read_errors_total{job="kronika", instance="b"}', values: '0 1x29'}
    alert_rule_test:
      - {alertname: KronikaBucketReadsFailing, eval_time: 3m, exp_alerts: []}
      - alertname: KronikaBucketReadsFailing
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, job: kronika, instance: a}
            exp_annotations:
              summary: Broker a cannot read records from the bucket
              runbook: docs/reference/alerts.md#kronikabucketreadsfailing

  - interval: 1m
    input_series:
      - {series: 'kronika_storage_lost_objects{job="kronika", instance="a"}', values: '1x30'}
      - {series: 'kronika_storage_lost_objects{job="kronika", instance="b"}', values: '0x30'}
    alert_rule_test:
      - {alertname: KronikaObjectsLost, eval_time: 0m, exp_alerts: []}
      - alertname: KronikaObjectsLost
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: kronika, instance: a}
            exp_annotations:
              summary: Broker a finds objects missing from the bucket
              runbook: docs/reference/alerts.md#kronikaobjectslost

  - interval: 1m
    input_series:
      - {series: 'kronika_deletions_paused{job="kronika", instance="a", reason="clock"}', values: '1x30'}
      - {series: 'kronika_deletions_paused{job="kronika", instance="b", reason="clock"}', values: '0x30'}
    alert_rule_test:
      - {alertname: KronikaDeletionsPaused, eval_time: 4m, exp_alerts: []}
      - alertname: KronikaDeletionsPaused
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a, reason: clock}
            exp_annotations:
              summary: Broker a has paused retention and compaction
              runbook: docs/reference/alerts.md#kronikadeletionspaused

  - interval: 1m
    input_series:
      - {series: 'kronika_storage_unreached{job="kronika", instance="a"}', values: '1x30'}
      - {series: 'kronika_storage_unreached{job="kronika", instance="b"}', values: '1x2 0x28'}
    alert_rule_test:
      - {alertname: KronikaBucketUnreached, eval_time: 4m, exp_alerts: []}
      - alertname: KronikaBucketUnreached
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a}
            exp_annotations:
              summary: Broker a cannot reach the cluster's bucket
              runbook: docs/reference/alerts.md#kronikabucketunreached

  - interval: 1m
    input_series:
      - {series: 'kronika_storage_disputed{job="kronika", instance="a"}', values: '1x30'}
      - {series: 'kronika_storage_disputed{job="kronika", instance="b"}', values: '0x30'}
    alert_rule_test:
      - {alertname: KronikaBucketDisputed, eval_time: 4m, exp_alerts: []}
      - alertname: KronikaBucketDisputed
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a}
            exp_annotations:
              summary: Broker a has stopped deleting objects because ownership of the bucket is disputed
              runbook: docs/reference/alerts.md#kronikabucketdisputed

  - interval: 1m
    input_series:
      - {series: 'kronika_storage_survey_overdue{job="kronika", instance="a"}', values: '1x30'}
      - {series: 'kronika_storage_survey_overdue{job="kronika", instance="b"}', values: '1x5 0x25'}
    alert_rule_test:
      - {alertname: KronikaSurveyOld, eval_time: 14m, exp_alerts: []}
      - alertname: KronikaSurveyOld
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a}
            exp_annotations:
              summary: Broker a has not uploaded a complete metadata backup (survey) recently
              runbook: docs/reference/alerts.md#kronikasurveyold

  - interval: 1m
    input_series:
      - {series: 'kronika_health_warning{job="kronika", instance="a", kind="repair_blocked"}', values: '1x30'}
      - {series: 'kronika_health_warning{job="kronika", instance="b", kind="objects_lost"}', values: '1x30'}
    alert_rule_test:
      - {alertname: KronikaHealthWarning, eval_time: 4m, exp_alerts: []}
      - alertname: KronikaHealthWarning
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a, kind: repair_blocked}
            exp_annotations:
              summary: Broker a reports repair_blocked
              runbook: docs/reference/alerts.md#kronikahealthwarning

  - interval: 1m
    input_series:
      - {series: 'kronika_mirror_lag_seconds{job="kronika", instance="a", link="east"}', values: '61x30'}
      - {series: 'kronika_mirror_paused{job="kronika", instance="a", link="east"}', values: '0x30'}
      - {series: 'kronika_mirror_lag_seconds{job="kronika", instance="b", link="east"}', values: '60x30'}
      - {series: 'kronika_mirror_paused{job="kronika", instance="b", link="east"}', values: '0x30'}
      - {series: 'kronika_mirror_lag_seconds{job="kronika", instance="c", link="east"}', values: '61x30'}
      - {series: 'kronika_mirror_paused{job="kronika", instance="c", link="east"}', values: '1x30'}
    alert_rule_test:
      - {alertname: KronikaMirrorLag, eval_time: 4m, exp_alerts: []}
      - alertname: KronikaMirrorLag
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a, link: east}
            exp_annotations:
              summary: Mirror east is more than a minute behind its source on broker a
              runbook: docs/reference/alerts.md#kronikamirrorlag

  - interval: 1m
    input_series:
      - {series: 'kronika_health_warning{job="kronika", instance="a", kind="switch_in_progress"}', values: '1x30'}
      - {series: 'kronika_health_warning{job="kronika", instance="b", kind="switch_in_progress"}', values: '1 0x29'}
    alert_rule_test:
      - {alertname: KronikaMirrorSwitchInterrupted, eval_time: 1m, exp_alerts: []}
      - alertname: KronikaMirrorSwitchInterrupted
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: kronika, instance: a, kind: switch_in_progress}
            exp_annotations:
              summary: A planned switch has held back the applications of broker a for two minutes
              runbook: docs/reference/alerts.md#kronikamirrorswitchinterrupted

  - interval: 1m
    input_series:
      - {series: 'kronika_mirror_stopped_partitions{job="kronika", instance="a", link="east"}', values: '1x30'}
      - {series: 'kronika_mirror_stopped_partitions{job="kronika", instance="b", link="east"}', values: '0x30'}
    alert_rule_test:
      - {alertname: KronikaMirrorStopped, eval_time: 0m, exp_alerts: []}
      - alertname: KronikaMirrorStopped
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: kronika, instance: a, link: east}
            exp_annotations:
              summary: Mirror east has stopped copying partitions on broker a
              runbook: docs/reference/alerts.md#kronikamirrorstopped

  - interval: 1m
    input_series:
      - {series: 'kronika_mirror_lost_records{job="kronika", instance="a", link="east"}', values: '1x30'}
      - {series: 'kronika_mirror_lost_records{job="kronika", instance="b", link="east"}', values: '0x30'}
    alert_rule_test:
      - {alertname: KronikaMirrorLostRecords, eval_time: 0m, exp_alerts: []}
      - alertname: KronikaMirrorLostRecords
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: kronika, instance: a, link: east}
            exp_annotations:
              summary: Mirror east lacks records that its source has deleted
              runbook: docs/reference/alerts.md#kronikamirrorlostrecords

  - interval: 1m
    input_series:
      - {series: 'kronika_mirror_offsets_held_seconds{job="kronika", instance="a", link="east", waits_for="jobs-0"}', values: '61x30'}
      - {series: 'kronika_mirror_offsets_held_seconds{job="kronika", instance="a", link="west", waits_for="jobs-0"}', values: '60x30'}
    alert_rule_test:
      - {alertname: KronikaMirrorOffsetsHeld, eval_time: 4m, exp_alerts: []}
      - alertname: KronikaMirrorOffsetsHeld
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: kronika, instance: a, link: east, waits_for: jobs-0}
            exp_annotations:
              summary: Mirror east copies no group offsets, because they wait for partition jobs-0
              runbook: docs/reference/alerts.md#kronikamirroroffsetsheld

  - interval: 1m
    input_series:
      - {series: 'kronika_mirror_late_records{job="kronika", instance="a", link="east"}', values: '1x30'}
      - {series: 'kronika_mirror_late_records{job="kronika", instance="b", link="east"}', values: '0x30'}
    alert_rule_test:
      - {alertname: KronikaMirrorLateRecords, eval_time: 0m, exp_alerts: []}
      - alertname: KronikaMirrorLateRecords
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: kronika, instance: a, link: east}
            exp_annotations:
              summary: Mirror east has ended without records that its source has
              runbook: docs/reference/alerts.md#kronikamirrorlaterecords
