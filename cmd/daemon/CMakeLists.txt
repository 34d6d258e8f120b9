# `kronika start`: the data directory, the node file and signals around one broker.
kronika_sources(kronika_cmd
  admin_service.cc broker_config.cc process/cores.cc daemon.cc data_directory.cc process/descriptors.cc folder_owner.cc node_file.cc peer_addresses.cc memory.cc
  bootstrap_plan.cc bootstrap_runner.cc journal_directory.cc journal_pairing.cc journal_progress.cc login_setup.cc peer_security.cc
  disks/dir_access.cc disks/dir_history.cc disks/dir_records.cc disks/dir_rules.cc disks/dir_watch.cc disks/further_dirs.cc
  process/teardown_watch.cc port_setup.cc disks/private_files.cc disks/protective_settings.cc process/signals.cc shard_count.cc shard_threads.cc start.cc)
