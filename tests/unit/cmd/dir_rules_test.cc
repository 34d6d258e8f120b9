// Which further data directory each listed path is, and when a failed one is taken back.
#include "cmd/daemon/disks/dir_rules.h"

#include <gtest/gtest.h>

#include <cerrno>

#include "cmd/daemon/disks/dir_history.h"

namespace kronika::cmd {
namespace {

using Kind = DirFinding::Kind;
using Strings = std::vector<std::string>;

// A broker that has used /a and /b in its first start, and now starts again.
class DirRules : public testing::Test {
 protected:
  DirRules() {
    owner_.identity.broker = BrokerId{1};
    metadata::BeginLife(owner_.identity, 11);
    a_ = DirStamp::Of(owner_.identity, 1);
    b_ = DirStamp::Of(owner_.identity, 2);
    owner_.known = DirRegister{.dirs = {{1, {"/a", 1}}, {2, {"/b", 1}}}};
    metadata::BeginLife(owner_.identity, 12);
  }

  static DirFinding At(std::string path, DirStamp stamp) {
    return {.path = std::move(path), .kind = Kind::kStamped, .stamp = std::move(stamp)};
  }

  // For each number: the path, after "!" if it is offline, or after "-" if it is not listed.
  Strings Plan(const std::vector<DirFinding>& findings) {
    plan_ = PlanDataDirs(owner_, SkippedPaths(owner_, {}), findings);
    Strings out;
    for (std::size_t id = 1; id < plan_.specs.size(); ++id) {
      const broker::DataDirSpec& spec = plan_.specs[id];
      out.push_back((!spec.is_listed ? "-" : spec.is_online() ? "" : "!") + spec.path);
    }
    return out;
  }

  void Restart() {
    owner_.known = plan_.next;
    metadata::BeginLife(owner_.identity, 10 + owner_.identity.boot_epoch + 1);
  }

  bool IsTaken(const std::string& path) const {
    return IsTakenAsNew(owner_, SkippedPaths(owner_, {"/old"}), {.path = path});
  }

  DirOwner owner_;
  DirStamp a_;
  DirStamp b_;
  DirPlan plan_;
};

TEST_F(DirRules, AChangedByteMakesARecordCorrupt) {
  owner_.known->skipped = {"/with a blank "};
  const std::string stamp = a_.Encode();
  const std::string known = owner_.known->Encode();
  EXPECT_EQ(DirStamp::Decode(stamp), a_);
  EXPECT_EQ(DirRegister::Decode(known), owner_.known);
  EXPECT_EQ(stamp.size(), DirStamp::Prepared(owner_.identity).Encode().size());
  const auto flipped = [](std::string text, std::size_t at) {
    text[at] ^= 1;
    return text;
  };
  for (std::size_t at = 0; at < stamp.size(); ++at)
    EXPECT_FALSE(DirStamp::Decode(flipped(stamp, at))) << at;
  for (std::size_t at = 0; at < known.size(); ++at) {
    EXPECT_FALSE(DirRegister::Decode(flipped(known, at))) << at;
    EXPECT_FALSE(DirRegister::Decode(known.substr(0, at))) << at;
  }
}

TEST_F(DirRules, AStampIsRecognisedAtAnyPath) {
  EXPECT_EQ(Plan({At("/a", b_), At("/b", a_)}), (Strings{"/b", "/a"}));
  EXPECT_EQ(plan_.notes.size(), 2u);
  EXPECT_EQ(Plan({At("/c", a_), At("/b", b_)}), (Strings{"/c", "/b"}));
  EXPECT_EQ(plan_.next.dirs[1], (DirRegister::Entry{"/c", 2}));
}

TEST_F(DirRules, AMountPointIsNeverTaken) {
  EXPECT_FALSE(IsTaken("/a"));
  EXPECT_TRUE(IsTaken("/c"));
  EXPECT_EQ(Plan({{.path = "/a"}, At("/b", b_)}), (Strings{"!/a", "/b"}));
  EXPECT_EQ(plan_.next.dirs[1].boot_epoch, 1u);
  // The two were swapped, and one is not mounted.
  EXPECT_EQ(Plan({{.path = "/a"}, At("/b", a_)}), (Strings{"/b", "!/a"}));
  // It has moved, but its earlier path is still listed.
  EXPECT_EQ(Plan({{.path = "/a"}, At("/b", b_), At("/c", a_)}), (Strings{"/c", "/b"}));
  EXPECT_EQ(plan_.not_taken, Strings{"/a"});
  Restart();
  EXPECT_FALSE(IsTaken("/a"));
}

TEST_F(DirRules, WrongStampsAreOffline) {
  const auto cause = [&](const DirStamp& stamp) {
    EXPECT_EQ(Plan({At("/a", stamp), At("/b", b_)}), (Strings{"!/a", "/b"}));
    return plan_.specs[1].offline_because;
  };
  std::vector<DirStamp> wrong(5, a_);
  wrong[0].boot_epoch = 0;
  wrong[1].boot_epoch = 3;
  wrong[2].boot_epoch = 2;  // with the nonce of another start
  wrong[3].broker = 7;
  wrong[4].format_nonce = 7;
  const Strings causes = {"stale", "newer", "newer", "broker 7", "earlier data_dir"};
  for (std::size_t i = 0; i < wrong.size(); ++i) EXPECT_TRUE(cause(wrong[i]).contains(causes[i]));
}

TEST_F(DirRules, OfTwoCopiesOnlyAStaleOneIsRecognised) {
  EXPECT_EQ(Plan({At("/a", a_), At("/b", a_)}), (Strings{"!/a", "!/b"}));
  DirStamp stale = a_;
  stale.boot_epoch = 0;
  EXPECT_EQ(Plan({At("/a", a_), At("/b", b_), At("/c", stale)}), (Strings{"/a", "/b", "!/c"}));
  EXPECT_EQ(plan_.next.dirs.size(), 2u);
}

TEST_F(DirRules, ANumberIsNeverUsedAgain) {
  const DirStamp prepared = DirStamp::Prepared(owner_.identity);
  EXPECT_EQ(Plan({At("/b", prepared), At("/c", prepared)}), (Strings{"-/a", "-/b", "/b", "/c"}));
  Restart();
  EXPECT_EQ(Plan({{.path = "/b"}}), (Strings{"-/a", "-/b", "!/b", "-/c"}));
}

TEST_F(DirRules, ACrashBeforeTheRegisterIsWrittenIsHarmless) {
  const DirStamp newer = DirStamp::Of(owner_.identity, 1);
  const DirStamp unregistered = DirStamp::Of(owner_.identity, 3);
  metadata::BeginLife(owner_.identity, 13);
  EXPECT_EQ(Plan({At("/d", DirStamp::Prepared(owner_.identity)), At("/a", newer), At("/b", b_),
                  At("/c", unregistered)}),
            (Strings{"/a", "/b", "/c", "/d"}));
}

TEST_F(DirRules, LogDirsThatAnEarlierReleaseIgnoredNeedTheExplicitStep) {
  owner_.known.reset();
  EXPECT_FALSE(IsTaken("/old"));
  plan_ = PlanDataDirs(owner_, SkippedPaths(owner_, {"/old"}), {{.path = "/old"}});
  EXPECT_EQ(plan_.specs.size(), 1u);
  Restart();
  EXPECT_FALSE(IsTaken("/old"));
  EXPECT_TRUE(IsTaken("/later"));
  EXPECT_EQ(Plan({At("/old", DirStamp::Prepared(owner_.identity))}), Strings{"/old"});
  owner_ = {};
  metadata::BeginLife(owner_.identity, 1);
  EXPECT_TRUE(IsTaken("/old")) << "a new broker";
}

TEST(DirHistory, OnlyAFailureOfAFurtherDirectoryTakesItOffline) {
  DirHistory history;
  history.OnStart({{.path = "/first"}, {.path = "/a"}});
  EXPECT_FALSE(history.NoteFailure({ErrorCode::kIo, "sync", "/first/topics/t-0"}));
  EXPECT_FALSE(history.NoteFailure({ErrorCode::kTimedOut, "hangs", "/a/topics/t-0"}));
  EXPECT_FALSE(history.NoteFailure({ErrorCode::kIo, "sync", "/a/topics/t-0", 0, ENOSPC}));
  EXPECT_EQ(history.ProblemOf("/a"), "");
  EXPECT_TRUE(history.NoteFailure({ErrorCode::kIo, "sync", "/a/topics/t-0"}));
  EXPECT_TRUE(history.ProblemOf("/a").contains("t-0"));
  EXPECT_TRUE(history.WaitsForUnmount("/a"));
}

TEST(DirHistory, ThePauseBeforeTakingBackDoubles) {
  DirHistory history;
  const auto at = [&](int seconds) {
    return history.TryTakeBack("/a", DirHistory::Clock::time_point(std::chrono::seconds(seconds)));
  };
  EXPECT_TRUE(at(100));
  EXPECT_FALSE(at(104));
  EXPECT_TRUE(at(105));
  EXPECT_FALSE(at(114));
  EXPECT_TRUE(at(115));
  EXPECT_TRUE(at(100'000));
  EXPECT_TRUE(at(100'005));
}

}  // namespace
}  // namespace kronika::cmd
