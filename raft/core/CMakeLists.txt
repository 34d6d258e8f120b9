kronika_sources(kronika_raft UNIT raft_core
  membership.cc quorum.cc log.cc writes.cc progress.cc read_index.cc node_state.cc election.cc follower.cc divergence.cc replication.cc
  leader.cc node.cc forced_change.cc describe.cc invariants.cc term_history.cc log_start_bytes.cc)
