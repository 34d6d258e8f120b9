# Who owns the bucket, and what only its owner does.
kronika_sources(kronika_broker UNIT maintenance
  claim.cc folder_sweeper.cc mark_writer.cc marks.cc owner_watch.cc bucket_parts.cc bucket_probe.cc storage_reports.cc
  owner_lease.cc shard/shard_tiering.cc)
