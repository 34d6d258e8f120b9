# The Kafka server. broker/partition is a room of its own and is added by the top list.
kronika_library(kronika_broker_types
  SOURCES kafka_error.cc api/java_hash.cc api/repeats.cc
  DEPS kronika_audit_log kronika_base kronika_kafka_proto)
kronika_library(kronika_broker_api
  SOURCES dispatcher.cc topic_creator.cc api/features.cc api/lookup.cc api/node_configs.cc api/logger_config.cc api/fetch_call.cc api/fetch_session.cc
    api/00_produce.cc api/01_fetch.cc api/02_list_offsets.cc api/03_metadata.cc api/10_find_coordinator.cc
    api/08_offset_commit.cc api/09_offset_fetch.cc api/11_join_group.cc api/12_heartbeat.cc api/13_leave_group.cc
    api/14_sync_group.cc api/15_describe_groups.cc api/16_list_groups.cc api/42_delete_groups.cc api/43_elect_leaders.cc 
    api/44_incremental_alter_configs.cc api/45_alter_partition_reassignments.cc api/46_list_partition_reassignments.cc api/47_offset_delete.cc
    api/offsets_to_commit.cc api/28_txn_offset_commit.cc api/68_consumer_group_heartbeat.cc api/69_consumer_group_describe.cc
    api/24_add_partitions_to_txn.cc api/25_add_offsets_to_txn.cc api/26_end_txn.cc api/27_write_txn_markers.cc
    api/65_describe_transactions.cc api/66_list_transactions.cc
    api/17_sasl_handshake.cc api/36_sasl_authenticate.cc api/48_describe_client_quotas.cc
    api/18_api_versions.cc api/19_create_topics.cc api/20_delete_topics.cc api/21_delete_records.cc api/22_init_producer_id.cc api/23_offset_for_leader_epoch.cc
    api/32_describe_configs.cc api/29_acls.cc api/50_users.cc api/33_alter_configs.cc api/37_create_partitions.cc api/34_alter_replica_log_dirs.cc api/35_describe_log_dirs.cc api/57_update_features.cc api/60_describe_cluster.cc
    api/55_describe_quorum.cc api/61_describe_producers.cc api/74_list_config_resources.cc api/75_describe_topic_partitions.cc
  DEPS kronika_rights kronika_broker_types kronika_broker_net kronika_broker_partition kronika_group kronika_transaction kronika_metadata
    kronika_kafka_proto ${RE2_LINK_LIBRARIES})
add_subdirectory(group)
add_subdirectory(transaction)
add_subdirectory(login)
add_subdirectory(net)
add_subdirectory(rights)
add_subdirectory(admin)
add_subdirectory(cluster)
add_subdirectory(metrics)
kronika_library(kronika_peer_guard SOURCES peer_guard.cc peer_memory.cc admitted_copies.cc refusal_texts.cc
  DEPS kronika_metadata kronika_raft)
add_subdirectory(generation)
add_subdirectory(scrub)
# One broker but for sockets, gRPC, RocksDB files and the clock: the daemon's and the simulator's.
kronika_library(kronika_broker_core
  SOURCES broker.cc broker_start.cc broker_parts.cc checkpointer.cc
  DEPS kronika_survivor kronika_scrub kronika_broker_api kronika_broker_cluster kronika_replicas kronika_journal_log_store)
kronika_library(kronika_broker
  SOURCES server.cc metrics/login_metrics.cc broker_source.cc broker_source_members.cc broker_source_recovery.cc
    scrub/check_answers.cc metrics/scrub_metrics.cc broker_metrics.cc status_lists.cc console_relay.cc
  DEPS kronika_broker_api kronika_broker_core kronika_broker_admin kronika_broker_metrics kronika_login kronika_asio_loop)
