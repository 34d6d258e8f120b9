kronika_test(producer_state_script_test LAYER script
  SOURCES script_test.cc ${CMAKE_SOURCE_DIR}/tests/support/cpp/planted_environment.cc
  DEPS kronika_producer_state)
