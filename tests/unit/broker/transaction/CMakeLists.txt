kronika_test(unit_broker_transaction LAYER unit
  SOURCES ${CMAKE_SOURCE_DIR}/tests/support/planted_environment.cc transitions_test.cc coordinator_test.cc
  DEPS kronika_transaction_state)
