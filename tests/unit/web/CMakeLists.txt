kronika_test(web_test LAYER unit
  SOURCES access_test.cc record_scan_test.cc
  DEPS kronika_web)
