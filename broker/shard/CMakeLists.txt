# Shards, which own the replicas, and the main loop's side of them.
kronika_sources(kronika_broker UNIT node shard.cc shard_checkpoints.cc shard_gate.cc shard_schemas.cc shards.cc
  count_change.cc journal_set.cc local_disk.cc receipt_kv.cc remote_kv.cc shard_uplink.cc)
