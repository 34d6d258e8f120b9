# Which peers are let in, and how this broker joins and leaves.
kronika_library(kronika_peer_guard
  SOURCES peer_guard.cc peer_memory.cc admitted_copies.cc refusal_texts.cc
  DEPS kronika_metadata kronika_raft)
kronika_library(kronika_membership
  SOURCES admission.cc broker_lifecycle.cc exclusion.cc freshness.cc joiner.cc membership.cc metadata_replica.cc peer_admission.cc
    peer_batch_limits.cc
  DEPS kronika_controller kronika_peer_guard)
