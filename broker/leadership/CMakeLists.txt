# Who leads each partition, and the transfers that change it.
kronika_sources(kronika_broker UNIT control
  elections.cc hand_over.cc leader_choice.cc leader_transfers.cc leader_wait.cc leadership.cc new_groups.cc preferred_returns.cc
  broker_hand_over.cc broker_relief.cc shard_leaders.cc fitness.cc fitness_monitor.cc relief.cc replica_walk.cc watermarks.cc)
