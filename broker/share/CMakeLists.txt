# Share groups in one partition. The state is apart, since every replica and manifest has it.
kronika_library(kronika_share_state
  SOURCES share_state.cc
  DEPS kronika_base)
kronika_library(kronika_share
  SOURCES dead_letter_batch.cc dead_letter_sender.cc in_flight_records.cc read_window.cc lag_parts.cc share_leader.cc share_partition.cc
    share_writer.cc
  DEPS kronika_share_state kronika_broker_types kronika_record_batch kronika_metadata)
