kronika_test(property_leaving LAYER property
  SOURCES leaving_test.cc ${CMAKE_SOURCE_DIR}/tests/support/cpp/planted_environment.cc
  DEPS kronika_controller kronika_metadata rapidcheck)
