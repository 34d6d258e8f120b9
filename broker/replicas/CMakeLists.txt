# All replicas of a broker, and their upkeep.
kronika_sources(kronika_broker UNIT partitions
  ballast.cc checkpoint_pace.cc checkpointer.cc
  clock_watch.cc compactor.cc deletion_guard.cc discards.cc fences.cc folder_table.cc group_start.cc
  peer_clocks.cc recovery.cc replica_repairs.cc replay/backlog_replay.cc replicas.cc replicas_lifecycle.cc retention.cc segment_sink.cc)
