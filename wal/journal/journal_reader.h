// JournalReader: reads entries back for catch-up, by their positions and in runs of neighbours.
//
// Called on the journal's loop. Each entry is checked against its checksum. A read that begins at
// an entry which is not durable yet waits for it.
#pragma once

#include <span>
#include <vector>

#include "wal/journal/journal_space.h"

namespace kronika::wal {

// Neighbouring records that one read fetches.
struct PlaceRun {
  std::size_t count = 0;  // of the places, from the first
  std::uint64_t from = 0;
  std::size_t size = 0;
};
// `places` are of one file and not empty; the run is of whole blocks and takes at least one place.
PlaceRun PlanRun(std::span<const PlacedEntry> places);
// The entry at `placed` out of a run's bytes; its payload shares them. kCorruption.
Result<JournalEntry> ExtractEntry(const PlacedEntry& placed, const PlaceRun& run,
                                  const Slice& bytes);

class JournalReader {
 public:
  explicit JournalReader(JournalSpace& space) : space_(space) {}

  void Read(GroupId group, EntryRange range, Done<std::vector<JournalEntry>> done);
  // A group commit has ended, so the reads that wait are tried again. After a failure none waits.
  void OnCommitEnded(const std::optional<Error>& failure);

 private:
  struct ReadUnderWay;
  void Start(std::shared_ptr<ReadUnderWay> read);
  void Continue(const std::shared_ptr<ReadUnderWay>& read);
  void Take(const std::shared_ptr<ReadUnderWay>& read, const Slice& bytes);

  JournalSpace& space_;
  std::optional<Error> failure_;
  std::vector<std::shared_ptr<ReadUnderWay>> waiting_;
};

}  // namespace kronika::wal
