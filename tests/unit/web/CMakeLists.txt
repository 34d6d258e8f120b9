kronika_test(unit_cmd access_test.cc chart_test.cc history_test.cc mirrors_view_test.cc record_scan_test.cc)
