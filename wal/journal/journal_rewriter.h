// JournalRewriter: entries that are not applied yet and keep the oldest file from being recycled
// are written again at the end, as a kind that only fills (SAFETY A7, B11).
//
// Called on the journal's loop; one file at a time.
// 1. Only a group's current value is written: an entry that was truncated or overwritten since is
//    left out, at the moment of queueing, so that the chain's order is the order of the values.
// 2. The order is that of the file.
#pragma once

#include "wal/journal/journal_writer.h"

namespace kronika::wal {

class JournalRewriter {
 public:
  JournalRewriter(JournalSpace& space, JournalWriter& writer) : space_(space), writer_(writer) {}

  void RewriteOldest(Done<void> done);
  // As Journal::TakePayloads. Never beside the other, whose copy of a reference could come last.
  void RewriteReferences(GroupId group, std::vector<JournalEntry> entries, Done<void> done);

 private:
  bool MovingFreesEnough() const;
  void ReadNextRun();
  Status QueueRun(const PlaceRun& run, const Slice& bytes);
  void EndOne(Status status);

  JournalSpace& space_;
  JournalWriter& writer_;
  std::vector<PlacedEntry> needed_;
  std::size_t next_ = 0;
  std::shared_ptr<File> file_;
  std::size_t under_way_ = 0;  // writes that are not durable yet, and one for all the reads
  Status status_;
  Done<void> done_;
};

}  // namespace kronika::wal
