kronika_library(kronika_raft_core
  SOURCES membership.cc quorum.cc log.cc writes.cc progress.cc read_index.cc node.cc ready.cc candidate.cc
          follower.cc leader.cc replicate.cc rest.cc conf_change.cc forced_change.cc describe.cc invariants.cc
          term_history.cc divergence.cc log_start_bytes.cc
  DEPS kronika_base)
