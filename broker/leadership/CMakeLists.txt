# Who leads each partition, and the transfers that change it.
kronika_sources(kronika_broker UNIT control
  elections.cc shard/hand_over.cc leader_choice.cc shard/leader_transfers.cc leader_wait.cc leadership.cc new_groups.cc
  shard/preferred_returns.cc
  broker_hand_over.cc broker_relief.cc shard/shard_leaders.cc fitness.cc fitness_monitor.cc shard/relief.cc shard/replica_walk.cc
  outage_exchange.cc watermarks.cc)
