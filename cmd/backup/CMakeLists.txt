# kronika backup, restore, import and export: logs in folders, and their way from and to a cluster.
find_package(fmt REQUIRED)
kronika_library(kronika_backup_files
  SOURCES formats/files.cc formats/manifest.cc formats/segment_reader.cc formats/log_writer.cc formats/sieve.cc formats/dense_reader.cc
    formats/kafka_directory.cc formats/kafka_metadata.cc formats/kafka_offsets.cc formats/contents.cc import.cc
  DEPS kronika_client kronika_metadata kronika_partition_log fmt::fmt)
kronika_library(kronika_backup
  SOURCES leaders.cc survey.cc tenants.cc copy.cc backup.cc export.cc load.cc settings.cc restore.cc
  DEPS kronika_backup_files kronika_lockout)
