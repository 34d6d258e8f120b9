// CountChange over fakes: what the new journals hold, what a crash leaves, and when it refuses.
#include "broker/shard/count_change.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>

#include "base/fake/fake_kv.h"
#include "broker/replicas/checkpointer.h"
#include "tests/unit/wal/journal/journal_world.h"

namespace kronika::broker::count_change_test {
namespace {

constexpr std::uint32_t kCheckpointed = 1, kYoung = 2, kRemoved = 3, kReplaced = 4, kInternal = 5;
constexpr std::uint64_t kFileBytes = 256 << 10;

// A description of each group's records.
using Logs = std::map<std::uint32_t, std::string>;

// Topic "t" has groups 1 to 4, and an internal topic has group 5.
metadata::ImagePtr ImageWithTopics() {
  const auto id = [](std::uint8_t number) {
    Uuid out;
    out.bytes.back() = number;
    return out;
  };
  const auto placed = [](std::uint32_t group) {
    metadata::PartitionPlaced out{.group = GroupId{group}};
    out.replicas.push_back({BrokerId{1}, metadata::kPlacedHere});
    return out;
  };
  const metadata::TopicCreated ordinary{
      .name = "t", .topic = id(100), .partitions = {placed(1), placed(2), placed(3), placed(4)}};
  const metadata::TopicCreated internal{
      .name = "__consumer_offsets", .topic = id(101), .partitions = {placed(kInternal)}};
  auto image = metadata::FoundingImage(id(99), {{.broker = {1}, .directory = id(1)}});
  image = metadata::Apply(*image, Index{6}, {ordinary}).value();
  return metadata::Apply(*image, Index{7}, {internal}).value();
}

// The first write of a replica, with entries 1 to `entries` and a vote in term 3.
wal::JournalWrite FirstWrite(std::uint32_t group, std::uint64_t incarnation, std::size_t entries) {
  wal::JournalWrite out = wal::MakeEntries(group, 1, entries, 2, 0);
  out.created = {.broker = BrokerId{1}, .incarnation = {incarnation}, .membership = "members"};
  out.hard_state = {.term = Term{3}, .vote_broker = BrokerId{2}, .commit = Index{entries}};
  return out;
}

// The journals and the store of a data directory. It begins without shards, and holds kLogs.
class DirectoryWorld {
 public:
  explicit DirectoryWorld(std::uint64_t seed = 1) : rng(seed) {
    Restart();
    wal::JournalWrite successor = FirstWrite(kReplaced, 6, 2);
    successor.removed = true;
    Append({FirstWrite(kMetadataGroup.value, 0, 3), FirstWrite(kCheckpointed, 6, 4),
            FirstWrite(kYoung, 6, 2), FirstWrite(kRemoved, 6, 2), FirstWrite(kReplaced, 5, 9),
            FirstWrite(kInternal, 7, 0), wal::JournalWrite{.group = {kRemoved}, .removed = true},
            successor});
    checkpointed_[kMetadataGroup] = {{Generation{1}, Incarnation{0}}, Index{2}};
    checkpointed_[GroupId{kCheckpointed}] = {{Generation{1}, Incarnation{6}}, Index{2}};
    checkpointed_[GroupId{kRemoved}] = {{Generation{1}, Incarnation{6}}, Index{1}};
    checkpointed_[GroupId{kReplaced}] = {{Generation{1}, Incarnation{5}}, Index{9}};
  }
  ~DirectoryWorld() { loop_->Kill(); }

  JournalSet Named() const { return JournalSet::Load(*kv_).value(); }
  std::vector<wal::JournalBase> Bases() const {
    const JournalSet set = Named();
    std::vector<wal::JournalBase> out(set.size());
    for (ShardId shard = 0; shard < set.size(); ++shard) {
      out[shard].mark = DecodeMark(kv_->Get(set.CheckpointKey(shard)).value()).value();
      for (const auto& [group, replica] : checkpointed_) {
        out[shard].applied[group] = replica.applied;
        out[shard].replicas[group] = replica.identity;
      }
    }
    return out;
  }
  Result<wal::OpenedJournal> Open(const wal::JournalOptions& own, wal::JournalBase base) {
    return Await<wal::OpenedJournal>([&](Done<wal::OpenedJournal> done) {
      wal::Journal::Open({*loop_, *files_, NullLog()}, own, std::move(base), std::move(done));
    });
  }
  // To the journal of a directory without shards.
  void Append(const std::vector<wal::JournalWrite>& writes) {
    wal::JournalOptions whole = options;
    whole.fills_all_files = true;
    auto opened = Open(whole, std::move(Bases().front()));
    ASSERT_TRUE(opened) << opened.error().Describe();
    scheduler.RunFor(std::chrono::seconds(1));
    wal::Journal& journal = *opened->journal;
    for (const wal::JournalWrite& write : writes)
      EXPECT_TRUE(Await<void>([&](Done<void> done) { journal.Append(write, std::move(done)); }));
    EXPECT_TRUE(Await<void>([&](Done<void> done) { journal.Close(std::move(done)); }));
  }

  // Opens the named set as a start does, and checks that each group is in its shard.
  Logs Read() {
    const JournalSet set = Named();
    Logs out;
    for (ShardId shard = 0; shard < set.size(); ++shard) {
      const auto opened = Open(set.OptionsOf(shard, options), std::move(Bases()[shard]));
      if (!opened) return Logs{{0, opened.error().Describe()}};
      EXPECT_TRUE(opened->verdict.damages.empty()) << opened->verdict.Describe();
      for (const auto& [group, log] : opened->groups) {
        const bool is_main = group == kMetadataGroup || group.value == kInternal;
        EXPECT_EQ(shard, is_main ? kMainShard : raft::ShardOfGroup(group, set.shards));
        out[group.value] += Describe(group, log);
      }
    }
    return out;
  }
  void RemoveOthers() {
    EXPECT_TRUE(Await<void>([&](Done<void> done) {
      RemoveOtherJournals(*files_, options.folder, Named(), std::move(done));
    }));
  }

  void BeginChange(std::uint32_t shards) {
    outcome.reset();
    change_ = std::make_unique<CountChange>(
        CountChange::Environment{.seams = {*loop_, *files_, NullLog()},
                                 .kv = *kv_,
                                 .journal = options,
                                 .from = Named(),
                                 .shards = shards,
                                 .bases = Bases(),
                                 .checkpointed = checkpointed_,
                                 .image = image_,
                                 .reserve_bytes = reserve_bytes});
    change_->Run([this](Result<std::string> result) { outcome = std::move(result); });
  }
  // Empty, or the refusal, or "error: ...".
  std::string Change(std::uint32_t shards) {
    BeginChange(shards);
    if (!scheduler.RunUntilTrue([&] { return outcome.has_value(); }, std::chrono::minutes(1)))
      return "error: no end";
    return *outcome ? **outcome : "error: " + outcome->error().Describe();
  }
  void Crash() {
    disk.Crash({});
    store.Crash();
    loop_->Kill();
    Restart();
  }

  SeededRng rng;
  SimScheduler scheduler{rng};
  FakeDisk disk{rng};
  FakeKvStore store{rng};
  wal::JournalOptions options{.directory_id = 0x1122334455667788,
                              .file_bytes = kFileBytes,
                              .first_file_bytes = kFileBytes,
                              .fills_all_files = false};
  std::uint64_t reserve_bytes = 0;
  std::optional<Result<std::string>> outcome;

 private:
  void Restart() {
    change_.reset();
    kv_.reset();
    files_.reset();
    loop_ = std::make_unique<SimLoop>(scheduler);
    files_ = std::make_unique<FakeFiles>(disk, *loop_);
    kv_ = std::make_unique<FakeKv>(store, *loop_);
  }
  template <class T, class Start>
  Result<T> Await(const Start& start) {
    const auto result = std::make_shared<std::optional<Result<T>>>();
    start([result](Result<T> answer) { result->emplace(std::move(answer)); });
    if (!scheduler.RunUntilTrue([&] { return result->has_value(); }, std::chrono::minutes(1)))
      return Fail(ErrorCode::kTimedOut, "the call never completed");
    return std::move(**result);
  }
  // A `created` record says nothing new if a manifest has the same replica.
  std::string Describe(GroupId group, const wal::RecoveredLog& log) const {
    if (log.removed) return "removed";
    std::string out;
    const auto known = checkpointed_.find(group);
    if (log.created &&
        (known == checkpointed_.end() || known->second.identity.second != log.created->incarnation))
      out += fmt::format("identity {} of {}, ", log.created->incarnation.value,
                         log.created->membership);
    if (const auto& state = log.hard_state) {
      out += fmt::format("vote {}@{}, commit {}", state->vote_broker.value, state->term.value,
                         state->commit.value);
    }
    for (const wal::JournalEntry& entry : log.entries)
      out += fmt::format(", {}@{} {}", entry.index.value, entry.term.value, entry.payload.text());
    return out;
  }

  const metadata::ImagePtr image_ = ImageWithTopics();
  std::map<GroupId, CheckpointedReplica> checkpointed_;
  std::unique_ptr<SimLoop> loop_;
  std::unique_ptr<FakeFiles> files_;
  std::unique_ptr<FakeKv> kv_;
  std::unique_ptr<CountChange> change_;
};

const Logs kLogs{{0, "vote 2@3, commit 3, 3@2 0:3:2:"},
                 {kCheckpointed, "vote 2@3, commit 4, 3@2 1:3:2:, 4@2 1:4:2:"},
                 {kYoung, "identity 6 of members, vote 2@3, commit 2, 1@2 2:1:2:, 2@2 2:2:2:"},
                 {kRemoved, "removed"},
                 {kReplaced, "identity 6 of members, vote 2@3, commit 2, 1@2 4:1:2:, 2@2 4:2:2:"},
                 {kInternal, "identity 7 of members, vote 2@3, commit 0"}};

TEST(CountChanges, KeepWhatNoManifestCovers) {
  DirectoryWorld world;
  ASSERT_EQ(world.Read(), kLogs);
  std::uint32_t number = 0;
  for (const std::uint32_t shards : {4U, 2U, 0U}) {
    SCOPED_TRACE(shards);
    ASSERT_EQ(world.Change(shards), "");
    world.RemoveOthers();
    world.Crash();
    ++number;
    EXPECT_EQ(world.Named(), (JournalSet{number, shards}));
    EXPECT_EQ(world.Read(), kLogs);
  }
  for (const std::string& name : world.disk.Names())
    EXPECT_TRUE(name.starts_with("journal/3-0/")) << name;
}

// Safety rule D-8 compares ends by shard, whatever their sets.
TEST(CountChanges, NewJournalsBeginBehindTheEndsOfAllOldOnes) {
  DirectoryWorld world;
  for (const std::uint32_t shards : {4U, 2U, 0U}) {
    const JournalSet old = world.Named();
    std::vector<wal::JournalBase> old_bases = world.Bases();
    ASSERT_EQ(world.Change(shards), "");
    std::uint64_t last = 0;
    for (ShardId shard = 0; shard < old.size(); ++shard) {
      const auto opened =
          world.Open(old.OptionsOf(shard, world.options), std::move(old_bases[shard]));
      ASSERT_TRUE(opened) << opened.error().Describe();
      last = std::max(last, opened->verdict.last_sequence);
    }
    for (const wal::JournalBase& base : world.Bases())
      EXPECT_GT(base.mark.position.sequence, last) << shards;
    EXPECT_EQ(world.Read(), kLogs) << "each journal begins at its mark";
  }
}

void CrashAfterEveryStep(std::uint32_t from, std::uint32_t to) {
  bool has_ended = false;
  for (std::uint64_t steps = 0; !has_ended && !testing::Test::HasFailure(); ++steps) {
    SCOPED_TRACE(fmt::format("crash after {} steps", steps));
    DirectoryWorld world(steps + 1);
    if (from > 0) {
      ASSERT_EQ(world.Change(from), "");
      world.RemoveOthers();
    }
    const JournalSet before = world.Named();
    const JournalSet after{before.number + 1, to};
    world.BeginChange(to);
    for (std::uint64_t step = 0; step < steps && !world.outcome; ++step)
      ASSERT_TRUE(world.scheduler.Step());
    has_ended = world.outcome.has_value();
    world.Crash();
    EXPECT_EQ(world.Read(), kLogs);
    if (world.Named() == before) {
      EXPECT_FALSE(has_ended);
      EXPECT_EQ(world.Change(to), "") << "the next start tries again";
      EXPECT_EQ(world.Read(), kLogs);
    }
    EXPECT_EQ(world.Named(), after);
  }
}

TEST(CountChanges, ACrashOnTheWayToShardsLosesNothing) {
  CrashAfterEveryStep(0, 2);
}

TEST(CountChanges, ACrashOnTheWayBackLosesNothing) {
  CrashAfterEveryStep(2, 0);
}

void ExpectRefused(DirectoryWorld& world, std::string_view why) {
  const std::string refusal = world.Change(2);
  EXPECT_TRUE(refusal.contains(why) && !refusal.starts_with("error")) << refusal;
  EXPECT_TRUE(world.store.pairs().empty());
}

TEST(CountChanges, AreRefusedWithoutRoomForTheJournalsAndTheReserve) {
  DirectoryWorld world;
  world.disk.SetCapacity(world.disk.used_bytes() + 20 * kFileBytes);
  world.reserve_bytes = 5 * kFileBytes;  // two further journals take 16 files
  ExpectRefused(world, "free disk space");
  world.reserve_bytes = 4 * kFileBytes;
  EXPECT_EQ(world.Change(2), "");
}

TEST(CountChanges, AreRefusedIfTheDiskFillsUpMeanwhile) {
  DirectoryWorld world;
  world.disk.Inject({.call = DiskFault::Call::kWrite,
                     .path_part = "journal/1-1/",
                     .persistent = true,
                     .code = ErrorCode::kNoSpace});
  ExpectRefused(world, "no room");
  EXPECT_EQ(world.Read(), kLogs);
}

TEST(CountChanges, AreRefusedForAGroupThatTheImageLacks) {
  DirectoryWorld world;
  world.Append({FirstWrite(9, 8, 1)});
  ExpectRefused(world, "is newer than the last checkpoint");
  EXPECT_EQ(world.Read().size(), kLogs.size() + 1);
}

TEST(CountChanges, AreRefusedDuringAnInstall) {
  DirectoryWorld world;
  wal::JournalWrite install{.group = {kCheckpointed}};
  install.installed = {.index = Index{10}, .term = Term{3}};
  world.Append({install});
  ExpectRefused(world, "has an unfinished snapshot");
}

TEST(CountChanges, AreRefusedForABacklog) {
  DirectoryWorld world;
  world.options.replay_memory_bytes = 1000;
  ExpectRefused(world, "has many records to replay");
  world.options.replay_memory_bytes = SIZE_MAX;
  EXPECT_EQ(world.Read(), kLogs);
}

TEST(CountChanges, AreRefusedForADamagedJournal) {
  DirectoryWorld world;
  ASSERT_TRUE(world.disk.Corrupt(world.disk.Names().front(), 2 * kBlockBytes + 20));
  ExpectRefused(world, "a journal is damaged");
}

TEST(CountChanges, AJournalThatWasRolledBackEndsTheStart) {
  DirectoryWorld world;
  FakeKvStore::Pairs pairs;
  pairs[std::string(kCheckpointKey)] = EncodeMark({.id = 1, .position = {1000}});
  world.store.WriteAll(pairs);
  ASSERT_NE(world.Change(2), "");
  ASSERT_TRUE(world.outcome && !*world.outcome);
  EXPECT_EQ(world.outcome->error().code, ErrorCode::kFenced);
  EXPECT_EQ(world.Named(), JournalSet());
}

// A new journal has fewer files than the old one while it is written.
TEST(CountChanges, ManyEntriesAreCopiedOrRefusedButNeverEndTheStart) {
  for (std::size_t writes = 4; writes <= 14; ++writes) {
    SCOPED_TRACE(fmt::format("{} writes of 32 kB", writes));
    DirectoryWorld world;
    std::vector<wal::JournalWrite> many;
    for (std::size_t i = 0; i < writes; ++i)
      many.push_back(wal::MakeEntries(kYoung, 3 + 4 * i, 4, 3, 8000));
    world.Append(many);
    const Logs before = world.Read();
    const std::string refusal = world.Change(2);
    ASSERT_TRUE(refusal.empty() || refusal.contains("many records to replay")) << refusal;
    EXPECT_EQ(world.Named().shards, refusal.empty() ? 2U : 0U);
    EXPECT_TRUE(world.Read() == before);
  }
}

}  // namespace
}  // namespace kronika::broker::count_change_test
