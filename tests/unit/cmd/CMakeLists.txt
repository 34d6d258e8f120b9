kronika_test(unit_cmd
  dir_rules_test.cc mirror_source_test.cc shard_count_test.cc admin_samples_test.cc
  mirror_promotion_test.cc mirror_commands_test.cc mirror_switch_test.cc emptying_plan_test.cc container_settings_test.cc
  verify_checker_test.cc verify_history_test.cc verify_transactions_test.cc verify_queue_test.cc output_test.cc histogram_test.cc
  health_test.cc assignors_test.cc time_text_test.cc profiles_test.cc progress_test.cc fetcher_test.cc input_lines_test.cc
  problem_summary_test.cc backup_export_test.cc
  read_file_test.cc peer_addresses_test.cc descriptors_test.cc cores_test.cc backup_files_test.cc backup_copy_test.cc backup_kafka_test.cc
  backup_bucket_test.cc offsets_in_parts_test.cc idle_connections_test.cc hanging_test.cc share_consumer_test.cc service_host_test.cc
  journal_directory_test.cc migration_test.cc mirror_link_test.cc mirror_acl_scope_test.cc mirror_comparison_test.cc mirror_inspect_test.cc http_response_test.cc)
