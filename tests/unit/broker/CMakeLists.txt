# The folders mirror broker/. A unit takes the tests that use the same headers.
kronika_test(unit_broker
  admin/routes_test.cc admin/guard_test.cc admin/http_test.cc admin/reports_test.cc controller/controller_calls_test.cc
  controller/controller_deletions_test.cc
  rpc/controller_link_test.cc leadership/watermarks_test.cc leadership/leader_choice_test.cc leadership/leader_moves_test.cc
  coordinator/group/group_report_test.cc membership/membership_test.cc membership/admission_test.cc membership/exclusion_test.cc
  controller/replacement_check_test.cc replicas/replica_repairs_test.cc admin/cluster_news_test.cc controller/addition_check_test.cc
  controller/absence_check_test.cc membership/joiner_test.cc leadership/leadership_test.cc membership/freshness_test.cc
  replicas/discards_test.cc leadership/leader_wait_test.cc leadership/new_groups_test.cc leadership/fitness_test.cc
  leadership/sharded_moves_test.cc leadership/outage_exchange_test.cc balance/shard_load_test.cc
  membership/peer_batch_limits_test.cc membership/broker_lifecycle_test.cc membership/metadata_replica_test.cc
  membership/peer_admission_test.cc rpc/calls_test.cc bucket/owner_test.cc bucket/deletion_conditions_test.cc recovery/plan_test.cc
  coordinator/group/group_rig.cc coordinator/group/consumer_group_test.cc coordinator/group/consumer_migration_test.cc
  coordinator/group/consumer_random_test.cc coordinator/group/proposal_batch_test.cc coordinator/group/topic_changes_test.cc
  coordinator/group/mirror_groups_test.cc coordinator/group/streams_group_test.cc coordinator/group/task_assignor_test.cc
  coordinator/group/offset_sweeps_test.cc coordinator/group/group_parts_test.cc coordinator/group/share_group_test.cc
  coordinator/group/expiry_conditions_test.cc net/before_login_test.cc net/frame_test.cc net/connection_test.cc net/request_memory_test.cc
  net/shared_request_memory_test.cc
  net/listener_test.cc net/moved_connections_test.cc net/principals_test.cc
  membership/admitted_copies_test.cc membership/peer_guard_test.cc membership/migration_wait_test.cc
  coordinator/transaction/transitions_test.cc coordinator/transaction/coordinator_test.cc
  coordinator/transaction/mirror_guards_test.cc)
kronika_test(unit_broker UNIT unit_broker_api
  kafka/api/fake_cluster.cc kafka/dispatcher_test.cc kafka/api/api_versions_test.cc kafka/api/metadata_test.cc
  kafka/api/produce_test.cc kafka/api/fetch_test.cc kafka/api/fetch_session_test.cc kafka/api/list_offsets_test.cc
  kafka/api/topics_test.cc kafka/api/moves_test.cc kafka/api/elections_test.cc kafka/api/coordinator_test.cc kafka/api/groups_test.cc
  kafka/api/commit_epochs_test.cc kafka/api/coordinator_doubt_test.cc kafka/api/describe_test.cc kafka/api/topic_pages_test.cc
  model/java_hash_test.cc kafka/api/rights_test.cc kafka/api/transactions_test.cc kafka/api/request_order_test.cc
  kafka/api/outcomes_test.cc kafka/api/transactional_offsets_test.cc kafka/api/consumer_protocol_test.cc kafka/api/restore_test.cc
  kafka/quota_test.cc kafka/api/fetch_memory_test.cc kafka/api/fetch_property_test.cc model/audit_log_test.cc kafka/login/logins_test.cc
  kafka/login/mechanisms_test.cc kafka/login/remote_keys_test.cc admin/metrics/metrics_test.cc kafka/refused_batches_test.cc
  kafka/clients/telemetry_test.cc kafka/clients/pushed_metrics_test.cc kafka/clients/client_activity_test.cc
  kafka/clients/stalled_offsets_test.cc admin/metrics/shard_reports_test.cc
  kafka/api/group_memory_test.cc kafka/api/sharded_questions_test.cc kafka/api/sharded_records_test.cc)
kronika_test(unit_broker UNIT unit_broker_replicas replicas/checkpoint_pace_test.cc
  partition/wait_list_test.cc partition/pending_appends_test.cc partition/isr_test.cc partition/disk_reserve_test.cc
  replicas/ballast_test.cc replicas/recovery_test.cc replicas/replicas_test.cc replicas/written_ahead_test.cc partition/overload_test.cc
  partition/consumer_priority_test.cc partition/snapshot_room_test.cc
  partition/replica_test.cc coordinator/group/offsets_partition_test.cc partition/staged_installs_test.cc partition/batch_checker_test.cc
  replicas/retention_test.cc replicas/deletion_guard_test.cc replicas/clock_watch_test.cc replicas/deletion_conditions_test.cc
  partition/replica_transactions_test.cc partition/replica_restore_test.cc partition/replica_log_test.cc partition/replica_shares_test.cc
  partition/mirror_log_test.cc partition/conditional_append_test.cc partition/schema_validation_test.cc
  replicas/folders_and_fences_test.cc tiering/full_follower_test.cc tiering/lost_objects_test.cc tiering/parts_test.cc
  tiering/reads_test.cc tiering/upkeep_test.cc tiering/deletion_conditions_test.cc replicas/checkpointer_test.cc node/stored_state_test.cc
  scrub/fence_check_test.cc scrub/messages_test.cc scrub/replica_comparison_test.cc scrub/state_comparison_test.cc
  scrub/scrub_progress_test.cc tiering/shared_slots_test.cc
  share/share_leader_test.cc share/share_state_test.cc share/deletion_conditions_test.cc share/incomplete_log_test.cc scrub/segment_repairs_test.cc
  shard/count_change_test.cc shard/journal_set_test.cc shard/remote_kv_test.cc replicas/removal_notes_test.cc replicas/start_plan_test.cc
  shard/local_disk_test.cc)
kronika_test(unit_broker UNIT unit_broker_disks disks/placements_test.cc disks/folder_move_test.cc
  disks/stalled_move_test.cc disks/offline_repairs_test.cc)
kronika_test(unit_broker mirror/mirror_pull_test.cc mirror/first_copy_test.cc mirror/reversed_pull_test.cc mirror/sharded_pull_test.cc
  recovery/survivor_test.cc)
if(KRONIKA_TEST_BUILD)
  kronika_protobuf(kronika_example_wire tests/unit/broker/controller/example_operation.proto)
endif()
