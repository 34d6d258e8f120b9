kronika_test(verify_test LAYER unit
  SOURCES verify_checker_test.cc verify_history_test.cc verify_transactions_test.cc verify_queue_test.cc
  DEPS kronika_verify_core)
kronika_test(command_line_test LAYER unit
  SOURCES output_test.cc histogram_test.cc health_test.cc assignors_test.cc time_text_test.cc
    profiles_test.cc progress_test.cc fetcher_test.cc
  DEPS kronika_cli)
kronika_test(input_lines_test LAYER unit
  SOURCES input_lines_test.cc read_file_test.cc ${CMAKE_SOURCE_DIR}/cmd/cli/terminal/input_lines.cc
  DEPS kronika_base)
kronika_test(daemon_test LAYER unit
  SOURCES peer_addresses_test.cc descriptors_test.cc cores_test.cc ${CMAKE_SOURCE_DIR}/cmd/daemon/peer_addresses.cc
    ${CMAKE_SOURCE_DIR}/cmd/daemon/memory.cc
    ${CMAKE_SOURCE_DIR}/cmd/daemon/descriptors.cc ${CMAKE_SOURCE_DIR}/cmd/daemon/cores.cc
  DEPS kronika_config kronika_raft)
kronika_test(backup_test LAYER unit
  SOURCES backup_files_test.cc backup_copy_test.cc backup_kafka_test.cc backup_bucket_test.cc
    ${CMAKE_SOURCE_DIR}/tests/support/cpp/planted_environment.cc
  DEPS kronika_backup_bucket)
kronika_test(client_test LAYER unit
  SOURCES offsets_in_parts_test.cc idle_connections_test.cc hanging_test.cc share_consumer_test.cc service_host_test.cc
  DEPS kronika_client kronika_service_host)
