kronika_test(unit_wal SANITIZED
  journal_test.cc chain_test.cc bounds_test.cc describe_test.cc end_test.cc format_test.cc parts_test.cc references_test.cc
  backlog_test.cc pacing_test.cc run_policy_test.cc)
kronika_test(property_test SANITIZED damage_test.cc recycle_test.cc room_test.cc)
