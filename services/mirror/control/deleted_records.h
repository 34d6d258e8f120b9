// Finds the records that a mirror still has below the source's log start, and deletes them for a
// promotion (safety rule M13). A running link leaves them, since a failover may still need them.
#pragma once

#include "client/consumer_groups.h"
#include "services/mirror/control/offsets.h"
#include "services/mirror/control/source_reads.h"

namespace kronika::mirror::control {

// The offsets [from, to) of a mirror, which the source has deleted.
struct DeletedRecords {
  client::TopicPartition where = {};
  std::int64_t from = 0;
  std::int64_t to = 0;
  // The source's routine cleanup does not explain it, so somebody has deleted them on purpose.
  bool erased = false;
  bool is_protected = false;  // here
};

// By topic and partition. kUnavailable: a log start is unknown.
Result<std::vector<DeletedRecords>> FindDeletedRecords(
    Session& session, const client::ClusterInfo& source,
    const std::vector<metadata::TopicPtr>& topics);

// Moves the log starts here, except those of protected topics.
Status DeleteCopies(Session& session, const std::vector<DeletedRecords>& deleted);
// Raises offsets to the log starts that DeleteCopies() leaves.
void SkipDeleted(const std::vector<DeletedRecords>& deleted, GroupOffsets& groups);

}  // namespace kronika::mirror::control
