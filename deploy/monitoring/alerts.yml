# Prometheus' alert rules for Kronika; docs/reference/alerts.md says what to do at each. The label `job` names the cluster.
# After a change: promtool test rules alerts_test.yml
groups:
  - name: kronika
    rules:
      - alert: KronikaBrokerDown
        expr: up{job=~"kronika.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.instance }} is unreachable"
          runbook: docs/reference/alerts.md#kronikabrokerdown

      - alert: KronikaBrokerNotReady
        expr: kronika_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.instance }} is running but not ready"
          runbook: docs/reference/alerts.md#kronikabrokernotready

      - alert: KronikaBrokerRestarting
        expr: changes(process_start_time_seconds{job=~"kronika.*"}[30m]) >= 3
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.instance }} restarted {{ $value }} times in 30 minutes"
          runbook: docs/reference/alerts.md#kronikabrokerrestarting

      - alert: KronikaPeerDisconnected
        expr: kronika_peer_connected == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.instance }} has no connection to broker {{ $labels.peer }}"
          runbook: docs/reference/alerts.md#kronikapeerdisconnected

      - alert: KronikaNoController
        expr: max by (job) (kronika_controller_id) < 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No broker of {{ $labels.job }} reports an active controller"
          runbook: docs/reference/alerts.md#kronikanocontroller

      # Every broker counts the partitions of the whole cluster. A broker that is cut off sees them all fail,
      # so brokers that are not ready are believed only when no broker is ready.
      - alert: KronikaPartitionsLeaderless
        expr: |
          (max by (job) (kronika_cluster_partitions_leaderless and kronika_ready == 1)
           or max by (job) (kronika_cluster_partitions_leaderless)) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} have no leader"
          runbook: docs/reference/alerts.md#kronikapartitionsleaderless

      - alert: KronikaPartitionsUnwritable
        expr: |
          (max by (job) (kronika_cluster_partitions_unwritable and kronika_ready == 1)
           or max by (job) (kronika_cluster_partitions_unwritable)) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} reject writes with acks=all"
          runbook: docs/reference/alerts.md#kronikapartitionsunwritable

      - alert: KronikaPartitionsUnderMinIsr
        expr: |
          (max by (job) (kronika_cluster_partitions_under_min_isr and kronika_ready == 1)
           or max by (job) (kronika_cluster_partitions_under_min_isr)) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} have fewer in-sync replicas than min.insync.replicas"
          runbook: docs/reference/alerts.md#kronikapartitionsunderminisr

      - alert: KronikaPartitionsUnderReplicated
        expr: |
          (max by (job) (kronika_cluster_partitions_under_replicated and kronika_ready == 1)
           or max by (job) (kronika_cluster_partitions_under_replicated)) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} have a replica that is not in sync"
          runbook: docs/reference/alerts.md#kronikapartitionsunderreplicated

      - alert: KronikaDiskFilling
        expr: kronika_disk_free_bytes / kronika_disk_total_bytes < 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Less than 15% of the disk of broker {{ $labels.instance }} is free"
          runbook: docs/reference/alerts.md#kronikadiskfilling

      - alert: KronikaInodesFilling
        expr: kronika_disk_free_inodes / (kronika_disk_total_inodes > 0) < 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Less than 15% of the inodes of broker {{ $labels.instance }} are free"
          runbook: docs/reference/alerts.md#kronikainodesfilling

      - alert: KronikaDiskShortage
        expr: kronika_disk_shortage == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.instance }} cannot write because its disk has run out of {{ $labels.resource }}"
          runbook: docs/reference/alerts.md#kronikadiskshortage

      - alert: KronikaDiskLow
        expr: kronika_disk_low == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.instance }} rejects writes because its disk is nearly full"
          runbook: docs/reference/alerts.md#kronikadisklow

      - alert: KronikaDataDirOffline
        expr: kronika_data_dir_online == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The data directory {{ $labels.path }} of broker {{ $labels.instance }} is offline"
          runbook: docs/reference/alerts.md#kronikadatadiroffline

      - alert: KronikaReplicaDamaged
        expr: >-
          (kronika_replicas_fenced - kronika_replicas_offline or kronika_replicas_fenced)
          + (kronika_replicas_damaged or 0 * kronika_replicas_fenced) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} replicas on broker {{ $labels.instance }} are corrupt and have not been repaired"
          runbook: docs/reference/alerts.md#kronikareplicadamaged

      - alert: KronikaReplicasDiffer
        expr: kronika_replicas_differing > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} replicas on broker {{ $labels.instance }} have diverged from their peers"
          runbook: docs/reference/alerts.md#kronikareplicasdiffer

      - alert: KronikaScrubberBehind
        expr: kronika_scrub_age_seconds > 3 * (kronika_scrub_interval_seconds > 0)
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.instance }} has not finished checking its replicas for corruption in three scrub intervals"
          runbook: docs/reference/alerts.md#kronikascrubberbehind

      - alert: KronikaProduceErrors
        expr: sum by (job, error) (rate(kronika_request_errors_total{api="Produce", error!="NOT_LEADER_OR_FOLLOWER"}[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Producers of {{ $labels.job }} keep getting {{ $labels.error }}"
          runbook: docs/reference/alerts.md#kronikaproduceerrors

      - alert: KronikaProduceSlow
        expr: histogram_quantile(0.99, rate(kronika_request_duration_seconds_bucket{api="Produce"}[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Over 1% of the Produce requests at broker {{ $labels.instance }} take more than a second"
          runbook: docs/reference/alerts.md#kronikaproduceslow

      - alert: KronikaConnectionsRefused
        expr: rate(kronika_connections_refused_total[2m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.instance }} is rejecting client connections"
          runbook: docs/reference/alerts.md#kronikaconnectionsrefused

      - alert: KronikaRequestMemoryFull
        expr: kronika_request_memory_waiting > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} connections of broker {{ $labels.instance }} are waiting for request memory"
          runbook: docs/reference/alerts.md#kronikarequestmemoryfull

      - alert: KronikaConsumerGroupFallsBehind
        expr: |
          max by (job, group) (
            kronika_consumer_group_lag > 10000
            and deriv(kronika_consumer_group_lag[10m]) > 0
            and kronika_consumer_group_members > 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The lag of consumer group {{ $labels.group }} keeps growing"
          runbook: docs/reference/alerts.md#kronikaconsumergroupfallsbehind

      - alert: KronikaInvalidRecords
        expr: sum without (result) (rate(kronika_schema_validation_records_total{result!~"valid|unchecked"}[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Producers keep sending records that fail schema validation to topic {{ $labels.topic }}"
          runbook: docs/reference/alerts.md#kronikainvalidrecords

      - alert: KronikaRecordsNotValidated
        expr: sum without (result) (rate(kronika_schema_validation_records_total{result="unchecked"}[2m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.instance }} cannot validate the records of topic {{ $labels.topic }}"
          runbook: docs/reference/alerts.md#kronikarecordsnotvalidated

      - alert: KronikaDeadLettersStuck
        expr: |
          kronika_share_unfinished_records{state="dead_letter_due"} > 0
          and ignoring (state) rate(kronika_share_dead_letter_failures_total[2m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.instance }} cannot write to a dead-letter topic"
          runbook: docs/reference/alerts.md#kronikadeadlettersstuck

      - alert: KronikaShareGroupStopped
        expr: kronika_share_partitions_stopped > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A share group gets no new records from broker {{ $labels.instance }}"
          runbook: docs/reference/alerts.md#kronikasharegroupstopped

      # Timeouts are looked for every 10 s.
      - alert: KronikaTransactionStuck
        expr: kronika_transaction_overdue_seconds > 15
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.instance }} cannot commit or abort a transaction"
          runbook: docs/reference/alerts.md#kronikatransactionstuck

      - alert: KronikaCertificateExpiring
        expr: kronika_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.set }} certificate of broker {{ $labels.instance }} expires in less than 14 days"
          runbook: docs/reference/alerts.md#kronikacertificateexpiring

      - alert: KronikaAuthorityExpiring
        expr: kronika_tls_authority_expiry_timestamp_seconds - time() < 30 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A {{ $labels.set }} CA certificate of broker {{ $labels.instance }} expires in less than 30 days"
          runbook: docs/reference/alerts.md#kronikaauthorityexpiring

      - alert: KronikaTlsFilesRefused
        expr: kronika_tls_files_refused == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.instance }} cannot use its new {{ $labels.set }} TLS files"
          runbook: docs/reference/alerts.md#kronikatlsfilesrefused

      - alert: KronikaOauthKeysRefused
        expr: kronika_oauth_keys_refused == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.instance }} cannot use its new OAuth keys"
          runbook: docs/reference/alerts.md#kronikaoauthkeysrefused

      - alert: KronikaOauthKeysOld
        expr: kronika_oauth_keys_age_seconds > 86400
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.instance }} has not fetched its OAuth keys for a day"
          runbook: docs/reference/alerts.md#kronikaoauthkeysold

      - alert: KronikaLoginsFailing
        expr: sum by (job, instance) (rate(kronika_audit_events_total{event="login_failed"}[2m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Authentication keeps failing at broker {{ $labels.instance }}"
          runbook: docs/reference/alerts.md#kronikaloginsfailing

      - alert: KronikaUploadsStalled
        expr: kronika_storage_upload_lag_seconds > 30
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Tiered storage uploads of broker {{ $labels.instance }} are not keeping up"
          runbook: docs/reference/alerts.md#kronikauploadsstalled

      - alert: KronikaBucketReadsFailing
        expr: increase(kronika_storage_read_errors_total[2m]) > 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.instance }} cannot read records from the bucket"
          runbook: docs/reference/alerts.md#kronikabucketreadsfailing

      - alert: KronikaObjectsLost
        expr: kronika_storage_lost_objects > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.instance }} finds objects missing from the bucket"
          runbook: docs/reference/alerts.md#kronikaobjectslost

      - alert: KronikaHealthWarning
        expr: >-
          kronika_health_warning{kind=~"broker_unfit|repair_blocked|move_set_aside|mirror_failing|schema_registry"} == 1
          or kronika_health_warning{kind=~"kerberos_failing|token_secret_differs|compaction_failing"} == 1
          or kronika_health_warning{kind=~"shard_stalled|journal_full|snapshot_lacks_room"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.instance }} reports {{ $labels.kind }}"
          runbook: docs/reference/alerts.md#kronikahealthwarning

      - alert: KronikaDeletionsPaused
        expr: kronika_deletions_paused == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.instance }} has paused retention and compaction"
          runbook: docs/reference/alerts.md#kronikadeletionspaused

      - alert: KronikaBucketUnreached
        expr: kronika_storage_unreached == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.instance }} cannot reach the cluster's bucket"
          runbook: docs/reference/alerts.md#kronikabucketunreached

      - alert: KronikaBucketDisputed
        expr: kronika_storage_disputed == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.instance }} has stopped deleting objects because ownership of the bucket is disputed"
          runbook: docs/reference/alerts.md#kronikabucketdisputed

      - alert: KronikaSurveyOld
        expr: kronika_storage_survey_overdue == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.instance }} has not uploaded a complete metadata backup (survey) recently"
          runbook: docs/reference/alerts.md#kronikasurveyold

      - alert: KronikaMirrorLag
        expr: kronika_mirror_lag_seconds > 60 and kronika_mirror_paused == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Mirror {{ $labels.link }} is more than a minute behind its source on broker {{ $labels.instance }}"
          runbook: docs/reference/alerts.md#kronikamirrorlag

      - alert: KronikaMirrorOffsetsHeld
        expr: kronika_mirror_offsets_held_seconds > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Mirror {{ $labels.link }} copies no group offsets, because they wait for partition {{ $labels.waits_for }}"
          runbook: docs/reference/alerts.md#kronikamirroroffsetsheld

      - alert: KronikaMirrorSwitchInterrupted
        expr: kronika_health_warning{kind="switch_in_progress"} == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A planned switch has held back the applications of broker {{ $labels.instance }} for two minutes"
          runbook: docs/reference/alerts.md#kronikamirrorswitchinterrupted

      - alert: KronikaMirrorStopped
        expr: kronika_mirror_stopped_partitions > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Mirror {{ $labels.link }} has stopped copying partitions on broker {{ $labels.instance }}"
          runbook: docs/reference/alerts.md#kronikamirrorstopped

      - alert: KronikaMirrorLostRecords
        expr: kronika_mirror_lost_records > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Mirror {{ $labels.link }} lacks records that its source has deleted"
          runbook: docs/reference/alerts.md#kronikamirrorlostrecords

      - alert: KronikaMirrorLateRecords
        expr: kronika_mirror_late_records > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Mirror {{ $labels.link }} has ended without records that its source has"
          runbook: docs/reference/alerts.md#kronikamirrorlaterecords
