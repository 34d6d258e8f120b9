// WriteAdmission: whether the journal of a directory takes more entries now (SAFETY B9, B11).
// WriteAccount: the part of one group in it. Both run on the manager's loop.
//
// 1. Everything that comes in one turn is admitted before any of it is appended, so what was
//    admitted counts against the next entry.
// 2. A leader's own entries keep to a share for what is not committed. A follower's have none: two
//    brokers that are full of what the other one lacks must be able to take it.
// 3. The entries of the metadata group are always admitted.
// 4. The last quarter of that share is for groups that have little uncommitted, so that those which
//    cannot commit leave room for the others.
// 5. Those entries are in memory, too. The share shrinks to what other shards leave of that.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "base/limits/shared_bytes.h"
#include "base/queue.h"
#include "raft/group/log_store.h"
#include "raft/wire/disk_room.h"

namespace kronika::raft {

// What an entry takes in the journal beside its payload, roughly.
inline constexpr std::size_t kEntryOverhead = 64;

enum class EntriesOf : std::uint8_t {
  kOwnProposal,
  kLeader,
  kLeaderThatFrees,  // up to a control entry: taken on a nearly full disk, too
};

class WriteAdmission {
 public:
  WriteAdmission(const LogStore& store, std::size_t uncommitted_bytes_max)
      : store_(store), uncommitted_bytes_max_(uncommitted_bytes_max) {}

  // Before the first entry.
  void ShareMemory(const SharedBytes& memory) { memory_.emplace(memory); }
  // While the disk is nearly full, what leaders elsewhere send is refused, snapshots included.
  void SetDiskRoom(std::function<DiskRoom()> asked) { disk_room_ = std::move(asked); }
  DiskRoom disk_room() const { return disk_room_ ? disk_room_() : DiskRoom::kUnsaid; }
  // The same for the groups on one of several disks, while the others have room.
  void SetGroupLacksRoom(std::function<bool(GroupId)> asked) { lacks_room_ = std::move(asked); }
  // These three fail with kBusy.
  Status RoomOnDisk() const;
  Status RoomFor(GroupId group) const;
  Status Admit(std::size_t bytes, EntriesOf whose) const;
  // Whether a group with `group_bytes` uncommitted is kept from adding `bytes` by invariant 4.
  bool IsReservedForOthers(std::size_t bytes, std::size_t group_bytes) const;

  void OnAdmitted(std::size_t bytes) { admitted_ += bytes, admitted_total_ += bytes; }
  void OnAppended(std::size_t bytes) { admitted_ -= bytes; }
  void AddUncommitted(std::size_t bytes) { SetUncommitted(uncommitted_ + bytes); }
  void RemoveUncommitted(std::size_t bytes) { SetUncommitted(uncommitted_ - bytes); }
  // Bytes since the start, taken as a leader or as a follower.
  std::uint64_t admitted_total() const { return admitted_total_; }
  const LogStore& store() const { return store_; }

 private:
  std::size_t UncommittedMax() const {
    return memory_ ? std::min(uncommitted_bytes_max_, memory_->Limit()) : uncommitted_bytes_max_;
  }
  void SetUncommitted(std::size_t bytes) {
    uncommitted_ = bytes;
    if (memory_) memory_->Set(bytes);
  }

  const LogStore& store_;
  std::optional<LoopBytes> memory_;
  const std::size_t uncommitted_bytes_max_;
  std::function<DiskRoom()> disk_room_;
  std::function<bool(GroupId)> lacks_room_;
  std::size_t uncommitted_ = 0;
  std::size_t admitted_ = 0;  // and not in the log store yet
  std::uint64_t admitted_total_ = 0;
};

class WriteAccount {
 public:
  WriteAccount(WriteAdmission& admission, GroupId group, const std::vector<Entry>& recovered);

  // In the journal, where a large one may need as much room again (wal/journal/options.h).
  std::size_t BytesOf(const Slice& payload) const;
  Status Admit(std::size_t bytes, EntriesOf whose) const;
  // Whether a proposal of data has to wait because of what this group has not committed.
  bool HasToCommitFirst(std::size_t bytes) const;
  // Whether a proposal would reach into the last quarter.
  bool NeedsReserve(std::size_t bytes) const;
  std::size_t uncommitted_bytes() const { return uncommitted_bytes_ + admitted_; }
  void CountAdmitted(std::size_t bytes);
  // Whether a follower takes the append, which is then counted. It may lose its last entries.
  bool AdmitAppend(Message& append);
  // What was admitted goes to the log store now, or never.
  void ReleaseAdmitted() { admission_.OnAppended(std::exchange(admitted_, 0)); }
  void CountAppended(const Write& write);
  void CountCommitted(Index committed);
  // See prefetch_groups.h.
  void Prefetch() const;

 private:
  std::size_t BytesToAdmit(const std::vector<Entry>& entries) const;
  bool Fit(const std::vector<Entry>& entries) const;
  void AddUncommitted(const std::vector<Entry>& entries);
  void RemoveUncommitted(std::size_t bytes);

  WriteAdmission& admission_;
  const GroupId group_;
  const bool metadata_ = group_ == kMetadataGroup;
  std::size_t admitted_ = 0;
  std::size_t uncommitted_bytes_ = 0;
  Queue<std::pair<Index, std::size_t>> uncommitted_;  // entries with their bytes
};

}  // namespace kronika::raft
