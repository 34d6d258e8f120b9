# Replicas are read against their sums, compared and repaired. The command line shares the messages.
kronika_sources(kronika_broker UNIT maintenance
  messages.cc scrub_record.cc shard/replica_comparison.cc shard/scrub_environment.cc shard/segment_repairs.cc shard/digests.cc
  shard/scrub_pass.cc shard/scrubber.cc shard/checks.cc
  shard/fence_check.cc shard/state_comparison.cc scrub_progress.cc scrub_service.cc)
