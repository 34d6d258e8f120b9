// A folder moves between two disks while its files are written, renamed and removed.
#include <gtest/gtest.h>

#include "base/disk/monitored_disk.h"
#include "base/fake/fake_files.h"
#include "base/fake/fake_kv.h"
#include "base/fake/sim_loop.h"
#include "broker/disks/placement_start.h"
#include "broker/disks/shard/folder_moves.h"

namespace kronika::broker::folder_move_test {
namespace {

using std::chrono::seconds;
using Contents = std::map<std::string, std::string>;

constexpr GroupId kMoved{7};
constexpr const char* kFolder = "t-0";

// One run of a broker with two directories, as far as moves go.
struct Process {
  Process(SimScheduler& scheduler, FakeDisk& first_disk, FakeDisk& second_disk, FakeKvStore& store)
      : loop(scheduler), first(first_disk, loop), second(second_disk, loop), kv(store, loop) {
    files.Bind(kFolder, kMoved);
  }
  ~Process() { loop.Kill(); }
  Process(const Process&) = delete;
  Process& operator=(const Process&) = delete;

  SimLoop loop;
  FakeFiles first;
  FakeFiles second;
  FakeKv kv;
  std::int64_t rate = INT64_MAX;
  std::string obstacle;
  int stalls = 0;
  int repairs = 0;
  DiskMonitor monitor{loop, NullLog(), {.stop = [](const Error&) {}}};
  std::unique_ptr<Files> monitored_first = MonitorFiles(first, monitor);
  RoutedFiles files{loop,
                    {monitored_first.get(), &second},
                    std::make_shared<Placements>(DataDirSpecs(2)),
                    [this](DataDirId, const std::string& folder) { monitor.RecallFrom(folder); }};
  std::unique_ptr<File> active;
  FolderMoves moves{{{loop,
                      kv,
                      files,
                      {[this] { return rate; }, {}},
                      [](const std::string&) {},
                      [](GroupId, DataDirId) {}},
                     NullLog(),
                     [this](DataDirId, GroupId, std::uint64_t) { return obstacle; },
                     [this](GroupId) { ++stalls; },
                     [this](GroupId, Done<void> done) { ++repairs, done({}); }}};
};

class MoveWorld {
 public:
  explicit MoveWorld(std::uint64_t seed) : rng_(seed) {
    durable_ = {{"0.log", std::string(3 << 20, 'a')}, {"0.sums", "sums"}, {"9.log", "last"}};
    for (const auto& [name, bytes] : durable_) first_.WriteAll(Path(name), bytes);
    process_.emplace(scheduler_, first_, second_, store_);
    Await([this](Done<void> done) {
      process_->files.Open(Path("9.log"), {}, [this, done = std::move(done)](auto file) mutable {
        process_->active = std::move(file).value();
        done({});
      });
    });
  }

  Process& process() { return *process_; }
  SimScheduler& scheduler() { return scheduler_; }
  FakeDisk& disk(DataDirId dir) { return dir == 0 ? first_ : second_; }
  // What has been reported as synced.
  const Contents& durable() const { return durable_; }
  bool is_moving() const { return process_->moves.Find(kFolder).has_value(); }
  DataDirId dir() const { return process_->files.placements()->Find(kFolder).dir; }
  static std::string Path(const std::string& name) { return std::string(kFolder) + "/" + name; }

  void Await(const std::function<void(Done<void>)>& call) {
    std::optional<Status> outcome;
    call([&](Status status) { outcome = std::move(status); });
    ASSERT_TRUE(scheduler_.RunUntilTrue([&] { return outcome.has_value(); }, seconds(20)));
    ASSERT_TRUE(*outcome) << outcome->error().Describe();
  }
  // One synced write after the other, at the end of the active file or over its last bytes.
  void KeepWriting(int times) {
    if (times == 0) return;
    const std::size_t position = durable_["9.log"].size() - rng_.Below(2) * 3;
    const std::string bytes(3 + rng_.Below(5), static_cast<char>('b' + (times % 20)));
    uncertain_from_ = position;
    process_->active->Write(position, {Slice::CopyOf(bytes)}, Durability::kSynced,
                            [=, this](const Status& written) {
                              EXPECT_TRUE(written);
                              durable_["9.log"].replace(position, bytes.size(), bytes);
                              uncertain_from_ = std::string::npos;
                              KeepWriting(times - 1);
                            });
  }
  Contents ContentsOf(DataDirId dir) {
    Contents out;
    for (const std::string& path : disk(dir).Names())
      out[path.starts_with(Path("")) ? path.substr(Path("").size()) : path] =
          *disk(dir).ReadAll(path);
    return out;
  }

  // Then a start decides where the folder lies. All that was synced has to be there.
  DataDirId LosePowerAndCheck() {
    first_.Crash({});
    second_.Crash({});
    store_.Crash();
    process_.emplace(scheduler_, first_, second_, store_);
    wal::Manifest manifest;
    manifest.segments.emplace_back();
    FoundFolders found{LoadPlacements(process_->kv).value(), {{kFolder, &manifest}}};
    const std::vector<Files*> dirs = process_->files.dirs();
    DataDirId chosen = 0;
    Await([&](Done<void> done) {
      ListFolders(dirs, [&, done = std::move(done)](auto listings) mutable {
        found.listings = listings.value();
        PlacementPlan plan = PlanPlacements(found);
        chosen = plan.placements.at(kFolder).dir;
        CarryOut(std::move(plan), dirs, process_->kv, std::move(done));
      });
    });
    Contents there = ContentsOf(chosen);
    std::erase_if(there, [](const auto& file) { return file.first.contains("-delete/"); });
    for (Contents* each : {&there, &durable_})
      (*each)["9.log"] = (*each)["9.log"].substr(0, uncertain_from_);
    EXPECT_TRUE(there == durable_) << "in directory " << chosen;
    EXPECT_FALSE(ContentsOf(1 - chosen).contains("0.log"));
    return chosen;
  }

 private:
  SeededRng rng_;
  SimScheduler scheduler_{rng_};
  FakeDisk first_{rng_};
  FakeDisk second_{rng_};
  FakeKvStore store_{rng_};
  Contents durable_;
  std::size_t uncertain_from_ = std::string::npos;  // a write of the active file is under way
  std::optional<Process> process_;
};

TEST(FolderMove, APowerLossAtAnyMomentLosesNothingThatWasSynced) {
  std::set<DataDirId> outcomes;
  bool was_over = false;
  for (std::uint64_t events = 0; !was_over && !testing::Test::HasFailure(); ++events) {
    SCOPED_TRACE(events);
    MoveWorld world(events);
    world.process().moves.Want(kFolder, kMoved, 1);
    world.KeepWriting(1000);
    for (std::uint64_t i = 0; i < events; ++i) world.scheduler().Step();
    was_over = !world.is_moving() && events > 200;
    outcomes.insert(world.LosePowerAndCheck());
  }
  EXPECT_EQ(outcomes.size(), 2U);
}

TEST(FolderMove, TheCopyFollowsRenamesAndRemovals) {
  MoveWorld world(1);
  Process& process = world.process();
  process.rate = 2 << 20;
  process.moves.Want(kFolder, kMoved, 1);
  world.scheduler().RunFor(seconds(1));
  EXPECT_NEAR(static_cast<double>(process.moves.Find(kFolder)->copied_bytes), 2 << 20, 300 << 10);
  world.Await([&](Done<void> done) {
    process.files.Rename(MoveWorld::Path("0.sums"), MoveWorld::Path("0.log"), std::move(done));
  });
  ASSERT_TRUE(world.scheduler().RunUntilTrue([&] { return !world.is_moving(); }, seconds(10)));
  world.scheduler().RunFor(seconds(1));
  EXPECT_EQ(world.ContentsOf(1), (Contents{{"0.log", "sums"}, {"9.log", "last"}}));
  EXPECT_EQ(world.ContentsOf(0), Contents());
}

TEST(FolderMove, OnlyWhatHasChangedIsCopiedAgain) {
  MoveWorld world(2);
  world.process().moves.Want(kFolder, kMoved, 1);
  world.KeepWriting(50);
  world.scheduler().RunFor(seconds(5));
  EXPECT_TRUE(world.ContentsOf(1) == world.durable());
  EXPECT_LT(world.disk(1).counters().bytes_written, (3U << 20) + 2000);
}

TEST(FolderMove, ACancelledOrRefusedMoveLeavesNothingBehind) {
  for (const bool is_refused : {false, true}) {
    MoveWorld world(3);
    Process& process = world.process();
    process.rate = 1 << 20;
    process.moves.Want(kFolder, kMoved, 1);
    world.scheduler().RunFor(seconds(1));
    ASSERT_NE(world.ContentsOf(1), Contents());
    is_refused ? void(process.obstacle = "no room") : process.moves.Want(kFolder, kMoved, 0);
    world.scheduler().RunFor(seconds(5));
    EXPECT_FALSE(world.is_moving());
    EXPECT_EQ(world.ContentsOf(1), Contents());
    EXPECT_EQ(LoadPlacements(process.kv).value(), PlacementMap());
    EXPECT_EQ(process.moves.counters().given_up, is_refused ? 1U : 0U);
  }
}

TEST(FolderMove, ItWaitsForAnInstallAndForAFileWithoutAName) {
  MoveWorld world(4);
  Process& process = world.process();
  world.disk(0).WriteAll("t-0.7-install/20.log", "staged");
  process.moves.Want(kFolder, kMoved, 1);
  world.scheduler().RunFor(seconds(5));
  EXPECT_EQ(world.dir(), 0U);
  world.Await([&](Done<void> done) { process.files.Remove("t-0/9.log", std::move(done)); });
  world.Await([&](Done<void> done) { process.files.RemoveAll("t-0.7-install", std::move(done)); });
  world.scheduler().RunFor(seconds(8));
  EXPECT_EQ(world.dir(), 0U);
  process.active.reset();
  EXPECT_TRUE(world.scheduler().RunUntilTrue([&] { return world.dir() == 1; }, seconds(30)));
}

TEST(FolderMove, AMoveThatStaysBlockedIsReported) {
  MoveWorld world(7);
  Process& process = world.process();
  world.disk(0).WriteAll("t-0.7-install/20.log", "staged");
  process.moves.Want(kFolder, kMoved, 1);
  world.scheduler().RunFor(seconds(50));
  EXPECT_EQ(process.moves.counters().stalled, 1U);
  EXPECT_EQ(process.stalls, 0);
  ASSERT_TRUE(world.scheduler().RunUntilTrue([&] { return process.stalls == 1; }, seconds(20)));
  world.Await([&](Done<void> done) { process.files.RemoveAll("t-0.7-install", std::move(done)); });
  ASSERT_TRUE(world.scheduler().RunUntilTrue([&] { return !world.is_moving(); }, seconds(70)));
  EXPECT_EQ(process.moves.counters().stalled, 0U);
}

TEST(FolderMove, ATargetThatHangsHoldsTheWritesForTenSecondsAtMost) {
  MoveWorld world(5);
  Process& process = world.process();
  process.moves.Want(kFolder, kMoved, 1);
  const auto access = process.files.AccessTo(kFolder);
  world.KeepWriting(1000);
  ASSERT_TRUE(world.scheduler().RunUntilTrue([&] { return access->is_frozen(); }, seconds(5)));
  world.disk(1).SetDelays({}, std::chrono::hours(1));
  const std::string before = world.durable().at("9.log");
  world.scheduler().RunFor(seconds(11));
  EXPECT_GT(world.durable().at("9.log").size(), before.size() + 100);
  world.disk(1).SetDelays({}, {});
  EXPECT_EQ(world.LosePowerAndCheck(), 0U);
}

TEST(FolderMove, CallsThatWaitForRoomAreMadeInTheCopy) {
  MoveWorld world(8);
  Process& process = world.process();
  for (const auto call : {DiskFault::Call::kWrite, DiskFault::Call::kCreate})
    world.disk(0).Inject({.call = call, .persistent = true, .code = ErrorCode::kNoSpace});
  world.KeepWriting(3);
  std::unique_ptr<File> created;
  process.files.Create("t-0/20.log", {}, [&](auto file) { created = std::move(file).value(); });
  world.scheduler().RunFor(seconds(20));
  ASSERT_EQ(world.durable().at("9.log"), "last");
  process.moves.Want(kFolder, kMoved, 1);
  world.scheduler().RunFor(seconds(10));
  EXPECT_EQ(world.dir(), 1U);
  EXPECT_NE(world.durable().at("9.log"), "last");
  Contents expected = world.durable();
  expected["20.log"] = "";
  EXPECT_TRUE(world.ContentsOf(1) == expected);
}

TEST(FolderMove, AnUnreadableOriginalIsRepairedOnce) {
  for (const bool stays_bad : {false, true}) {
    MoveWorld world(9);
    world.disk(0).Inject(
        {.call = DiskFault::Call::kRead, .path_part = "0.log", .persistent = stays_bad});
    world.process().moves.Want(kFolder, kMoved, 1);
    ASSERT_TRUE(world.scheduler().RunUntilTrue([&] { return !world.is_moving(); }, seconds(10)));
    EXPECT_EQ(world.process().repairs, 1);
    EXPECT_EQ(world.dir(), stays_bad ? 0U : 1U);
  }
}

// Safety rule F1.
TEST(FolderMove, AFailedSyncOfTheOriginalEndsTheMove) {
  MoveWorld world(6);
  world.Await([&](Done<void> done) {
    world.process().active->Write(4, {Slice::CopyOf("more")}, Durability::kBuffered,
                                  std::move(done));
  });
  world.disk(0).Inject({.call = DiskFault::Call::kSync});
  world.process().moves.Want(kFolder, kMoved, 1);
  world.scheduler().RunFor(seconds(5));
  EXPECT_EQ(world.dir(), 0U);
  EXPECT_EQ(world.ContentsOf(1), Contents());
}

}  // namespace
}  // namespace kronika::broker::folder_move_test
