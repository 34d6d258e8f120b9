# kronika backup, restore, import and export: logs in folders, and their way from and to a cluster.
find_package(fmt REQUIRED)
kronika_library(kronika_backup_files
  SOURCES files.cc manifest.cc segment_reader.cc log_writer.cc sieve.cc dense_reader.cc
    kafka_directory.cc kafka_metadata.cc kafka_offsets.cc import.cc
  DEPS kronika_client kronika_metadata kronika_partition_log fmt::fmt)
kronika_library(kronika_backup
  SOURCES leaders.cc survey.cc copy.cc backup.cc export.cc load.cc settings.cc restore.cc
  DEPS kronika_backup_files kronika_lockout)
