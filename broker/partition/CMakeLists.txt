# Partitions as the Kafka handlers see them.
kronika_library(kronika_broker_partition
  SOURCES waiting/wait_list.cc
  DEPS kronika_base kronika_broker_types)
kronika_library(kronika_producer_state
  SOURCES state/producer_state.cc
  DEPS kronika_base kronika_record_batch kronika_broker_types)
kronika_library(kronika_isr
  SOURCES isr.cc
  DEPS kronika_raft)
# One partition over its Raft group and its partition log.
kronika_library(kronika_replica
  SOURCES apply_control.cc batch_checker.cc batch_validation.cc confirmations.cc state/control_entry.cc disk_reserve.cc leader.cc leader_append.cc log_reader.cc
    append_queue.cc waiting/journal_waiters.cc
    pending_appends.cc replica.cc replica_log.cc replica_shares.cc replica_tiers.cc ahead_writer.cc snapshot_installer.cc staged_installs.cc
  DEPS kronika_broker_partition kronika_isr kronika_producer_state kronika_share kronika_tiering kronika_journal_log_store kronika_raft kronika_metadata)
