# The partition log: segments as Kafka lays them out, written behind the journal. See README.md beside this file.
kronika_library(kronika_partition_log
  SOURCES names.cc chunk_sums.cc manifest.cc epochs.cc index_builder.cc open_files.cc segment.cc
          partition_log.cc write_behind.cc checkpoint.cc prepare.cc read.cc find_timestamp.cc
          directory.cc aborted_index.cc small_file.cc
          install_plan.cc install_merge.cc install_progress.cc install_reader.cc install_writer.cc staged_folder.cc
          offset_map.cc cleaning_plan.cc expiry.cc batch_filter.cc compaction.cc swap.cc
          log_scan.cc digest.cc repair.cc segment_copy.cc
  DEPS kronika_record_batch kronika_tail kronika_base)
