# What brokers do for share groups between coordinators, partitions and clients.
kronika_sources(kronika_broker UNIT coordinators
  dead_letter_calls.cc shard/dead_letter_routes.cc shard/shard_share_calls.cc shard/shard_share_fetch.cc shard/shard_shares.cc
  share_calls.cc share_parts.cc
  share_payloads.cc share_sessions.cc)
