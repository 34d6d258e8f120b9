kronika_test(unit_broker_cluster LAYER unit
  SOURCES controller_calls_test.cc controller_link_test.cc watermarks_test.cc leader_choice_test.cc leader_moves_test.cc
    group_report_test.cc membership_test.cc admission_test.cc exclusion_test.cc ${CMAKE_SOURCE_DIR}/tests/support/planted_environment.cc replacement_check_test.cc replica_repairs_test.cc
    cluster_news_test.cc addition_check_test.cc absence_check_test.cc joiner_test.cc leadership_test.cc freshness_test.cc discards_test.cc leader_wait_test.cc peer_batch_limits_test.cc
  DEPS kronika_group kronika_membership kronika_replicas kronika_broker_admin kronika_broker_partition kronika_fake_log_store kronika_fakes
       kronika_raft_fakes)
