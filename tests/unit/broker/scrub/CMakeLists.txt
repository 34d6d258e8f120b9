kronika_test(unit_broker_scrub LAYER unit
  SOURCES fence_check_test.cc messages_test.cc replica_comparison_test.cc
    ${CMAKE_SOURCE_DIR}/tests/support/planted_environment.cc
  DEPS kronika_scrub kronika_fakes)
