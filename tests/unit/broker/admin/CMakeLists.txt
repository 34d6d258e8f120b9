kronika_test(unit_broker_admin LAYER unit
  SOURCES routes_test.cc guard_test.cc http_test.cc long_answer_test.cc ${CMAKE_SOURCE_DIR}/tests/support/planted_environment.cc
  DEPS kronika_broker_admin kronika_asio_loop)
