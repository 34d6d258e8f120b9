// FolderMove: moves one partition folder to another data directory while its replica goes on. The
// log knows nothing of it.
//
//   copy in rounds ─▶ hold the folder's calls ─▶ copy the rest ─▶ give the copy the folder's name
//   ─▶ store the record, synced ─▶ the calls go on, in the copy ─▶ remove the original
//
// On the shard's loop (SAFETY H3).
// 1. At the record, the copy is durable and equal to the original. That is a state in which a crash
//    could have left the original, so all that manifests and the journal refer to is there.
// 2. Up to the record the move can be given up. A start removes whichever folder the record does
//    not name (placement_start.h).
// 3. Reads are never held. Other calls are for ten seconds at most, unless the store is slow.
// 4. An install is not moved. The move then ends with kBusy, and has to begin anew.
// 5. A call that waits for room in the original is held like the others, and made in the copy.
// 6. If the original cannot be read, the move ends with kCorruption.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/disks/routed_files.h"
#include "broker/disks/shard/folder_copy.h"

namespace kronika::broker {

class FolderMove {
 public:
  struct Environment {
    Loop& loop;
    Kv& kv;
    RoutedFiles& files;
    CopyRate rate;
    std::function<void(const std::string& folder)> close_idle_files;
    std::function<void(GroupId, DataDirId)> on_switched;
  };

  // `environment` outlives it.
  FolderMove(const Environment& environment, std::string folder, GroupId group, DataDirId target);
  // Calls that it holds are dropped: the record may be on its way to the store.
  ~FolderMove() { access_->DropHeldCalls(); }
  FolderMove(const FolderMove&) = delete;
  FolderMove& operator=(const FolderMove&) = delete;

  // When `done` runs, nothing of the move is left to do in either directory.
  void Start(Done<void> done);
  // It ends with `why`, unless its record is on its way.
  void Cancel(Error why);

  DataDirId target() const { return target_id_; }
  std::uint64_t copied_bytes() const { return copy_.copied_bytes(); }

 private:
  // The step that follows a call, unless that has failed or the move has to end.
  Done<void> Then(void (FolderMove::*next)());
  bool EndsWith(const Status& status);
  void ClearTarget();
  void CopyRound();
  void Freeze();
  void AwaitQuiet();
  void CopyRest();
  void SyncOriginals();
  void TryAgain();
  void NameCopy();
  void SyncName();
  void OpenCopies();
  void StoreRecord();
  void Switch();
  void RemoveOriginal(const std::weak_ptr<const void>& reads);
  void Thaw();
  void Release();
  void GiveUp();
  void EndWithFailure();

  const Environment& environment_;
  const std::string folder_;
  const GroupId group_;
  const DataDirId target_id_;
  const std::shared_ptr<FolderAccess> access_ = environment_.files.AccessTo(folder_);
  Files& source_ = *environment_.files.dirs()[access_->dir()];
  Files& target_ = *environment_.files.dirs()[target_id_];
  const std::string future_;  // the copy's name until it is complete
  FolderCopy copy_;
  Done<void> done_;
  std::optional<Error> failure_;
  int attempts_ = 0;
  Instant frozen_at_;
  TimerId thaw_timer_;
  FolderAccess::Handles handles_;              // the open files, while calls are held
  std::vector<std::unique_ptr<File>> others_;  // for each, its copy; after the switch its original
  bool is_named_ = false;
  bool is_recorded_ = false;
  bool is_cancel_removing_ = false;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
