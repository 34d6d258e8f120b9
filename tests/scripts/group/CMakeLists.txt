kronika_test(group_script_test LAYER script
  SOURCES script_test.cc group_script.cc ${CMAKE_SOURCE_DIR}/tests/support/cpp/planted_environment.cc
  DEPS kronika_group_state)
