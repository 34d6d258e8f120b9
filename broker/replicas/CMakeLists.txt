# All replicas of a broker, and their upkeep.
kronika_sources(kronika_broker UNIT partitions
  ballast.cc checkpoint_mark.cc checkpoint_pace.cc checkpointer.cc repeat_records.cc
  clock_watch.cc compactor.cc deletion_guard.cc discards.cc lifecycle/fences.cc folders/folder_table.cc start/group_start.cc
  peer_clocks.cc start/recovery.cc replica_repairs.cc replay/backlog_replay.cc replicas.cc retention.cc segment_sink.cc
  folders/folder_owners.cc lifecycle/leftovers.cc replica_replacer.cc start/removal_notes.cc start/start_plan.cc
  lifecycle/replica_creator.cc lifecycle/replica_remover.cc dirs/data_dirs.cc dirs/disk_balancer.cc dirs/offline_repairs.cc)
