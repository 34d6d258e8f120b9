# Who owns the bucket, and what only its owner does.
kronika_library(kronika_bucket_owner
  SOURCES claim.cc folder_sweeper.cc mark_writer.cc marks.cc owner_watch.cc
  DEPS kronika_metadata kronika_remote_log)
kronika_library(kronika_bucket
  SOURCES bucket_parts.cc bucket_probe.cc storage_reports.cc
  DEPS kronika_bucket_owner kronika_controller kronika_replicas)
