// BacklogReplay: applies the committed entries that a start has left in the journal
// (wal/journal/recovery/backlog.h), and starts each replica's group when it has them all.
//
//   read a step, of all replicas together ─▶ apply ─┬─▶ write all to segments ─▶ start the groups
//            ▲──────────────────────────────────────┴───────────────────────────  that are through
//
// On the shard's loop.
// 1. What is read, or applied and not in a segment, takes at most `replay_memory_bytes`. Segments
//    that take nothing for 10 s, as on a full disk, are not waited for: serving comes first.
// 2. A group with a backlog is not active. It answers no vote and takes no entry (SAFETY D-9), and
//    no checkpoint begins, so its entries stay in the journal.
// 3. A replica whose log is not open yet waits. In a held broker it may never open, and a forced
//    recovery has to know its end, so there it takes its backlog into memory.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "base/scope.h"
#include "raft/group_manager.h"
#include "wal/journal/journal.h"

namespace kronika::broker {

class ReplicaMachine;

class BacklogReplay {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    wal::Journal& journal;
    raft::GroupManager& groups;
    std::function<bool()> is_held;
    std::function<void()> on_idle;  // IsWorking() has become false, or still is
  };

  explicit BacklogReplay(Environment environment) : environment_(std::move(environment)) {}

  // The replica's group was added with `has_backlog`. The replica may end at any time.
  void Add(ReplicaMachine& replica, wal::GroupRange entries);
  // False if nothing is left, or only replicas whose logs are not open.
  bool IsWorking() const;
  // For how long the present read has been under way. No checkpoint begins meanwhile.
  Duration Stalled() const { return scope_.Now() - reading_since_.value_or(scope_.Now()); }

 private:
  struct Backlog {
    ReplicaMachine* replica = nullptr;
    Lifetime::Watch watch;  // of the replica
    wal::GroupRange left;
    bool unwritten = false;  // something was applied since the replica was last asked to write
    bool writing = false;    // it was asked, and has not answered
    bool finished = false;
    bool gone() const { return finished || watch.ended(); }
  };

  bool MayRead(const Backlog& backlog) const;
  void Step();
  void Read(std::vector<std::size_t> backlogs);
  Status Apply(Backlog& backlog, Result<std::vector<wal::JournalEntry>> entries);
  void WriteToSegments();
  void OnWritten(std::size_t backlog, std::uint64_t round);
  std::size_t AwaitedBytes() const;
  void WatchWrites(std::size_t awaited_bytes = SIZE_MAX);
  void StartGroups();

  Environment environment_;
  std::vector<Backlog> backlogs_;
  std::size_t unwritten_bytes_ = 0;  // of memory
  std::uint64_t round_ = 0;          // of writes; rises when one is no longer waited for
  std::size_t writes_awaited_ = 0;
  TimerId patience_;
  Instant began_;
  std::optional<Instant> reading_since_;
  std::uint64_t entries_ = 0;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
