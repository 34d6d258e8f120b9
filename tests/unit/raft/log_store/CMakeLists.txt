kronika_test(unit_raft UNIT unit_raft_group log_store_test.cc)
