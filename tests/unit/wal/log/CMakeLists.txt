kronika_test(unit_wal
  parts_test.cc tail_test.cc partition_log_test.cc heavy_search_test.cc crash_test.cc install_test.cc partial_install_test.cc scrub_test.cc
  compaction_parts_test.cc compaction_test.cc expiry_test.cc quiet_log_test.cc transactions_test.cc local_log_test.cc write_ahead_test.cc
  deletion_conditions_test.cc early_removal_test.cc)
kronika_test(property_test property_test.cc)
