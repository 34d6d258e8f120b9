// The whole check of a running source cluster: that of copy_check.h, and what no copy carries,
// such as broker configs, plug-ins and passwords.
//
// Pure; any thread.
#pragma once

#include "services/backup/migration/copy_check.h"
#include "services/backup/migration/source_facts.h"

namespace kronika::backup {

struct MigrationReport {
  Differences differences = {};
  std::int64_t topics = 0;
  std::int64_t partitions = 0;
  std::int64_t log_bytes = 0;   // of one replica of each partition
  std::int64_t disk_bytes = 0;  // of all replicas, with at least kSafeReplicas of each partition
};

MigrationReport CheckMigration(SourceFacts source, const TargetFacts& target);

}  // namespace kronika::backup
