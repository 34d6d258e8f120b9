kronika_test(unit_broker_peers LAYER unit
  SOURCES admitted_copies_test.cc peer_guard_test.cc refusal_texts_test.cc ${CMAKE_SOURCE_DIR}/tests/support/planted_environment.cc
  DEPS kronika_broker kronika_fakes)
