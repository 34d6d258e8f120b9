kronika_test(unit_broker_api LAYER unit
  SOURCES ${CMAKE_SOURCE_DIR}/tests/support/planted_environment.cc fake_cluster.cc dispatcher_test.cc api_versions_test.cc features_test.cc metadata_test.cc produce_test.cc fetch_test.cc fetch_session_test.cc
    list_offsets_test.cc topics_test.cc moves_test.cc elections_test.cc coordinator_test.cc groups_test.cc commit_epochs_test.cc coordinator_doubt_test.cc describe_test.cc topic_pages_test.cc java_hash_test.cc rights_test.cc
    transactions_test.cc request_order_test.cc outcomes_test.cc
  DEPS kronika_broker_api kronika_record_batch kronika_fakes)
kronika_test(unit_broker_offsets LAYER unit
  SOURCES ${CMAKE_SOURCE_DIR}/tests/support/planted_environment.cc fake_cluster.cc transactional_offsets_test.cc consumer_protocol_test.cc
    restore_test.cc
  DEPS kronika_broker_api kronika_record_batch kronika_fakes)
