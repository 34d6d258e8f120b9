kronika_test(unit_broker_login LAYER unit
  SOURCES ${CMAKE_SOURCE_DIR}/tests/support/planted_environment.cc audit_log_test.cc logins_test.cc mechanisms_test.cc
  DEPS kronika_login kronika_fakes)
