// Identity of a data directory: texts, founding, the file and its boot epoch, the lock.
#include "metadata/identity/identity.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <set>
#include <sstream>

#include "base/disk/lock_file.h"
#include "base/fake/fake_files.h"
#include "base/fake/sim_loop.h"
#include "metadata/identity/identity_file.h"
#include "metadata/identity/life_book.h"

namespace kronika::metadata {
namespace {

FoundingText Cluster(int brokers) {
  SeededRng rng(5);
  std::vector<FoundingBroker> list;
  for (int id = brokers; id >= 1; --id) {
    list.push_back({.broker = {id}, .peer = {.host = "h", .port = static_cast<std::uint16_t>(id)}});
  }
  return *Found(std::move(list), rng);
}

TEST(FoundingText, NamesEveryBrokerAndComesBack) {
  const FoundingText text = Cluster(7);
  EXPECT_EQ(text.voters.size(), kMetadataVotersMax);
  EXPECT_EQ(text.others.size(), 2u);
  EXPECT_EQ(text.voters.front().broker, BrokerId{1});
  const auto parsed = ParseFoundingText(PrintFoundingText(text));
  ASSERT_TRUE(parsed) << parsed.error().Describe();
  EXPECT_EQ(*parsed, text);
}

TEST(FoundingText, RefusesWhatCannotFound) {
  SeededRng rng(1);
  const HostPort one{.host = "a", .port = 1};
  const HostPort two{.host = "b", .port = 1};
  EXPECT_FALSE(Found({}, rng));
  EXPECT_FALSE(Found({{.broker = {1}, .peer = one}, {.broker = {1}, .peer = two}}, rng));
  EXPECT_FALSE(Found({{.broker = {1}, .peer = one}, {.broker = {2}, .peer = one}}, rng));
  EXPECT_FALSE(Found({{.broker = kNoBroker, .peer = one}}, rng));
  const FoundingText zero = Found({{.broker = {0}, .peer = one}}, rng).value();
  EXPECT_EQ(ParseFoundingText(PrintFoundingText(zero)).value(), zero);
  const std::string good = PrintFoundingText(Cluster(1));
  EXPECT_TRUE(ParseFoundingText("\n# note\n" + good));
  const auto bad = ParseFoundingText(good + "voter x h:1 y\n");
  ASSERT_FALSE(bad);
  EXPECT_NE(bad.error().text.find("line 4"), std::string::npos) << bad.error().text;
  EXPECT_FALSE(ParseFoundingText(good + good)) << "each broker once";
  EXPECT_FALSE(ParseFoundingText("cluster " + Cluster(1).cluster.ToString() + "\n"));
}

TEST(Identity, FoundersFoundAndOthersJoin) {
  const FoundingText text = Cluster(6);
  const auto founder = IdentityFrom(text, {2});
  ASSERT_TRUE(founder);
  EXPECT_TRUE(founder->founds());
  EXPECT_EQ(founder->directory, text.voters[1].directory);
  const auto sixth = IdentityFrom(text, {6});
  ASSERT_TRUE(sixth);
  EXPECT_FALSE(sixth->founds()) << "never founds a cluster of its own (safety rule A12)";
  EXPECT_EQ(sixth->directory, text.others[0].directory);
  EXPECT_EQ(IdentityFrom(text, {7}).error().code, ErrorCode::kNotFound);
  for (const auto& identity : {*founder, *sixth}) {
    const auto decoded = DecodeIdentity(EncodeIdentity(identity));
    ASSERT_TRUE(decoded) << decoded.error().Describe();
    EXPECT_EQ(*decoded, identity);
  }
}

// The node file need not name anybody: a founder knows the others from its identity, too.
TEST(Identity, WhoeverJoinsKnowsWhomToAskFirst) {
  const FoundingText text = Cluster(6);
  EXPECT_TRUE(IdentityFrom(Cluster(5), {2})->contacts.empty());
  const auto beside_voters = IdentityFrom(text, {2})->contacts;
  ASSERT_EQ(beside_voters.size(), 1u) << "a voter knows who else was founded, to let it in";
  EXPECT_EQ(beside_voters.front().broker, BrokerId{6});
  EXPECT_EQ(IdentityFrom(text, {6})->contacts.size(), 6u);
  const Identity successor = JoinerIdentity(text, {3}, text.cluster);
  const auto decoded = DecodeIdentity(EncodeIdentity(successor));
  ASSERT_TRUE(decoded) << decoded.error().Describe();
  ASSERT_EQ(decoded->contacts.size(), 6u) << "also where it is to be found itself";
  EXPECT_EQ(decoded->contacts.front(),
            (FoundingBroker{.broker = {1}, .peer = {.host = "h", .port = 1}}));
  EXPECT_EQ(decoded->contacts.back().broker, BrokerId{6});
}

TEST(Identity, ADirectoryThatHasHadShardsHasVersion4) {
  Identity identity = *IdentityFrom(Cluster(3), {2});
  BeginLife(identity, 0x11);
  identity.lives.back().journal_end = 40;
  EXPECT_TRUE(EncodeIdentity(identity).starts_with("kronika identity 1\n"));
  identity.has_had_shards = true;
  identity.lives.back().shard_ends = {41, 42};
  const std::string text = EncodeIdentity(identity);
  EXPECT_TRUE(text.starts_with("kronika identity 4\n")) << text;
  EXPECT_TRUE(text.contains("#life 1 0000000000000011 40 41 42\n")) << text;
  EXPECT_EQ(DecodeIdentity(text).value(), identity);
  identity.lives.back().shard_ends.assign(65, 1);
  EXPECT_FALSE(DecodeIdentity(EncodeIdentity(identity))) << "no broker has so many";
}

TEST(Identity, EveryFlippedBitAndEveryCutIsSeen) {
  const std::string whole = EncodeIdentity(*IdentityFrom(Cluster(3), {2}));
  for (std::size_t bit = 0; bit < whole.size() * 8; ++bit) {
    std::string damaged = whole;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << bit % 8));
    const auto decoded = DecodeIdentity(damaged);
    // Only the case of a hex digit of the checksum, and the last line's end, say nothing.
    if (decoded) {
      EXPECT_EQ(*decoded, *DecodeIdentity(whole)) << bit;
    }
  }
  for (std::size_t size = 0; size + 1 < whole.size(); ++size)
    EXPECT_FALSE(DecodeIdentity(whole.substr(0, size))) << size;
}

TEST(Identity, AForeignDirectoryGetsOneLine) {
  const Identity identity = *IdentityFrom(Cluster(3), {2});
  EXPECT_TRUE(CheckOwner(identity, {2}));
  const auto foreign = CheckOwner(identity, {1});
  EXPECT_EQ(foreign.error().code, ErrorCode::kFenced);
  EXPECT_NE(foreign.error().text.find("belongs to broker 2"), std::string::npos);
}

class IdentityFileTest : public ::testing::Test {
 protected:
  template <class T, class Start>
  Result<T> Run(Start&& start) {
    std::optional<Result<T>> result;
    start([&](Result<T> outcome) { result = std::move(outcome); });
    EXPECT_TRUE(
        scheduler_.RunUntilTrue([&] { return result.has_value(); }, std::chrono::seconds(10)));
    return std::move(*result);
  }
  Status Format(const Identity& identity) {
    return Run<void>([&](Done<void> done) { FormatDirectory(*files_, identity, std::move(done)); });
  }
  Result<Identity> Open(std::int32_t node_id) {
    return Run<Identity>([&](Done<Identity> done) {
      OpenIdentity(*files_, {.node_id = {node_id}, .process_nonce = ++process_}, std::move(done));
    });
  }
  void Create(const std::string& name) {
    EXPECT_TRUE(
        Run<std::unique_ptr<File>>([&](auto done) { files_->Create(name, {}, std::move(done)); }));
  }
  void Crash() {
    files_.reset();
    disk_.Crash({});
    files_ = std::make_unique<FakeFiles>(disk_, loop_);
  }

  SeededRng rng_{3};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeDisk disk_{rng_};
  std::unique_ptr<FakeFiles> files_ = std::make_unique<FakeFiles>(disk_, loop_);
  const Identity identity_ = *IdentityFrom(Cluster(3), {2});
  std::uint64_t process_ = 0;
};

TEST_F(IdentityFileTest, FormattedOnceAndSafeToRepeat) {
  EXPECT_EQ(Open(2).error().code, ErrorCode::kNotFound);
  ASSERT_TRUE(Format(identity_));
  EXPECT_EQ(Open(2)->boot_epoch, 1u);
  EXPECT_TRUE(Format(identity_)) << "the same again";
  EXPECT_EQ(Open(2)->boot_epoch, 2u) << "and the boot epoch was left alone";
  const auto other = Format(JoinerIdentity(Cluster(3), {2}, Cluster(1).cluster));
  ASSERT_FALSE(other);
  EXPECT_NE(other.error().text.find("already formatted, for broker 2"), std::string::npos)
      << other.error().text;
  EXPECT_EQ(Open(1).error().code, ErrorCode::kFenced);
  EXPECT_EQ(Open(2)->boot_epoch, 3u) << "a refused open raises nothing";
}

TEST_F(IdentityFileTest, DataWithoutAnIdentityIsNotFormattedOver) {
  Create("0.wal");
  const auto formatted = Format(identity_);
  ASSERT_FALSE(formatted);
  EXPECT_NE(formatted.error().text.find("it contains '0.wal'"), std::string::npos);
  EXPECT_EQ(Open(2).error().code, ErrorCode::kNotFound);
}

// Safety rule D-8: a boot epoch that was given out is never given out again, whatever a power loss
// forgets. Seen to fail when the file is renamed before it is synced.
TEST_F(IdentityFileTest, TheBootEpochOnlyRisesAcrossPowerLoss) {
  ASSERT_TRUE(Format(identity_));
  std::uint64_t last = 0;
  for (int round = 0; round < 50; ++round) {
    if (round % 3 == 0) {
      // A crash in the middle of an open: it may or may not have taken place.
      OpenIdentity(*files_, {.node_id = {2}}, [](Result<Identity>) {});
      for (std::uint64_t steps = rng_.Below(12); steps > 0; --steps) scheduler_.Step();
      Crash();
    }
    const auto opened = Open(2);
    ASSERT_TRUE(opened) << opened.error().Describe();
    EXPECT_GT(opened->boot_epoch, last);
    last = opened->boot_epoch;
    Crash();
  }
}

// Safety rule D-8. The line is there before anybody hears of the life, whatever a power loss
// forgets.
TEST_F(IdentityFileTest, EachOpenAddsItsLife) {
  ASSERT_TRUE(Format(identity_));
  for (std::uint64_t life = 1; life <= 3; ++life) {
    const auto opened = Open(2);
    ASSERT_TRUE(opened);
    ASSERT_EQ(opened->lives.size(), life);
    EXPECT_EQ(opened->lives.back(),
              (raft::Life{.boot_epoch = life, .process_nonce = life, .journal_end = {}}));
    Crash();
  }
}

TEST_F(IdentityFileTest, WhereTheJournalEndedIsNotedOnceAndHeldAgainstIt) {
  ASSERT_TRUE(Format(identity_));
  IgnoreError(Open(2), "a first life that wrote nothing down");
  const auto note = [&](std::uint64_t sequence) {
    auto book = std::make_shared<LifeBook>(*files_, *Open(2));
    return Run<void>([&](Done<void> done) {
      book->NoteJournalEnds({sequence}, [book, done = std::move(done)](Status noted) mutable {
        done(std::move(noted));
      });
    });
  };
  ASSERT_TRUE(note(40));
  ASSERT_TRUE(note(47)) << "the life before had written";
  const auto opened = Open(2);
  EXPECT_EQ(opened->lives[0].journal_end, 40U) << "the first word counts";
  EXPECT_EQ(opened->lives[1].journal_end, 47U);
  EXPECT_FALSE(opened->lives[2].journal_end);
  const Status older = note(46);
  ASSERT_FALSE(older);
  EXPECT_EQ(older.error().code, ErrorCode::kFenced);
  EXPECT_NE(older.error().text.find("(boot epoch 2) reached write 47"), std::string::npos)
      << older.error().text;
  EXPECT_EQ(note(46).error().code, ErrorCode::kFenced) << "nor at the next start";
  EXPECT_TRUE(note(47));
}

TEST_F(IdentityFileTest, OneJournalThatIsBehindRefusesTheDirectory) {
  ASSERT_TRUE(Format(identity_));
  IgnoreError(Open(2), "the life whose ends are noted");
  const auto note = [&](const raft::JournalEnds& ends) {
    LifeBook book(*files_, *Open(2));
    EXPECT_TRUE(Run<void>([&](Done<void> done) { book.NoteShards(std::move(done)); }));
    return Run<void>([&](Done<void> done) { book.NoteJournalEnds(ends, std::move(done)); });
  };
  ASSERT_TRUE(note({10, 20, 30}));
  Crash();
  const Status behind = note({99, 19, 99});
  ASSERT_FALSE(behind);
  EXPECT_EQ(behind.error().code, ErrorCode::kFenced);
  EXPECT_TRUE(behind.error().text.contains("the journal of shard 1 ends at write 19"))
      << behind.error().text;
  EXPECT_TRUE(note({10, 20, 30}));
  EXPECT_TRUE(note({32})) << "the set that a change of the count has written";
}

// A new directory may still have to drop its shards, and stays readable for older releases.
TEST_F(IdentityFileTest, TheEndsOfShardsAreNotKeptBeforeTheShardsAreNoted) {
  ASSERT_TRUE(Format(identity_));
  IgnoreError(Open(2), "the life whose ends are noted");
  LifeBook book(*files_, *Open(2));
  const raft::JournalEnds ends{10, 20, 30};
  ASSERT_TRUE(Run<void>([&](Done<void> done) { book.NoteJournalEnds(ends, std::move(done)); }));
  const Identity opened = Open(2).value();
  EXPECT_FALSE(opened.has_had_shards);
  EXPECT_EQ(opened.lives.front().ends(), raft::JournalEnds{10});
}

// A peer that was away since one of them knows no later one, and would let an older copy in.
TEST_F(IdentityFileTest, SixteenLivesBeforeTheOneThatTheClusterNamesStay) {
  ASSERT_TRUE(Format(identity_));
  for (int life = 0; life < 20; ++life) IgnoreError(Open(2), "an earlier life");
  LifeBook book(*files_, *Open(2));
  EXPECT_FALSE(book.Confirm(20, 99)) << "another process: a copy's";
  EXPECT_FALSE(book.Confirm(30, 30));
  EXPECT_TRUE(book.Confirm(20, 20));
  EXPECT_FALSE(book.Confirm(20, 20)) << "known already";
  scheduler_.RunFor(std::chrono::seconds(1));
  const auto opened = Open(2);
  ASSERT_EQ(opened->lives.size(), 19U);
  EXPECT_EQ(opened->lives.front().boot_epoch, 4U);
}

// A broker that is started again and again and never hears of the cluster.
TEST(Identity, NotEveryLifeIsKeptForEver) {
  Identity identity = *IdentityFrom(Cluster(3), {2});
  for (std::uint64_t life = 1; life <= 5000; ++life) BeginLife(identity, life);
  EXPECT_LE(identity.lives.size(), 1000U);
  EXPECT_EQ(identity.lives.front().boot_epoch, 1U) << "what tells a copy from the original";
  EXPECT_EQ(identity.lives.back().boot_epoch, 5000U);
  EXPECT_LT(EncodeIdentity(identity).size(), 64U << 10);
  EXPECT_EQ(*DecodeIdentity(EncodeIdentity(identity)), identity);
}

// As the first release wrote it. It kept no lives: what it was last opened by is not known. That
// release reads what is written now, as it passes over what begins with '#'.
TEST_F(IdentityFileTest, TheFirstReleaseIsReadAndReads) {
  disk_.WriteAll(kIdentityFile, R"(kronika identity 1
cluster ISWVBZ7tQmK8koD0oXvupA
broker 1
directory r_HsVgYQRZmEeJCb8myWzA
format_nonce 6ba971b08b95325a
boot_epoch 2
voter 1 127.0.0.1:31192 r_HsVgYQRZmEeJCb8myWzA
voter 2 127.0.0.1:31193 jUkCu9faTzKoRU9e84yOJg
voter 3 127.0.0.1:31194 uIWgX1KZQsS1TOeOowQrHQ
checksum 6b163b8b
)");
  const auto opened = Open(1);
  ASSERT_TRUE(opened) << opened.error().Describe();
  EXPECT_EQ(opened->voters.size(), 3U);
  EXPECT_FALSE(opened->journal_begun);
  EXPECT_EQ(opened->lives, (raft::Lives{{.boot_epoch = 2, .journal_end = {}},
                                        {.boot_epoch = 3, .process_nonce = 1, .journal_end = {}}}));
  const std::string text = *disk_.ReadAll(kIdentityFile);
  std::istringstream lines(text);
  std::set<std::string> words;
  for (std::string line; std::getline(lines, line);) words.insert(line.substr(0, line.find(' ')));
  EXPECT_EQ(words, (std::set<std::string>{"kronika", "#life", "cluster", "broker", "directory",
                                          "format_nonce", "boot_epoch", "voter", "checksum"}));
  EXPECT_TRUE(text.starts_with("kronika identity 1\n"));
}

TEST(LockFile, OneHolderAtATime) {
  const std::string path = std::filesystem::path(::testing::TempDir()) / "kronika_lock_test";
  auto first = LockFile::Acquire(path);
  ASSERT_TRUE(first) << first.error().Describe();
  const auto second = LockFile::Acquire(path);
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, ErrorCode::kBusy);
  EXPECT_NE(second.error().text.find("in use by process "), std::string::npos)
      << second.error().text;
  {
    const LockFile released = std::move(*first);
  }
  EXPECT_TRUE(LockFile::Acquire(path));
  EXPECT_EQ(LockFile::Acquire("/nowhere/at/all").error().code, ErrorCode::kIo);
  std::filesystem::remove(path);
}

}  // namespace
}  // namespace kronika::metadata
