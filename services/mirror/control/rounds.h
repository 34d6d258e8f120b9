// Rounds: the periodic work for one link, and what it remembers from one round to the next.
//
// Safety rule M5: group offsets are read before the source's ends, and are written once the stable
// offsets of all partitions have reached those ends. So the copy has whatever a group had read or
// produced before it committed. A waiting snapshot is never replaced by a newer one, which a copy
// with a steady lag would never reach. Each round reserves the groups that are new since then.
//
// A round ends with a comparison of both clusters. Its result stays while the source cannot be
// read, so a failover reports the last known differences.
#pragma once

#include "services/mirror/control/comparison.h"
#include "services/mirror/control/late_records.h"
#include "services/mirror/control/offsets_hold.h"

namespace kronika::mirror::control {

class Rounds {
 public:
  // An error means that the source could not be described. Other failures are the session's
  // problems.
  Status Run(Session& session);
  // Its problems and notes are the last known differences, and what holds back the offsets.
  broker::LinkProgress Progress(std::int64_t now_ms) const;
  // Before a promotion writes newer offsets.
  void ForgetOffsets() {
    waiting_.reset();
    written_.clear();
  }
  // Drops the groups whose offsets have outlasted a removal, and so were committed here.
  GroupOffsets WithoutLocalGroups(GroupOffsets only_here) const;
  // Looks for late records now.
  Result<std::vector<broker::LateRecords>> ReadLateRecords(Session& session,
                                                           const client::ClusterInfo& source);
  const LateRecordWatch& late_watch() const { return late_; }
  CopiedConfigs& copied_configs() { return copied_configs_; }

 private:
  struct Snapshot {
    std::int64_t read_at_ms = 0;
    GroupOffsets groups = {};
    Ends ends = {};
  };

  Status Copy(Session& session, const metadata::Image& image);
  Status Watch(Session& session, const metadata::Image& image);
  Status CompareAfterCopy(Session& session, const client::ClusterInfo& source,
                          const SourceSettings& settings, const ListedOffsets* offsets,
                          ListedOffsets* local);
  Status RemoveOffsetsOnlyHere(Session& session, const Sides& sides, ListedOffsets& local);
  void SetHolders(std::vector<Holder> holders, std::int64_t since_ms);
  Status WriteSnapshotIfCovered(Session& session);
  Status CompleteSnapshot(Session& session, const client::ClusterInfo& source, Snapshot snapshot);

  broker::LinkProgress progress_;
  std::optional<Snapshot> waiting_;
  GroupOffsets written_;
  std::int64_t rewrite_at_ms_ = 0;
  std::map<std::string, Uuid> topic_ids_;  // of the topics here that those offsets are meant for
  std::size_t configs_from_ = 0;           // the first topic whose configs the next round compares
  CopiedConfigs copied_configs_;
  NarrowingCaches narrowed_;
  LateRecordWatch late_;
  Differences differences_;
  std::vector<Holder> holders_;
  GroupOffsets local_offsets_;  // that only this cluster has, and that are no copies
};

}  // namespace kronika::mirror::control
