# Share groups in one partition.
kronika_sources(kronika_broker UNIT partitions
  share_state.cc dead_letter_batch.cc dead_letter_sender.cc in_flight_records.cc read_window.cc lag_parts.cc share_leader.cc
  share_partition.cc share_writer.cc)
