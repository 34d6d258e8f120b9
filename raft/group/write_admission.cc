#include "raft/group/write_admission.h"

#include <algorithm>

#include "base/prefetch.h"

namespace kronika::raft {

Status WriteAdmission::RoomOnDisk() const {
  const bool full = disk_room() == DiskRoom::kNearlyFull;
  if (!full) return {};
  return Fail(ErrorCode::kBusy, "the data directory's disk is nearly full");
}

Status WriteAdmission::RoomFor(GroupId group) const {
  if (!lacks_room_ || !lacks_room_(group)) return {};
  return Fail(ErrorCode::kBusy, "the replica's disk is nearly full, or its folder is not free yet");
}

Status WriteAdmission::Admit(std::size_t bytes, EntriesOf whose) const {
  bytes += admitted_;
  const bool others = uncommitted_ + admitted_ > 0;
  if (whose == EntriesOf::kOwnProposal && others && uncommitted_ + bytes > UncommittedMax()) {
    return Fail(ErrorCode::kBusy, "uncommitted entries have reached their limit of journal space");
  }
  if (whose == EntriesOf::kLeader) KRONIKA_TRY(RoomOnDisk());
  return store_.Admit(bytes);
}

bool WriteAdmission::IsReservedForOthers(std::size_t bytes, std::size_t group_bytes) const {
  const std::size_t most = UncommittedMax();
  const std::size_t reserve = most / 4;
  return group_bytes > reserve / 128 && uncommitted_ + admitted_ + bytes > most - reserve;
}

WriteAccount::WriteAccount(WriteAdmission& admission, GroupId group,
                           const std::vector<Entry>& recovered)
    : admission_(admission), group_(group) {
  AddUncommitted(recovered);
}

std::size_t WriteAccount::BytesOf(const Slice& payload) const {
  return admission_.store().CountedBytes(payload.size()) + kEntryOverhead;
}

// What the journal has to have room for before they are taken. The protocol's own entries are
// always taken, and those that let a state machine free some: without them nothing would be
// committed, and no room be made (SAFETY B11).
std::size_t WriteAccount::BytesToAdmit(const std::vector<Entry>& entries) const {
  const auto taken = [](const Entry& entry) {
    return IsProtocolOwn(entry) || entry.type == EntryType::kControl;
  };
  if (std::ranges::all_of(entries, taken)) return 0;
  std::size_t out = 0;
  for (const Entry& entry : entries) out += BytesOf(entry.payload);
  return out;
}

// A leader whose journal has larger files may send what this one can never take: refused for ever,
// which leaves this replica behind, where an append would end the process at every start.
bool WriteAccount::Fit(const std::vector<Entry>& entries) const {
  const std::size_t bytes_max = admission_.store().EntryBytesMax();
  return std::ranges::all_of(entries,
                             [&](const Entry& entry) { return entry.payload.size() <= bytes_max; });
}

Status WriteAccount::Admit(std::size_t bytes, EntriesOf whose) const {
  if (metadata_) return {};
  if (whose == EntriesOf::kLeader) KRONIKA_TRY(admission_.RoomFor(group_));
  return admission_.Admit(bytes, whose);
}

bool WriteAccount::HasToCommitFirst(std::size_t bytes) const {
  return !metadata_ && admission_.IsReservedForOthers(bytes, uncommitted_bytes_ + admitted_);
}

bool WriteAccount::NeedsReserve(std::size_t bytes) const {
  return admission_.IsReservedForOthers(bytes, SIZE_MAX);
}

void WriteAccount::CountAdmitted(std::size_t bytes) {
  if (metadata_) return;
  admitted_ += bytes;
  admission_.OnAdmitted(bytes);
}

// On a nearly full disk a follower takes only what leads to an entry that frees some of it, which
// the leader names; the rest of the append comes again.
bool WriteAccount::AdmitAppend(Message& append) {
  if (!Fit(append.entries)) return false;
  std::size_t bytes = BytesToAdmit(append.entries);
  if (bytes > 0 && !Admit(bytes, EntriesOf::kLeader)) {
    const Index frees = append.hint_index;
    if (append.entries.front().index > frees) return false;
    std::erase_if(append.entries, [&](const Entry& entry) { return entry.index > frees; });
    bytes = BytesToAdmit(append.entries);
    if (!Admit(bytes, EntriesOf::kLeaderThatFrees)) return false;
  }
  CountAdmitted(bytes);
  return true;
}

void WriteAccount::AddUncommitted(const std::vector<Entry>& entries) {
  for (const Entry& entry : entries) {
    uncommitted_.push_back({entry.index, BytesOf(entry.payload)});
    uncommitted_bytes_ += uncommitted_.back().second;
    admission_.AddUncommitted(uncommitted_.back().second);
  }
}

void WriteAccount::RemoveUncommitted(std::size_t bytes) {
  uncommitted_bytes_ -= bytes;
  admission_.RemoveUncommitted(bytes);
}

void WriteAccount::CountAppended(const Write& write) {
  Index cut = write.truncate_from.value_or(write.entries.empty() ? Index{UINT64_MAX}
                                                                 : write.entries.front().index);
  for (; !uncommitted_.empty() && uncommitted_.back().first >= cut; uncommitted_.pop_back())
    RemoveUncommitted(uncommitted_.back().second);
  AddUncommitted(write.entries);
}

void WriteAccount::CountCommitted(Index committed) {
  for (; !uncommitted_.empty() && uncommitted_.front().first <= committed; uncommitted_.pop_front())
    RemoveUncommitted(uncommitted_.front().second);
}

void WriteAccount::Prefetch() const {
  PrefetchEnds(uncommitted_);
}

}  // namespace kronika::raft
