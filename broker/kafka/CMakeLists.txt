# The Kafka protocol. The unit `requests` has the handlers that producers and consumers call all the time.
kronika_sources(kronika_broker UNIT requests
  request/lookup.cc request/refusal_table.cc request/shard/refused_batches.cc quota/client_quotas.cc quota/mutation_quota.cc quota/throttle.cc)
kronika_sources(kronika_broker UNIT requests clients/client_activity.cc clients/stalled_offsets.cc)
kronika_sources(kronika_broker UNIT admin_requests
  clients/client_telemetry.cc clients/instance_table.cc clients/pushed_metrics.cc clients/subscription_matcher.cc api/71_telemetry.cc
  api/38_delegation_tokens.cc api/41_describe_delegation_token.cc)
add_subdirectory(rights)
kronika_sources(kronika_broker UNIT requests
  dispatcher.cc records/00_produce.cc records/01_fetch.cc api/02_list_offsets.cc api/03_metadata.cc api/08_offset_commit.cc
  api/09_offset_fetch.cc
  api/11_join_group.cc api/12_heartbeat.cc api/14_sync_group.cc api/22_init_producer_id.cc api/24_add_partitions_to_txn.cc
  api/25_add_offsets_to_txn.cc api/26_end_txn.cc api/27_write_txn_markers.cc api/28_txn_offset_commit.cc
  api/68_consumer_group_heartbeat.cc records/fetch_call.cc records/fetch_session.cc api/76_share_group_heartbeat.cc
  api/78_share_fetch.cc api/79_share_acknowledge.cc api/share_call.cc api/share_fetch_call.cc api/offsets_to_commit.cc
  records/shard/shard_append.cc records/shard/shard_read.cc records/fetch_round.cc)
kronika_sources(kronika_broker UNIT admin_requests
  api/10_find_coordinator.cc api/13_leave_group.cc api/15_describe_groups.cc api/16_list_groups.cc api/17_sasl_handshake.cc
  api/18_api_versions.cc api/19_create_topics.cc api/20_delete_topics.cc api/21_delete_records.cc api/23_offset_for_leader_epoch.cc
  api/29_acls.cc api/32_describe_configs.cc api/33_alter_configs.cc api/34_alter_replica_log_dirs.cc api/35_describe_log_dirs.cc
  api/36_sasl_authenticate.cc api/37_create_partitions.cc api/42_delete_groups.cc api/43_elect_leaders.cc
  api/44_incremental_alter_configs.cc api/45_alter_partition_reassignments.cc api/46_list_partition_reassignments.cc
  api/47_offset_delete.cc api/48_describe_client_quotas.cc api/49_alter_client_quotas.cc api/50_users.cc api/55_describe_quorum.cc
  api/57_update_features.cc api/60_describe_cluster.cc api/61_describe_producers.cc api/65_describe_transactions.cc
  api/66_list_transactions.cc api/69_consumer_group_describe.cc api/74_list_config_resources.cc api/75_describe_topic_partitions.cc
  api/77_share_group_describe.cc api/90_describe_share_group_offsets.cc api/91_alter_share_group_offsets.cc
  api/92_delete_share_group_offsets.cc api/logger_config.cc api/node_configs.cc)
kronika_sources(kronika_broker UNIT network network/network_loop.cc network/network_loops.cc network/shared_view.cc)
kronika_sources(kronika_broker UNIT streams_groups api/88_streams_group_heartbeat.cc api/89_streams_group_describe.cc)
add_subdirectory(login)
