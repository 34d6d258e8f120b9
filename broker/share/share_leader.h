// ShareLeader: the share groups of one partition, while its replica leads. It opens, resets and
// deletes them, and has a SharePartition for each that is in use.
//
// On the shard's loop; lives for one term, and begins from the applied ShareState. A pointer to it
// is good for one turn. Invariants:
// 1. A SharePartition is made from applied state only, while no opening, reset or deletion of its
//    group is under way. So a group's start is committed before its first answer (safety rule Q10).
// 2. A reset or deletion ends the group's SharePartition with its locks, and voids its opening.
// 3. A deleted topic that may yet come back has no SharePartition: no lock expires and no dead
//    letter is written. If it comes back, its groups go on as under a new leader.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/share/share_offsets.h"
#include "broker/share/share_partition.h"

namespace kronika::broker {

class ShareLeader final : public ShareOffsets {
 public:
  // A moment of this leader's.
  struct Mark {
    Term term;
    Index last_sent;
  };
  using AskCoordinator = std::function<void(ShareOpeningDone)>;

  // Both outlive it.
  ShareLeader(ShareEnvironment& broker, ShareHost& host);
  ~ShareLeader() override;

  // Null: the group has to be opened first.
  SharePartition* Find(const std::string& group);
  // `ask` is called inside the call, or not at all. After kNone, Find is worth trying again.
  // kPolicyViolation: there are kGroupsMax groups. kOffsetNotAvailable: see WhyUnavailable().
  void Open(const std::string& group, const AskCoordinator& ask, ShareDone done);
  // Why Open() fails with kOffsetNotAvailable now, for the consumer. The text is a literal.
  const char* WhyUnavailable() const;

  Mark Now() const { return {host_.term(), host_.last_sent()}; }
  // Whether an entry was committed that left after `mark`: a quorum has confirmed the leader since.
  bool CommittedSince(Mark mark) const;
  void Confirm(std::move_only_function<void(bool)> done) { host_.Confirm(std::move(done)); }

  // ShareOffsets
  void Reset(const std::string& group, ShareEpoch epoch, std::int64_t start,
             ShareDone done) override;
  void Delete(const std::string& group, ShareEpoch epoch, ShareDone done) override;
  void Describe(const std::string& group, bool from_beginning,
                std::move_only_function<void(ShareProgress)> done) override;
  void DescribeLag(const std::string& group, std::move_only_function<void(LagParts)> done) override;

  // The rest is for the replica.
  void OnApplied() { writer_.OnApplied(); }
  // More may be read than before.
  void WakeFetches();
  // The log's start has changed, or whether the leader may deliver, or whether the topic is hidden.
  void OnChanged();
  // As raft::StateMachine's. A new leader knows no locks, so this one stops handing out records,
  // and gives their holders a moment to acknowledge.
  bool PrepareTransfer();

 private:
  struct Opening {
    std::uint64_t number = 0;
    std::vector<ShareDone> waiting = {};
  };

  bool HasRoomFor(const std::string& group) const;
  bool IsOpening(const std::string& group, std::uint64_t number) const;
  void FindStart(ShareChange opening, std::uint64_t number, bool from_beginning);
  void BeginAt(ShareChange opening, std::uint64_t number);
  void EndOpening(const std::string& group, KafkaError error);
  void Replace(ShareChange change, ShareDone done);
  void Propose(ShareChange change, ShareDone done);
  // Find makes no SharePartition of the group until all changes so far are committed.
  void CloseUntilCommit(const std::string& group);
  void SuspendGroups();
  void ResumeDeadLetters();
  void CollectChanges();
  void CountUnfinished();

  ShareEnvironment& broker_;
  ShareHost& host_;
  ShareWriter writer_;
  ShareContext context_;
  std::vector<std::string> changed_;                   // groups with changes to collect
  std::map<std::string, int, std::less<>> replacing_;  // see CloseUntilCommit
  std::map<std::string, Opening, std::less<>> openings_;
  std::uint64_t openings_begun_ = 0;
  std::map<std::string, std::unique_ptr<SharePartition>, std::less<>> partitions_;
  bool topic_is_hidden_ = false;
  bool awaits_whole_log_ = false;  // a group was not served during a restore or a mirror
  Instant transfer_at_;            // the end of the last wait for acknowledgements
  Scope scope_{broker_.loop};
};

}  // namespace kronika::broker
