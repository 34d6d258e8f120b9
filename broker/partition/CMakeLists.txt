# Partitions as the Kafka handlers see them.
kronika_sources(kronika_broker UNIT partitions waiting/wait_list.cc waiting/replica_watches.cc state/producer_state.cc isr.cc)
# One partition over its Raft group and its partition log.
kronika_sources(kronika_broker UNIT partitions
  batch_checker.cc batch_validation.cc confirmations.cc state/control_entry.cc disk_reserve.cc snapshot_room.cc leader.cc leader_append.cc
  log_reader.cc append_queue.cc waiting/journal_waiters.cc pending_appends.cc replica.cc replica_log.cc replica_shares.cc replica_tiers.cc
  machine/ahead_writer.cc machine/apply_control.cc machine/replica_machine.cc machine/snapshot_installer.cc machine/staged_installs.cc
  log_upkeep.cc mirror/mirror_history.cc mirror/mirror_writer.cc
  schemas/schema_check.cc schemas/schema_validator.cc state/kept_state.cc waiting/consumer_priority.cc)
