# Which peers are let in, and how this broker joins and leaves.
kronika_sources(kronika_broker UNIT control
  peer_guard.cc peer_memory.cc admitted_copies.cc migration_wait.cc admission.cc broker_lifecycle.cc exclusion.cc freshness.cc joiner.cc
  membership.cc metadata_replica.cc peer_admission.cc peer_batch_limits.cc)
