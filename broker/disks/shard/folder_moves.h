// FolderMoves: the moves of one shard's replicas between data directories: those that are wanted,
// and the few that are under way.
//
// On the shard's loop. A request is in the folder's record, so after a restart it begins anew.
// It ends when the replica has arrived or is gone, when the target cannot take it, or
// when it has damage that cannot be repaired.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/log.h"
#include "broker/disks/shard/folder_move.h"

namespace kronika::broker {

class FolderMoves {
 public:
  static constexpr std::size_t kAtOnce = 2;

  struct Environment {
    FolderMove::Environment move;
    Log& log;
    // Why the directory cannot take the group's replica, of which so many bytes are there already.
    // Empty: it can.
    std::function<std::string(DataDirId, GroupId, std::uint64_t copied_bytes)> obstacle;
    // After each attempt, once the replica has been too busy to move for about a minute.
    std::function<void(GroupId)> on_stalled;
    // Reads the whole replica, and repairs what is damaged. It fails if damage is left.
    std::function<void(GroupId, Done<void>)> repair;
  };

  explicit FolderMoves(Environment environment) : environment_(std::move(environment)) {}

  // In place of an earlier request. The directory in which the folder lies ends that.
  void Want(const std::string& folder, GroupId group, DataDirId target);
  // The folder is to be removed. Returns whether that has to wait for its move.
  bool Forget(const std::string& folder);
  // Before a stop. The requests stay in the store.
  void StopAll();

  std::optional<ReplicaPlace::Move> Find(const std::string& folder) const;
  MoveCounters counters() const {
    return {requests_.size(), stalled_.size(), completed_, given_up_};
  }

 private:
  struct Request {
    GroupId group;
    DataDirId target = kFirstDataDir;
    Duration pause = {};  // after the last attempt
    bool is_queued = false;
    bool was_repaired = false;
  };

  Placements& placements() const { return *environment_.move.files.placements(); }
  void Store(const std::string& folder, std::optional<DataDirId> target);
  void Enqueue(const std::string& folder);
  void StartSome();
  void Watch();
  void OnEnded(const std::string& folder, DataDirId target, const Status& outcome);
  void RetryLater(const std::string& folder, const Error& why);
  void RetryAfterRepair(const std::string& folder, const Error& damage);
  void EndRequest(const std::string& folder);
  void GiveUp(const std::string& folder, const std::string& why);

  const Environment environment_;
  std::map<std::string, Request> requests_;  // these two by folder
  std::map<std::string, std::unique_ptr<FolderMove>> running_;
  std::set<std::string> stalled_;  // the requests that have a pause
  std::deque<std::string> queue_;
  bool is_watching_ = false;
  bool is_stopped_ = false;
  std::uint64_t completed_ = 0;
  std::uint64_t given_up_ = 0;
  Scope scope_{environment_.move.loop};
};

}  // namespace kronika::broker
