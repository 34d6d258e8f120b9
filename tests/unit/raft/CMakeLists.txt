kronika_test(raft_core_unit_test LAYER unit
  SOURCES divergence_test.cc log_test.cc membership_test.cc node_rules_test.cc node_test.cc progress_test.cc read_index_test.cc
          roles_test.cc writes_test.cc ${CMAKE_SOURCE_DIR}/tests/support/cpp/planted_environment.cc
  DEPS kronika_raft_core)
