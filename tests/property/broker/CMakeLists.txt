kronika_test(property_test
  malformed_test.cc ${CMAKE_SOURCE_DIR}/tests/unit/broker/kafka/api/fake_cluster.cc ${CMAKE_SOURCE_DIR}/tests/unit/proto/message_maker.cc)
