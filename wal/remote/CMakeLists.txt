# The part of a partition's log that lies in a bucket. See README.md.
kronika_sources(kronika_wal catalog.cc download_cache.cc extent_builder.cc object_names.cc remote_log.cc trailer.cc)
