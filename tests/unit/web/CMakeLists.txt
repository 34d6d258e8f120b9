kronika_test(web_test LAYER unit
  SOURCES access_test.cc chart_test.cc history_test.cc record_scan_test.cc
  DEPS kronika_web)
