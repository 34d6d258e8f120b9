// How copied topics and ACLs will behave in a target cluster. Every command that copies them
// shares this check with `kronika migrate check`.
//
// Pure functions; any thread.
#pragma once

#include "services/backup/formats/contents.h"
#include "services/backup/migration/differences.h"

namespace kronika::backup {

// The fewest replicas whose quorum survives the failure of one broker.
inline constexpr std::int16_t kSafeReplicas = 3;

// The default values describe a new cluster.
struct TargetFacts {
  std::size_t brokers = kSafeReplicas;
  ConfigMap defaults = {};  // by the names of broker configs; missing ones are the built-in ones
  bool enforces_acls = false;
  bool replication_factor_chosen = false;  // by the user, who then needs no advice on it
  bool mirrors = false;                    // the advice is for `kronika mirror create`
};

// `kronika format` creates these in every cluster, also in one that never uses authorization.
bool OnlyOfFirstAdministrator(const client::Acls& acls);

// The topics have passed AdaptConfigs().
void CheckCopy(const Contents& contents, const TargetFacts& target, Differences& out);

// Refuses a topic whose records cannot be loaded, because it has too few replicas.
void CheckInSyncReplicas(const StoredTopic& topic, const TargetFacts& target, Differences& out);

// Warns if the topic will reject new batches as large as one that it holds.
void CheckLargestBatch(const StoredTopic& topic, std::size_t batch_bytes, const TargetFacts& target,
                       Differences& out);

}  // namespace kronika::backup
