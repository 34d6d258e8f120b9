# kronika backup, restore, import and export: logs in folders, and their way from and to a cluster.
kronika_sources(kronika_services UNIT backup
  formats/files.cc formats/manifest.cc formats/segment_reader.cc formats/log_writer.cc formats/sieve.cc formats/dense_reader.cc
  formats/kafka_directory.cc formats/kafka_metadata.cc formats/kafka_offsets.cc formats/contents.cc import.cc leaders.cc survey.cc
  tenants.cc copy.cc backup.cc export.cc load.cc settings.cc choose.cc parallel.cc restore.cc restore_groups.cc cleanup_forecast.cc
  restore_schemas.cc restore_rights.cc formats/doubtful.cc
  cut.cc topic_copier.cc bucket/recent_commits.cc first_batches.cc rollback/export_offsets.cc rollback/export_retention.cc
  bucket/bucket.cc bucket/bucket_backup.cc bucket/stored_survey.cc bucket/survey_names.cc bucket/known_surveys.cc bucket/group_offsets.cc
  bucket/uploaded_log.cc bucket/restore_mark.cc bucket/restore_plan.cc bucket/orphaned_topics.cc
  migration/differences.cc migration/carried_configs.cc migration/copy_check.cc migration/source_facts.cc migration/source_check.cc)
