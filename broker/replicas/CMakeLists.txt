# All replicas of a broker, and their upkeep.
kronika_library(kronika_replicas
  SOURCES ballast.cc checkpointer.cc clock_doubt.cc compactor.cc discards.cc group_start.cc recovery.cc replica_repairs.cc replicas.cc
    replicas_environment.cc replicas_fence.cc replicas_recover.cc replicas_remove.cc replicas_state.cc replicas_upkeep.cc retention.cc
  DEPS kronika_replica kronika_controller)
