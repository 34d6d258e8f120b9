// FolderSweeper: on the controller's broker, empties the folders of deleted topics, and has the
// metadata forget them. Then it removes the surveys of claimed clusters of which nothing is left.
//
// On the main loop.
// 1. A release has been in this broker's image for a whole grace, by the steady clock (S4).
// 2. The owner and the gate are asked before each deletion (S5, G1).
// 3. A folder is forgotten only when a listing from its start is empty.
// 4. It holds one page of keys at a time. What fails is tried again in the next round.
#pragma once

#include <deque>

#include "base/scope.h"
#include "broker/bucket/environment.h"
#include "broker/tiering/bucket_owner.h"

namespace kronika::broker {

class FolderSweeper {
 public:
  FolderSweeper(const BucketEnvironment& environment, const BucketOwner& owner);

  std::uint64_t deleted_objects() const { return deleted_objects_; }

 private:
  struct Job {
    Uuid cluster;
    ListRequest listing;
    metadata::Record when_empty;
  };

  void Tick();
  void PlanRound();
  bool MayGoOn() const;
  void ListPage();
  void DeleteSome();
  void EndJob();

  const BucketEnvironment& environment_;
  const BucketOwner& owner_;
  std::deque<std::pair<Instant, Index>> applied_;  // at each tick of the last grace
  Index ripe_;                                     // was applied a grace ago
  std::deque<Job> jobs_;
  ObjectPage page_;  // what is left of it
  std::size_t deleting_ = 0;
  metadata::Records emptied_;
  std::uint64_t deleted_objects_ = 0;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
