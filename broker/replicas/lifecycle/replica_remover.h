// ReplicaRemover: how a replica leaves a shard. It is *fenced*, and keeps its data, or it is
// *removed*: first from the journal, then from the store, and last from its folder.
//
// On the shard's loop. Data is removed only on a committed removal that is newer than the replica
// (SAFETY A14); what the image does not know is kept and not served.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/scope.h"
#include "broker/replicas/lifecycle/awaited_replicas.h"
#include "broker/replicas/lifecycle/fences.h"
#include "broker/replicas/lifecycle/replica_table.h"
#include "broker/replicas/lifecycle/replicas_environment.h"
#include "broker/replicas/start/start_plan.h"

namespace kronika::broker {

class StagedInstalls;

// The parts of Replicas on which both its creator and its remover work.
struct ReplicasParts {
  const ReplicasEnvironment& environment;
  const metadata::ImagePtr& image;  // always the newest
  ReplicaTable& table;
  Fences& fences;
  FolderTable& folders;
  Scope& scope;
};

class ReplicaRemover {
 public:
  explicit ReplicaRemover(const ReplicasParts& parts)
      : environment_(parts.environment),
        image_(parts.image),
        table_(parts.table),
        fences_(parts.fences),
        folders_(parts.folders),
        scope_(parts.scope) {}

  // At the start: finishes the removals that the last run began.
  void Resume(const ShardStartPlan& plan);
  // At the start, once all replicas are back: RemoveUnplaced() judges each of them once.
  void AwaitRecords();
  // Both with each image.
  void RemoveUnplaced();
  void ForgetFencesOfOthers();
  // The store has an image of that index.
  void OnImageStored(Index index) { removal_notes_.DropUpTo(index, environment_.kv); }

  void Remove(GroupId group);
  // No successor follows it here. Nothing, if the group is not fenced.
  void RemoveFenced(GroupId group);
  void RemoveAll();
  void Fence(GroupId group, const FencedReplica& replica);
  // Its folder may be put back: fenced until the next start.
  void SetAside(GroupId group);
  // For its successor, which takes its folder. Whether it was fenced.
  bool Unfence(GroupId group);

  // Some removal is not in the journal yet.
  bool has_pending() const { return removals_pending_ > 0; }
  // The start applies the metadata records up to this one again.
  Index metadata_last() const { return metadata_last_; }

 private:
  // What a replica leaves when its group is no more.
  struct Leftovers {
    GroupId group;
    std::string directory = {};  // empty: it has no folder, or another replica has that one
    std::shared_ptr<StagedInstalls> staged = nullptr;
    std::vector<std::string> state_keys = {};
    std::weak_ptr<const void> log = {};  // alive as long as something is under way in the folder
  };
  void RemoveFromJournal(Leftovers left);
  void ForgetData(const Leftovers& left);

  const ReplicasEnvironment& environment_;
  const metadata::ImagePtr& image_;
  ReplicaTable& table_;
  Fences& fences_;
  FolderTable& folders_;
  Scope& scope_;
  Index metadata_last_;
  bool replayed_ = false;  // up to there
  std::size_t removals_pending_ = 0;
  RemovalNotes removal_notes_;
  AwaitedReplicas awaited_;
};

}  // namespace kronika::broker
