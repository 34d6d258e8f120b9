// RemovalNotes: keys in the store that name the replicas which a further shard has removed.
//
// Such a shard's checkpoint may pass the record of a removal while the stored image still places
// the replica here. Without a note, the next start would take that for lost data (SAFETY A3). A
// note goes once the stored image is as new as the removal. On the shard's loop.
#pragma once

#include <set>
#include <utility>

#include "base/disk/kv.h"
#include "base/ids.h"

namespace kronika::broker {

struct RemovalNote {
  Index index;  // of the metadata; the record that removed the replica is not above it
  GroupId group;
  auto operator<=>(const RemovalNote&) const = default;
};

class RemovalNotes {
 public:
  // Reads the disk: for start-up. kCorruption.
  static Result<std::set<RemovalNote>> Load(const Kv& kv);

  // Takes over one that the store has.
  void Adopt(RemovalNote note) { notes_.insert(note); }
  void Add(RemovalNote note, KvBatch& batch);
  // Deletes some of those that an image of that index has made needless.
  void DropUpTo(Index stored, Kv& kv);

 private:
  std::set<RemovalNote> notes_;
};

}  // namespace kronika::broker
