# What `bench/run.sh compare` makes of figures.
if(KRONIKA_TEST_BUILD)
  add_test(NAME bench_report_test COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/report_test.py)
  set_tests_properties(bench_report_test PROPERTIES LABELS unit)
endif()
