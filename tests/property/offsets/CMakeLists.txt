kronika_test(property_offsets LAYER property
  SOURCES pending_offsets_test.cc ${CMAKE_SOURCE_DIR}/tests/support/cpp/planted_environment.cc
  DEPS kronika_group_state rapidcheck)
