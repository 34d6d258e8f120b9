# The transaction coordinator: its map and state machine are pure; the rest gives them partitions and peers.
kronika_sources(kronika_broker UNIT coordinators
  records.cc transaction_map.cc transitions.cc coordinator.cc peer_payloads.cc transaction_partition.cc transactions.cc
  any_broker_calls.cc confirm_calls.cc marker_calls.cc transaction_parts.cc mirror_guards.cc)
