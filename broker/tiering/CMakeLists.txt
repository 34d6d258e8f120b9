# Tiered storage in one partition, and what the partitions of a broker share for it.
kronika_sources(kronika_broker UNIT maintenance
  catalog_audit.cc catalog_lookup.cc catalog_repair.cc extent_remover.cc object_watch.cc oldest_object.cc remote_retention.cc slots.cc
  tiering.cc uploader.cc)
