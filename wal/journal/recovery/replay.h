// Replays the records of the chain, in its order, into the state of each group.
//
// Any thread. Later wins; rewritten entries only fill (SAFETY A7). Source:
// docs/internals/formats.md, "Records"; SAFETY E.
#pragma once

#include <map>
#include <vector>

#include "wal/journal/position_index.h"
#include "wal/journal/recovery/chain.h"

namespace kronika::wal {

// A group's entries above its applied index, of which only the places and types are in memory.
struct UnloadedEntries {
  Index first;
  std::vector<std::uint8_t> types;
};

class Replay {
 public:
  enum class Entries : std::uint8_t { kLoaded, kUnloaded };

  // `applied` outlives the object.
  explicit Replay(const std::map<GroupId, Index>& applied, Entries entries = Entries::kLoaded)
      : applied_(applied), entries_(entries) {}
  explicit Replay(std::map<GroupId, Index>&&, Entries = Entries::kLoaded) = delete;

  void Apply(const ScannedCommit& commit);

  struct Result {
    std::map<GroupId, RecoveredLog> groups;
    std::map<GroupId, UnloadedEntries> unloaded;  // with kUnloaded, in place of the groups' entries
    // Entries above the applied index that should be there and are not.
    std::vector<JournalDamage> holes;
  };
  // Fills `index` and takes the result.
  Result Finish(PositionIndex& index);

 private:
  // Entries without a gap. Beside the places, either `entries` or `types` has an item for each.
  struct Stretch {
    std::vector<EntryPlace> places;
    std::vector<JournalEntry> entries;
    std::vector<std::uint8_t> types;
  };
  struct Group {
    RecoveredLog log;
    bool begun_anew = false;  // a removal was seen
    // By their first index; with gaps while rewritten entries are still to come.
    std::map<std::uint64_t, Stretch> stretches;
  };
  void ApplyRecord(const ScannedRecord& scanned, std::uint32_t file);
  void ApplyEntry(Group& group, const ScannedRecord& scanned, std::uint32_t file) const;
  static void ApplyInstalled(Group& group, const JournalInstalled& installed);
  static void CutFrom(Group& group, std::uint64_t index);
  // The stretch that holds `index`, or that it would continue; null if there is none.
  static std::pair<const std::uint64_t, Stretch>* StretchAt(Group& group, std::uint64_t index);
  // Joins the stretches behind the last gap, and returns their first index.
  static std::uint64_t JoinLast(Group& group);
  void FinishGroup(GroupId id, Group& group, PositionIndex& index, Result& result);

  const std::map<GroupId, Index>& applied_;
  const Entries entries_;
  std::map<GroupId, Group> groups_;
};

}  // namespace kronika::wal
