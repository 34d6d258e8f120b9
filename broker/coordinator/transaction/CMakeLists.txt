# The transaction coordinator: its map and state machine are pure; the rest gives them partitions and peers.
kronika_library(kronika_transaction_state
  SOURCES records.cc transaction_map.cc transitions.cc coordinator.cc peer_payloads.cc
  DEPS kronika_base kronika_broker_types kronika_kafka_proto)
kronika_library(kronika_transaction
  SOURCES transaction_partition.cc transactions.cc any_broker_calls.cc confirm_calls.cc marker_calls.cc
    transaction_parts.cc
  DEPS kronika_transaction_state kronika_broker_rpc kronika_broker_model kronika_broker_partition kronika_record_batch kronika_metadata)
