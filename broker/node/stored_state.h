// StoredState: what the store and the journal of a data directory hold when its broker starts, and
// whether the broker may go on from there.
//
// On the broker's loop, in the order Load, JournalBase, Replay, CheckSegments (SAFETY §E). It
// writes nothing. kFenced: the directory must not be used again.
#pragma once

#include <optional>

#include "base/disk/files.h"
#include "base/disk/kv.h"
#include "broker/recovery/hold.h"
#include "broker/replicas/group_start.h"
#include "broker/replicas/recovery.h"
#include "metadata/store/state_machine.h"
#include "wal/journal/journal.h"

namespace kronika::broker {

class StoredState {
 public:
  // `self` outlives it.
  explicit StoredState(const metadata::BrokerRegistered& self) : self_(self) {}

  Status Load(Kv& kv);
  wal::JournalBase JournalBase() const;
  // Takes the groups and the verdict out of `opened`.
  Status Replay(wal::OpenedJournal& opened);
  // `done` runs inside the call if no folder is expected.
  // Notes the folders in replicas(), so `done` has to keep this object alive.
  void CheckSegments(Files& segment_files, Callback<void> done);

  const std::optional<Hold>& hold() const { return hold_; }
  const wal::CheckpointMark& mark() const { return mark_; }
  const std::optional<metadata::StoredImage>& image() const { return image_; }
  // The caller moves out of these two what it needs.
  GroupStart& metadata_group() { return metadata_group_; }
  RecoveredReplicas& replicas() { return replicas_; }

 private:
  Status LoadReplicas(Kv& kv);

  const metadata::BrokerRegistered& self_;
  std::optional<Hold> hold_;
  wal::CheckpointMark mark_;
  std::optional<metadata::StoredImage> image_;
  std::optional<raft::ReplicaRecord> metadata_replica_;
  GroupStart metadata_group_;
  RecoveredReplicas replicas_;
};

}  // namespace kronika::broker
