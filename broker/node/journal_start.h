// JournalStart: the part of a start that settles the number of shards and opens their journals.
//
//   choose the set ─▶ change the count, if asked ─▶ make the shards ─▶ open all journals
//
// On the main loop.
// 1. No journal is written to before the ends of all are checked and noted (SAFETY D-8).
// 2. A count that cannot be changed stays as it is, and the log says why.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "broker/node/stored_state.h"
#include "broker/shard/shards.h"
#include "metadata/identity/life_book.h"

namespace kronika::broker {

struct ShardCount {
  std::optional<std::uint32_t> wanted = std::nullopt;  // none: as the directory has it
  std::uint32_t for_new_directory = 0;                 // if none is wanted
};

class JournalStart {
 public:
  struct Environment {
    const BrokerSeams& seams;
    StoredState& stored;  // loaded
    metadata::LifeBook& book;
    const metadata::Identity& identity;
    Shards& shards;
    wal::JournalOptions journal;
    ShardCount count;
    std::uint64_t reserve_bytes = 0;
    std::function<Status(const raft::JournalEnds&)> check_ends;  // may be null
  };

  explicit JournalStart(Environment environment) : environment_(std::move(environment)) {}

  // The journals are by shard, and stay with their shards. `done` must not destroy this object.
  void Run(Done<std::vector<wal::OpenedJournal>> done);

 private:
  // For the result of a step: goes on with `next`, or ends the start.
  Done<void> Then(void (JournalStart::*next)());
  bool IsNewDirectory() const;
  void ChooseSet();
  void ChangeCount(std::uint32_t shards);
  void KeepCount(std::uint32_t wanted, std::string_view why);
  void ReloadSet();
  void OpenAll();
  void AwaitEnds(std::size_t journals);
  void OnEnd(ShardId shard, std::uint64_t sequence, Callback<void> noted);
  void Finish();
  void Fail(const Error& error);

  const Environment environment_;
  Done<std::vector<wal::OpenedJournal>> done_;
  std::unique_ptr<CountChange> change_;
  raft::JournalEnds ends_;
  std::vector<Callback<void>> waiting_for_ends_;
  std::vector<wal::OpenedJournal> opened_;
  std::size_t unopened_ = 0;
  Scope scope_{environment_.seams.loop};
};

}  // namespace kronika::broker
