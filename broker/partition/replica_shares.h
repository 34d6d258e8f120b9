// How a replica serves share groups (broker/share): what it does with their state as it applies
// entries, and ReplicaShares, the host of their ShareLeader.
//
// On the worker's loop.
#pragma once

#include "broker/partition/log_reader.h"
#include "broker/share/share_leader.h"

namespace kronika::broker {

// kCorruption: the entry is unreadable, and nothing was applied.
Status ApplyShareEntry(ReplicaLog& log, const raft::Entry& entry);
// Before the log's own start moves there. The leader counts what the groups had not finished.
void TrimShares(ReplicaLog& log, std::int64_t start, bool leads);

// Lives as long as the replica's Leader at most, and ends before the replica is closed.
class ReplicaShares final : public ShareHost, private Waiter {
 public:
  ReplicaShares(ReplicaLog& log, LogReader& reader, WaitList& waiters, Term term);

  ShareLeader& leader() { return leader_; }

  GroupId group_id() const override { return log_.group_id(); }
  Term term() const override { return term_; }
  bool MayDeliver() const override;
  const ShareState& state() const override { return log_.shares(); }
  ShareLog log() const override;
  std::int64_t AgreedWallMs() const override { return group_.AgreedWallMs(); }
  Index last_sent() const override { return group_.status().last; }
  Index applied() const override;
  Result<Index> Propose(Slice entry) override;
  void Confirm(std::move_only_function<void(bool)> done) override;
  void Read(std::int64_t offset, std::size_t bytes_max, bool read_committed,
            std::move_only_function<void(ShareRead)> done) override;
  std::int64_t EndOfUnreadable(std::int64_t offset) const override;
  void FindTimestamp(std::int64_t timestamp_ms,
                     std::move_only_function<void(std::optional<std::int64_t>)> done) override;

 private:
  void OnAppended(std::uint64_t /*bytes*/) override { leader_.WakeFetches(); }
  void OnStableMoved() override { leader_.WakeFetches(); }
  void OnChanged() override;
  // A new term is applied before the replica hears of it.
  bool IsInTerm() const;

  ReplicaLog& log_;
  LogReader& reader_;
  raft::Group& group_ = *log_.group();
  const Term term_;
  ShareLeader leader_;
};

}  // namespace kronika::broker
