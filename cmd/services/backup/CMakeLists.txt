# kronika backup, restore, import and export: logs in folders, and their way from and to a cluster.
find_package(fmt REQUIRED)
kronika_library(kronika_backup_files
  SOURCES formats/files.cc formats/manifest.cc formats/segment_reader.cc formats/log_writer.cc formats/sieve.cc formats/dense_reader.cc
    formats/kafka_directory.cc formats/kafka_metadata.cc formats/kafka_offsets.cc formats/contents.cc import.cc
  DEPS kronika_client kronika_metadata kronika_partition_log fmt::fmt)
kronika_library(kronika_backup
  SOURCES leaders.cc survey.cc tenants.cc copy.cc backup.cc export.cc load.cc settings.cc choose.cc parallel.cc restore.cc restore_groups.cc
    cleanup_forecast.cc
  DEPS kronika_backup_files kronika_lockout)
kronika_library(kronika_backup_bucket
  SOURCES bucket/bucket.cc bucket/bucket_backup.cc bucket/stored_survey.cc bucket/survey_names.cc bucket/known_surveys.cc bucket/group_offsets.cc
    bucket/uploaded_log.cc bucket/restore_mark.cc bucket/restore_plan.cc bucket/orphaned_topics.cc
  DEPS kronika_backup kronika_remote_log)
kronika_optimize_less(kronika_backup_bucket)
