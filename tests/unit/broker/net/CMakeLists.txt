kronika_test(unit_broker_net LAYER unit
  SOURCES before_login_test.cc frame_test.cc connection_test.cc request_memory_test.cc listener_test.cc ${CMAKE_SOURCE_DIR}/tests/support/planted_environment.cc
  DEPS kronika_broker_net kronika_asio_loop kronika_fakes)
