// Ends an open whose entries do not fit into JournalOptions::replay_memory_bytes together.
//
// A group's *backlog* is the front of its unapplied entries that its own hard state says are
// committed. It stays on disk, and the owner reads it with Journal::ReadRanges() once it can apply
// it. Only the entries behind it are loaded. The metadata group has no backlog.
//
//   applied ─┤ backlog: checked, outlined, left on disk ├─ commit ─┤ loaded ├─ last
//
// Called on the journal's loop. The references of a backlog are checked here, like those of loaded
// entries, so a damaged segment is known before its group starts (SAFETY A19).
#pragma once

#include <map>

#include "wal/journal/journal_space.h"
#include "wal/journal/recovery/replay.h"

namespace kronika::wal {

// Gives each group of `opened` its backlog and its entries; one that the verdict concerns gets
// neither. `space` has the places and the live files. The caller keeps `space`, `types` and
// `opened` alive until `done`.
void LoadBehindBacklogs(JournalSpace& space, const std::map<GroupId, UnloadedEntries>& unloaded,
                        const BacklogTypes& types, OpenedJournal& opened, Done<void> done);

// What an error of ReadPayloads() with kCorruption means for the verdict.
JournalDamage DamageInSegment(GroupId group, const Error& error);

}  // namespace kronika::wal
