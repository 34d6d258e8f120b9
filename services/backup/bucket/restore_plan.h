// RestorePlan: the Contents that a cluster's uploads come to, and what they lack.
//
//   newest survey ─▶ topics ─▶ each partition's log ─▶ the survey that they reach ─▶ offsets
//
// Blocking. It changes neither the bucket nor the cluster, which it asks only how far an
// interrupted restore came. restore.h does the rest.
#pragma once

#include "services/backup/bucket/bucket.h"
#include "services/backup/choose.h"

namespace kronika::backup {

struct UploadChoices {
  std::optional<Uuid> cluster = std::nullopt;  // none: the only one beside the new cluster
  bool copies = false;                         // no object is adopted
  bool newest_offsets = false;                 // even if the uploads do not reach their survey
  std::uint64_t generation_max = UINT64_MAX;   // what came after a later recovery is left out
  // This one counts as the newest. What came after a later claim or recovery is left out.
  std::optional<std::uint64_t> survey = std::nullopt;
};

struct PartitionPlan {
  client::TopicPartition where;  // in the source
  std::int64_t start = 0;
  std::int64_t end = 0;
  std::int64_t youngest_ms = -1;  // -1: it comes back empty
  std::int64_t lost = 0;          // offsets that it had at the newest survey
  bool adopted = false;
  bool lacks_objects = false;  // in its middle; `lost` does not count their offsets
};

struct RestorePlan {
  Contents contents = {};  // with the id and time of the newest survey
  std::vector<PartitionPlan> partitions = {};
  std::vector<std::string> users = {};
  std::optional<std::int64_t> offsets_ms = {};  // of the groups' survey; none: no survey is reached
  std::vector<std::string> behind = {};         // the partitions that miss the survey after it
  bool has_unrequested_loss = false;            // the user was warned of it
};

// `bucket` outlives the plan.
Result<RestorePlan> PlanRestore(client::Cluster& cluster, const Bucket& bucket,
                                const RestoreChoices& choices, const UploadChoices& uploads,
                                Watcher& watcher);

// Refuses a cluster that could not adopt the objects in `bucket`, because a broker has another
// storage_url or none. Warns if a broker does not report it.
Status CheckBrokersUseBucket(client::Cluster& cluster, const Bucket& bucket, Watcher& watcher);

// "40s", "12m", "5h" or "3d".
std::string AgeOf(std::int64_t wall_ms);

}  // namespace kronika::backup
