kronika_test(unit_broker_group LAYER unit
  SOURCES group_rig.cc consumer_group_test.cc consumer_migration_test.cc consumer_random_test.cc proposal_batch_test.cc
    topic_changes_test.cc offset_sweeps_test.cc
    ${CMAKE_SOURCE_DIR}/tests/support/planted_environment.cc
  DEPS kronika_group_state)
