kronika_test(unit_broker_generation LAYER unit
  SOURCES plan_test.cc ${CMAKE_SOURCE_DIR}/tests/support/planted_environment.cc
  DEPS kronika_recovery_plan)
