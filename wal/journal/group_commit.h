// Gathers records into one group commit: one copy into an aligned buffer, with the checksum taken
// while the bytes are in the cache.
//
// Any thread. Source: docs/internals/formats.md, "Group commits".
#pragma once

#include <algorithm>
#include <vector>

#include "base/net/kept_block.h"
#include "wal/journal/format.h"

namespace kronika::wal {

struct GatheredCommit {
  Slice bytes;  // whole blocks, aligned
  CommitHeader header;
  std::vector<DirectoryEntry> directory;  // in the order of the records
  std::vector<GroupId> groups;            // ascending
};

// How large a commit of some records becomes; fed record by record.
class CommitSize {
 public:
  void Add(const JournalRecord& record) {
    ++records_;
    record_bytes_ += record.size();
  }
  std::size_t records() const { return records_; }
  std::size_t record_bytes() const { return record_bytes_; }
  // An upper bound, in whole blocks: each record may be of another group.
  std::size_t BytesMax() const {
    return RoundUpToBlock(CommitBytes(records_, record_bytes_, records_));
  }

 private:
  std::size_t records_ = 0;
  std::size_t record_bytes_ = 0;
};

// The groups of a commit's records or of its directory: ascending, each once.
template <class Record>
std::vector<GroupId> GroupsOf(const std::vector<Record>& records) {
  std::vector<GroupId> groups;
  groups.reserve(records.size());
  for (const Record& record : records) {
    const bool repeats = !groups.empty() && groups.back() == record.group;
    if (record.group != kNoGroup && !repeats) groups.push_back(record.group);
  }
  std::ranges::sort(groups);
  groups.erase(std::ranges::unique(groups).begin(), groups.end());
  return groups;
}

// Makes room for `records` in `memory`, and reads no payload. `header` names place, epoch,
// sequence, checkpoint id and the previous header's checksum; the sizes are filled in.
GatheredCommit LayOut(CommitHeader header, const std::vector<JournalRecord>& records,
                      KeptBlock& memory);
// Writes the same records into that room, and completes header and directory.
void Fill(GatheredCommit& out, const std::vector<JournalRecord>& records);
// Both, into fresh memory.
GatheredCommit Gather(CommitHeader header, const std::vector<JournalRecord>& records);

}  // namespace kronika::wal
