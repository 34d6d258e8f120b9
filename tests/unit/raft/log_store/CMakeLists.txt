kronika_test(log_store_contract_test LAYER unit
  SOURCES log_store_test.cc ${CMAKE_SOURCE_DIR}/tests/support/cpp/planted_environment.cc
  DEPS kronika_journal_log_store kronika_fake_log_store kronika_fakes)
