// Writes topics of a running cluster into the log directories of a stopped Apache Kafka.
//
// Blocking, through a Cluster that the caller owns. Kafka drops a folder that its metadata does not
// know, so the topics were created there before, and are empty. Their folders are exchanged once
// all are copied. Kafka makes its indexes when it starts. Two things change in each batch:
// 1. Its leader epoch is 0, which is not ahead of any that Kafka's controller gives out.
// 2. Its producer id gets a high bit. Kafka learns producers from the log, and would take the
//    batches of its own new producer with the same id for duplicates.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "services/backup/formats/kafka_directory.h"
#include "services/backup/formats/segment_reader.h"
#include "services/backup/formats/watcher.h"
#include "services/backup/outcome.h"

namespace kronika::backup {

struct ExportTask {
  std::span<const KafkaDirectory> directories;
  std::vector<std::string> topics;
  bool dry_run = false;
  bool groups = true;
  bool accepts_loss = false;
};

// The batch with those two changes.
Batch ForKafka(const Batch& batch);

// Refuses if Kafka may delete what the source keeps (rollback/export_retention.h). The commands
// that set the groups' offsets (rollback/export_offsets.h) go to `watcher`.
Result<Outcomes> Export(client::Cluster& cluster, const ExportTask& task, Watcher& watcher);

}  // namespace kronika::backup
