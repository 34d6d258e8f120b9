kronika_test(unit_broker_scrub LAYER unit
  SOURCES messages_test.cc replica_comparison_test.cc ${CMAKE_SOURCE_DIR}/tests/support/planted_environment.cc
  DEPS kronika_scrub_messages kronika_fakes)
