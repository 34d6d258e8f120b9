# The part of a partition's log that lies in a bucket. See README.md.
kronika_library(kronika_remote_log
  SOURCES catalog.cc download_cache.cc extent_builder.cc object_names.cc remote_log.cc trailer.cc
  DEPS kronika_partition_log)
