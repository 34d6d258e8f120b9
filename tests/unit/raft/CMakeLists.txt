kronika_test(unit_raft SANITIZED
  divergence_test.cc log_test.cc membership_test.cc node_rules_test.cc node_test.cc progress_test.cc read_index_test.cc roles_test.cc
  writes_test.cc)
