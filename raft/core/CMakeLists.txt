kronika_library(kronika_raft_core
  SOURCES membership.cc quorum.cc log.cc writes.cc progress.cc read_index.cc node_state.cc election.cc follower.cc
          divergence.cc replication.cc leader.cc node.cc forced_change.cc describe.cc invariants.cc term_history.cc
          log_start_bytes.cc
  DEPS kronika_base)
