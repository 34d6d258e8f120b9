# Copying from the sources of mirror links.
kronika_sources(kronika_broker UNIT maintenance changes.cc)
kronika_sources(kronika_broker UNIT maintenance broker_mirrors.cc copy_steps.cc first_copy_throttle.cc shard/last_batch_check.cc
  link_puller.cc link_summary.cc shard/partition_copy.cc report_gatherer.cc report_summary.cc shard/shard_mirrors.cc)
