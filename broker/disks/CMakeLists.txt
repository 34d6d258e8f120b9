# Several data directories: where each partition folder lies, and how it moves.
kronika_sources(kronika_broker UNIT disks
  disk_probe.cc evening.cc folder_access.cc shard/folder_copy.cc shard/folder_move.cc shard/folder_moves.cc
  placement_record.cc placement_start.cc placements.cc routed_files.cc salvage.cc shard/shard_dirs.cc)
