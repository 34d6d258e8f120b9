// Compares what a link's source has now with what this cluster has. Rounds (and so `status` and
// `failover`), `verify`, `promote` and `reverse` all take their differences from here.
//
// Pure; any thread. Safety rule M10: the result depends only on the two clusters' present state,
// never on what the link remembers having done. A part that the caller has not read is absent, and
// is not compared.
#pragma once

#include <optional>
#include <set>

#include "services/mirror/control/deleted_records.h"
#include "services/mirror/control/differences.h"
#include "services/mirror/control/offsets.h"
#include "services/mirror/control/producers.h"
#include "services/mirror/control/settings.h"

namespace kronika::mirror::control {

// The pointers are borrowed for the call. Null: not read.
struct Sides {
  const metadata::MirrorLink& link;
  const client::ClusterInfo& source;  // with all its topics
  const metadata::Image& image;
  // Not empty: only these topics and the offsets in them are compared.
  std::set<std::string> only = {};
  // The link is about to reverse another, so a topic with the source's id counts as its mirror.
  bool reverses = false;

  const broker::MirrorLinkReport* copy = nullptr;
  const Ends* ends =
      nullptr;  // needs `copy`; they have not moved since it and `producers` were read
  const std::vector<broker::LateRecords>* late = nullptr;
  const std::vector<DeletedRecords>* deleted = nullptr;
  // By topic: the configs that the source's topic gives its mirror.
  const std::map<std::string, metadata::ConfigMap>* topic_configs = nullptr;
  const SourceSettings* settings = nullptr;
  const ListedOffsets* source_offsets = nullptr;
  const ListedOffsets* local_offsets = nullptr;  // needs `source_offsets`
  std::int64_t offset_metadata_max = INT64_MAX;  // this cluster's offset.metadata.max.bytes
  const ListedProducers* producers = nullptr;
};

// kInvalidArgument: the link has an invalid filter.
Result<Differences> Compare(const Sides& sides);

// The part of it that needs `copy`, for a caller that waits for the copy to catch up.
Differences CompareLogs(const Sides& sides);

// The part of it that concerns ACLs. `wanted` are those of `sides.settings`.
void CompareAcls(const Sides& sides, const client::Acls& wanted, Differences& out);
void AddMissingDenyRules(const Sides& sides, const client::Acls& uncopied, Differences& out);

// The offsets here that the source lacks, in topics that it still has and that are being mirrored.
// They include the -1 with which a link closes a group.
GroupOffsets FindOffsetsOnlyHere(const Sides& sides);

// The producer ids at the source that a promotion cannot keep. It needs `producers`.
std::set<std::int64_t> FindCollidingProducerIds(const Sides& sides);

}  // namespace kronika::mirror::control
