// A journal in journal_dir is used only together with its own, current data directory.
#include "cmd/daemon/journal_directory.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "cmd/daemon/journal_pairing.h"
#include "cmd/daemon/journal_progress.h"
#include "tests/unit/base/files_world.h"

namespace kronika::cmd {
namespace {

metadata::Identity IdentityAfterStarts(std::initializer_list<std::uint64_t> nonces) {
  metadata::Identity out;
  out.directory.bytes[0] = 1;
  out.journal_begun = nonces.size() > 0;
  for (const std::uint64_t nonce : nonces) metadata::BeginLife(out, nonce);
  return out;
}

TEST(JournalStampTest, EveryChangedByteIsNoticed) {
  const JournalStamp stamp = JournalStamp::Of(IdentityAfterStarts({UINT64_MAX}));
  const std::string line = stamp.Encode();
  EXPECT_EQ(JournalStamp::Decode(line + "/path\n"), stamp);
  for (std::size_t i = 0; i < line.size(); ++i) {
    std::string changed = line;
    changed[i] ^= 1;
    EXPECT_FALSE(JournalStamp::Decode(changed)) << changed;
  }
}

TEST(JournalPairingTest, ComparesTheStampsWithTheStarts) {
  using enum JournalPairing;
  const metadata::Identity identity = IdentityAfterStarts({11, 12});
  const auto first = JournalStamp::Of(IdentityAfterStarts({11}));
  const auto second = JournalStamp::Of(identity);
  auto reformatted = second;
  ++reformatted.format_nonce;
  auto other = second;
  other.directory = "other";
  const std::pair<JournalEvidence, JournalPairing> cases[] = {
      {{second, second, true}, kAccepted},
      {{first, first, true}, kAccepted},   // the second start was refused
      {{first, second, true}, kAccepted},  // it crashed between the two stamps
      {{{}, {}, true}, kAccepted},         // moved
      {{{}, {}, false}, kMissing},
      {{second, {}, false}, kMissing},
      {{second, second, false}, kMissing},
      {{second, {}, true}, kForeign},
      {{second, reformatted, true}, kForeign},
      {{second, other, true}, kForeign},
      {{second, first, true}, kJournalOlder},
      {{second, JournalStamp::Of(IdentityAfterStarts({11, 12, 13})), true}, kDataOlder},
      {{first, JournalStamp::Of(IdentityAfterStarts({11, 99})), true}, kDataOlder}};
  int row = 0;
  for (const auto& [found, expected] : cases) {
    EXPECT_EQ(DecideJournalPairing(identity, found), expected) << "row " << row;
    ++row;
  }
}

TEST(JournalPairingTest, OnlyABrokerThatNeverHadAJournalGetsANewOne) {
  metadata::Identity identity = IdentityAfterStarts({});
  EXPECT_EQ(DecideJournalPairing(identity, {}), JournalPairing::kNew);
  EXPECT_EQ(DecideJournalPairing(identity, {.has_files = true}), JournalPairing::kForeign);
  EXPECT_EQ(DecideJournalPairing(identity, {.in_data_dir = JournalStamp::Of(identity)}),
            JournalPairing::kMissing);
  identity.boot_epoch = 1;  // as release 0.1.0 leaves it
  EXPECT_EQ(DecideJournalPairing(identity, {}), JournalPairing::kMissing);
}

TEST(JournalPairingTest, FilesBesideTheStampOfABrokerThatNeverStartedAreForeign) {
  metadata::Identity identity = IdentityAfterStarts({});
  const auto stamp = JournalStamp::Of(identity);
  EXPECT_EQ(DecideJournalPairing(identity, {stamp, stamp, false}), JournalPairing::kAccepted);
  EXPECT_EQ(DecideJournalPairing(identity, {stamp, stamp, true}), JournalPairing::kForeign);
  metadata::BeginLife(identity, 11);  // a first start that crashed after it had created files
  EXPECT_EQ(DecideJournalPairing(identity, {stamp, stamp, true}), JournalPairing::kAccepted);
}

class JournalDirectoryTest : public ::testing::Test {
 protected:
  JournalDirectoryTest() {
    options_.data_dir = data_.path();
    options_.journal_device.dir = device_.path();
  }

  std::string Refusal() const {
    const auto opened = JournalDirectory::Open(options_, identity_);
    return opened ? "" : opened.error().text;
  }

  TemporaryFolder data_;
  TemporaryFolder device_;
  config::Options options_;
  metadata::Identity identity_ = IdentityAfterStarts({});
};

TEST_F(JournalDirectoryTest, IsLockedAndCanBeFoundFromTheDataDirectory) {
  const auto opened = JournalDirectory::Open(options_, identity_);
  ASSERT_TRUE(opened);
  EXPECT_TRUE(Refusal().contains("a journal_dir of its own"));
  EXPECT_TRUE(CheckJournalIsInDataDir(data_.path()));
  ASSERT_TRUE(opened->Stamp(identity_));
  EXPECT_FALSE(CheckJournalIsInDataDir(data_.path()));
  const std::string folder = device_.path() + "/journal";
  for (const std::string& path : {data_.path() + "/journal", device_.path(), folder})
    EXPECT_TRUE(std::filesystem::equivalent(ResolveJournalFolder(path), folder)) << path;
}

TEST_F(JournalDirectoryTest, ADeviceNeedsSpaceForTheMissingFiles) {
  options_.journal_files = 4;
  options_.journal_file_bytes = std::filesystem::space(device_.path()).capacity;
  EXPECT_TRUE(Refusal().contains("lower journal_files"));
  EXPECT_TRUE(std::filesystem::is_empty(device_.path()));
}

TEST_F(JournalDirectoryTest, OnlyABrokerThatNeverRanIsToldToFormatAgain) {
  std::ofstream(data_.path() + "/journal") << JournalStamp::Of(identity_).Encode();
  EXPECT_TRUE(Refusal().contains("format again"));
  identity_ = IdentityAfterStarts({11});
  EXPECT_FALSE(Refusal().contains("format again"));
  EXPECT_TRUE(Refusal().contains("--replace"));
}

TEST_F(JournalDirectoryTest, ALockThatCannotBeOpenedMayMeanAFailedDevice) {
  std::filesystem::create_directory(device_.path() + "/lock");
  EXPECT_TRUE(Refusal().contains("the device of journal_dir works"));
}

TEST_F(JournalDirectoryTest, ACorruptStampIsNotTakenForAMissingOne) {
  std::ofstream(data_.path() + "/journal") << "x";
  EXPECT_TRUE(Refusal().contains("is corrupt"));
}

TEST_F(JournalDirectoryTest, OnlyAnIntactNoteOfMoreProgressRefusesAJournal) {
  const auto accepts = [&](std::uint64_t sequence) {
    return JournalProgress::Check(data_.path(), {sequence}, BrokerId{1}).has_value();
  };
  const std::string note = data_.path() + "/journal_progress";
  EXPECT_TRUE(accepts(0));
  std::ofstream(note) << "00000000000000000019 00000000000000000019\n";
  EXPECT_FALSE(accepts(18));
  EXPECT_TRUE(accepts(19));
  std::ofstream(note) << "00000000000000000029 00000000000000000019\n";
  EXPECT_TRUE(accepts(20));
}

TEST_F(JournalDirectoryTest, EachJournalIsComparedWithItsOwnLineOfTheNote) {
  const auto check = [&](const raft::JournalEnds& ends) {
    return JournalProgress::Check(data_.path(), ends, BrokerId{1});
  };
  std::ofstream(data_.path() + "/journal_progress")
      << "00000000000000000010 00000000000000000010\n"
         "00000000000000000099 00000000000000000020\n"
         "00000000000000000030 00000000000000000030\n";
  EXPECT_TRUE(check({10, 1, 30})) << "the second line is torn";
  EXPECT_TRUE(check({32})) << "fewer shards";
  EXPECT_TRUE(check({32, 32, 32, 32, 32})) << "more shards";
  const Status behind = check({500, 500, 29});
  ASSERT_FALSE(behind);
  EXPECT_EQ(behind.error().code, ErrorCode::kFenced);
  EXPECT_TRUE(behind.error().text.starts_with("the journal of shard 2 is older"))
      << behind.error().text;
}

TEST(JournalDirKey, MustBeOutsideTheDataDirectory) {
  const auto loads = [](const std::string& dir) {
    return config::Load({.yaml = "node_id: 1\ndata_dir: /d/\njournal_dir: " + dir}).has_value();
  };
  EXPECT_FALSE(loads("/d"));
  EXPECT_FALSE(loads("/e/../d/wal"));
  EXPECT_TRUE(loads("/d2"));
}

}  // namespace
}  // namespace kronika::cmd
