# The partition log: segments as Kafka lays them out, written behind the journal. See README.md beside this file.
kronika_sources(kronika_wal UNIT partition_log
  partition_log.cc log_core.cc local_log.cc write_behind.cc log_flusher.cc log_recovery.cc replaced_segments.cc read.cc find_timestamp.cc
  install_plan.cc offset_map.cc cleaning_plan.cc expiry.cc batch_filter.cc compaction.cc write_ahead.cc early_removal.cc scrub/log_scan.cc
  scrub/digest.cc scrub/repair.cc scrub/segment_copy.cc segment/names.cc segment/chunk_sums.cc segment/manifest.cc segment/epochs.cc
  segment/index_builder.cc segment/open_files.cc segment/segment.cc segment/directory.cc segment/aborted_index.cc segment/small_file.cc
  snapshot/install_merge.cc snapshot/install_progress.cc snapshot/install_reader.cc snapshot/install_writer.cc snapshot/staged_folder.cc)
