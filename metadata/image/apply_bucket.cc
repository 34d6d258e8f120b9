// See apply_bucket.h.
#include "metadata/image/apply_bucket.h"

#include "metadata/image/apply_tenants.h"
#include "metadata/image/format_version.h"

namespace kronika::metadata {
namespace {

// Part of the format: it may not change.
constexpr std::size_t kNoncesMax = 64;

Status CheckKnowsTiering(const Image& next) {
  if (next.format_version >= kVersionOfTiering) return {};
  return Void("a record of a later metadata version");
}

}  // namespace

Status ApplyRecord(Image& next, const BucketMarked& record) {
  KRONIKA_TRY(CheckKnowsTiering(next));
  auto& marks = next.ownership.marks;
  if (marks.empty()) {
    next.ownership.generation = next.generation;
  } else if (record.mark.claim != marks.back().claim) {
    return Void("an ownership marker of a different bucket claim");
  }
  std::erase_if(marks, [&](const OwnerMark& mark) { return mark.nonce == record.mark.nonce; });
  if (marks.size() == kNoncesMax) marks.erase(marks.begin());
  marks.push_back(record.mark);
  return {};
}

Status ApplyRecord(Image& next, const BucketClaimed& record) {
  KRONIKA_TRY(CheckKnowsTiering(next));
  Ownership& ownership = next.ownership;
  if (!ownership.marks.empty() && record.mark.claim <= ownership.marks.back().claim)
    return Void("the bucket claim's number does not increase");
  ownership.marks = {record.mark};
  ownership.generation = next.generation;
  for (const Uuid& cluster : record.origins) ownership.claimed[cluster] = record.mark;
  return {};
}

Status ApplyRecord(Image& next, const FolderEmptied& record) {
  if (!next.released.Erase(record.folder))
    return Void("empties a bucket prefix that is not scheduled for deletion");
  return {};
}

Status ApplyRecord(Image& next, const ClaimEnded& record) {
  if (next.ownership.claimed.erase(record.cluster) == 0)
    return Void("ends an unknown bucket claim");
  return {};
}

Status AdoptOrigins(Image& next, const Topic& created) {
  if (created.origins.empty()) return {};
  KRONIKA_TRY(CheckKnowsTiering(next));
  for (const TopicFolder& origin : created.origins) next.released.Erase(origin);
  return {};
}

// A node file's default may have made any topic a tiered one, so its configs do not count.
void ReleaseFolders(Image& next, const Topic& deleted) {
  if (!next.ownership.marks.empty()) next.released.Set({next.cluster, deleted.id}, next.applied);
  // Else a claim that comes years after a rehearsal would empty the folders of a living cluster.
  for (const TopicFolder& origin : deleted.origins) {
    if (next.ownership.claimed.contains(origin.cluster)) next.released.Set(origin, next.applied);
  }
}

}  // namespace kronika::metadata
