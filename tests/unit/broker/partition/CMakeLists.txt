kronika_test(unit_broker_partition LAYER unit
  SOURCES wait_list_test.cc
  DEPS kronika_broker_partition)
kronika_test(unit_broker_replicas LAYER unit
  SOURCES pending_appends_test.cc isr_test.cc disk_reserve_test.cc ballast_test.cc recovery_test.cc replicas_test.cc replica_test.cc offsets_partition_test.cc staged_installs_test.cc retention_test.cc
          ${CMAKE_SOURCE_DIR}/tests/support/planted_environment.cc
  DEPS kronika_replicas kronika_group kronika_fake_log_store kronika_raft_fakes kronika_fakes)
kronika_test(unit_replica_transactions LAYER unit
  SOURCES replica_transactions_test.cc replica_restore_test.cc ${CMAKE_SOURCE_DIR}/tests/support/planted_environment.cc
  DEPS kronika_replicas kronika_fake_log_store kronika_raft_fakes kronika_fakes)
kronika_test(unit_broker_checkpointer LAYER unit
  SOURCES checkpointer_test.cc ${CMAKE_SOURCE_DIR}/tests/support/planted_environment.cc
  DEPS kronika_broker_core kronika_raft_fakes kronika_fakes)
