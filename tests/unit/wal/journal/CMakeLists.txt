set(planted ${CMAKE_SOURCE_DIR}/tests/support/cpp/planted_environment.cc)
kronika_test(journal_test LAYER unit
  SOURCES journal_test.cc chain_test.cc bounds_test.cc describe_test.cc end_test.cc format_test.cc parts_test.cc references_test.cc
    ${planted}
  DEPS kronika_journal kronika_fakes)
kronika_test(journal_property_test LAYER property
  SOURCES damage_test.cc recycle_test.cc room_test.cc ${planted}
  DEPS kronika_journal kronika_fakes)
