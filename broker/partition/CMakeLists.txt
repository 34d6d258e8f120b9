# Partitions as the Kafka handlers see them.
kronika_library(kronika_broker_partition
  SOURCES wait_list.cc
  DEPS kronika_base kronika_broker_types)
kronika_library(kronika_producer_state
  SOURCES producer_state.cc
  DEPS kronika_base kronika_record_batch kronika_broker_types)
kronika_library(kronika_isr
  SOURCES isr.cc
  DEPS kronika_raft)
# Partitions over Raft groups and partition logs.
kronika_library(kronika_replicas
  SOURCES replica.cc replica_open.cc replica_read.cc replica_install.cc replica_compact.cc replica_log_start.cc
          replica_transactions.cc leader_transactions.cc leader_restore.cc restored_batches.cc confirmations.cc
          leader.cc leader_append.cc produced_batch.cc pending_appends.cc control_entry.cc staged_installs.cc
          replicas.cc replicas_environment.cc replicas_fence.cc replicas_recover.cc replicas_remove.cc replicas_state.cc
          replicas_upkeep.cc recovery.cc group_start.cc
          compactor.cc retention.cc clock_doubt.cc disk_reserve.cc ballast.cc
  DEPS kronika_broker_partition kronika_isr kronika_producer_state kronika_partition_log kronika_journal kronika_raft
       kronika_metadata)
