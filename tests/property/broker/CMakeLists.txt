kronika_test(property_broker_malformed LAYER property
  SOURCES malformed_test.cc ${CMAKE_SOURCE_DIR}/tests/unit/broker/kafka/api/fake_cluster.cc
    ${CMAKE_SOURCE_DIR}/tests/unit/proto/message_maker.cc ${CMAKE_SOURCE_DIR}/tests/support/cpp/planted_environment.cc
  DEPS kronika_broker_api kronika_kafka_layouts kronika_asio_loop kronika_fakes)
