// The files of a backup: its manifest, its segments, and what a restore makes of them.
#include "base/crc32c.h"
#include "client/admin/lockout.h"
#include "metadata/acl/acl_store.h"
#include "metadata/configs/group_configs.h"
#include "services/backup/formats/manifest.h"
#include "services/backup/restore.h"
#include "services/backup/restore_groups.h"
#include "tests/unit/cmd/backup_world.h"

namespace kronika::backup {
namespace {

using BackupFiles = BackupTest;

const std::string kSample = "tests/released/backup-1";

std::string Summed(const std::string& body) {
  return body + fmt::format("end {:08x}\n", crc32c::Value(AsBytes(body)));
}

TEST_F(BackupFiles, AnApplicationNeedsItsInternalTopicsUnderTheirOwnNames) {
  const std::string changelog = "app-counts-changelog";
  Contents all{.topics = {{.name = changelog}, {.name = "in"}, {.name = "other"}}};
  all.groups["app"][{"in", 0}].offset = 1;
  const auto is_loss = [&](const RestoreChoices& choices) {
    return WarnOfLeftOutStreamsTopics(all, choices, *this);
  };
  EXPECT_FALSE(is_loss({}));
  EXPECT_FALSE(is_loss({.topics = {{"other", "other"}}}));
  EXPECT_FALSE(is_loss({.topics = {{"in", "in"}}, .groups = false}));
  EXPECT_FALSE(is_loss({.topics = {{"in", "again"}, {changelog, changelog}}}));
  EXPECT_EQ(warnings_, "");
  EXPECT_TRUE(is_loss({.topics = {{"in", "in"}}}));
  EXPECT_TRUE(is_loss({.topics = {{"in", "in"}, {changelog, "renamed"}}}));
  all.groups.clear();
  all.groups["app-counts"][{"in", 0}].offset = 1;
  EXPECT_FALSE(is_loss({.topics = {{"in", "in"}}})) << "the name has no store";
  all.topics.front().name = "app-counts-v2-totals-changelog";
  EXPECT_TRUE(is_loss({.topics = {{"in", "in"}}}));
  all.groups["app-counts-v2"];
  EXPECT_FALSE(is_loss({.topics = {{"in", "in"}}})) << "it is another application's";
}

TEST_F(BackupFiles, TheRestoredAclsDecideWhetherEnforcingLocksOut) {
  using enum client::LockoutRisk;
  const client::Security alice{.login = client::Login{.mechanism = "PLAIN", .user = "alice"}};
  const auto risk = [&](const char* principal, const char* host, bool is_super_user) {
    const metadata::Acl acl{.type = metadata::ResourceType::kCluster,
                            .name = "kafka-cluster",
                            .principal = principal,
                            .host = host};
    return client::RiskOfEnforcing({}, {acl}, alice, is_super_user);
  };
  EXPECT_EQ(risk("User:alice", "*", false), kNone);
  EXPECT_EQ(risk("User:bob", "*", true), kNone);
  EXPECT_EQ(risk("User:bob", "*", false), kCertain);
  EXPECT_EQ(risk("User:alice", "10.0.0.0/8", false), kPossible);
}

std::string InFormat4(const std::string& folder) {
  const std::string text = ReadText(folder + "/manifest", 1 << 20).value();
  const std::size_t second_line = text.find('\n');
  return Summed("kronika-backup 4" + text.substr(second_line, text.rfind("end ") - second_line));
}

TEST_F(BackupFiles, TheSampleOfFormat1IsReadAndWrittenAlike) {
  const Contents sample = ReadManifest(kSample).value();
  EXPECT_EQ(EncodeManifest(sample), InFormat4(kSample));
  EXPECT_EQ(sample.settings.configs.at(kAllBrokers).at("kronika.rights"), "enforce");
  EXPECT_EQ(sample.settings.acls.begin()->principal, "User:CN=my app");
  EXPECT_TRUE(MatchesPassword(sample.settings.users.at(0).verifier, Secret("sample")));
  EXPECT_EQ(sample.groups.at("billing 100%").at({"orders", 0}).offset, 6);
  const StoredTopic& topic = sample.topics.at(0);
  EXPECT_EQ(topic.InForce("cleanup.policy"), "compact");
  EXPECT_EQ(topic.InForce("retention.ms"), "-1");
  EXPECT_EQ(Describe(topic.partitions.at(0)), "gap:3-4 a@5 b@6 c@7 abort:7@8");
  EXPECT_EQ(topic.partitions.at(1).start, 40);
}

TEST_F(BackupFiles, TheSampleOfFormat2IsReadAndWrittenAlike) {
  const std::string folder = "tests/released/backup-2";
  const Contents sample = ReadManifest(folder).value();
  EXPECT_EQ(EncodeManifest(sample), InFormat4(folder));
  EXPECT_EQ(sample.settings.group_configs.at("billing 100%").at("consumer.session.timeout.ms"),
            "50000");
  EXPECT_EQ(sample.settings.quotas,
            (client::Quotas{
                {{{.user = "CN=my app", .client_id = ""}, metadata::QuotaType::kRequest}, 12.5},
                {{{.ip = "::1"}, metadata::QuotaType::kConnection}, 20}}));
}

TEST_F(BackupFiles, TheSampleOfFormat3IsReadAndWrittenAlike) {
  const std::string folder = "tests/released/backup-3";
  const Contents sample = ReadManifest(folder).value();
  EXPECT_EQ(EncodeManifest(sample), InFormat4(folder));
  EXPECT_EQ(sample.share_groups.at("workers 100%").at({"jobs", 0}).offset, 7);
  EXPECT_TRUE(sample.groups.empty());
}

TEST_F(BackupFiles, TheSampleOfFormat4IsReadAndWrittenAlike) {
  const std::string folder = "tests/released/backup-4";
  const Contents sample = ReadManifest(folder).value();
  EXPECT_EQ(EncodeManifest(sample), InFormat4(folder));
  EXPECT_TRUE(sample.settings.acls.contains(metadata::Membership("night shift", "User:alice")));
  EXPECT_EQ(sample.settings.acls.begin()->host, "10.1.0.0/16");
}

TEST_F(BackupFiles, NoByteOfAManifestChangesUnnoticed) {
  const std::string text = ReadText(kSample + "/manifest", 1 << 20).value();
  for (std::size_t at = 0; at < text.size(); ++at) {
    std::string flipped = text;
    flipped[at] ^= 1;
    ASSERT_FALSE(DecodeManifest(flipped, "f")) << at;
    ASSERT_FALSE(DecodeManifest(text.substr(0, at), "f")) << at;
  }
  EXPECT_EQ(DecodeManifest(Summed("kronika-backup 5\n"), "f").error().code,
            ErrorCode::kUnsupported);
}

TEST_F(BackupFiles, AManifestWithARightSumIsStillNotTrusted) {
  const std::string front = "kronika-backup 1\n";
  ASSERT_TRUE(DecodeManifest(Summed(front + "topic t 1\npartition 0 0 0\n"), "f"));
  for (const std::string lines : {"topic ../t 1",
                                  "topic .. 1",
                                  "topic t 1\ntopic t 1",
                                  "topic t 1\npartition 1 0 0",
                                  "topic t 1\npartition 0 5 4",
                                  "topic t 1\nsegment 0 0 0",
                                  "topic t 1\nconfig a %4",
                                  "topic t 1\npartition 0 0 0\nsegment -1 0 0",
                                  "topic t 1 more",
                                  "config a b",
                                  "acl 99 3 a User:b * 2 3",
                                  "user a MD5 1 AA== AA== AA==",
                                  "news",
                                  "group g a",
                                  "quota request_percentage 1",
                                  "quota request_percentage nan user a",
                                  "quota speed 1 user a",
                                  "quota request_percentage 1 planet a",
                                  "share g t 0 -1",
                                  "share g t 0"}) {
    EXPECT_FALSE(DecodeManifest(Summed(front + lines + "\n"), "f")) << lines;
  }
}

TEST_F(BackupFiles, AFolderWithoutAManifestIsNoBackup) {
  Write("t-0", 0, {Plain(0, "a")});
  EXPECT_TRUE(ReadManifest(folder_).error().text.contains("unfinished"));
}

// Offsets and leader epochs lie outside the batches' own CRCs.
TEST_F(BackupFiles, NoByteOfASegmentChangesUnnoticed) {
  const StoredLog log = Write("t-0", 0, {Plain(0, "a"), Plain(5, "b"), Plain(9, "c")});
  const std::string name = "t-0/00000000000000000000.log";
  const std::string bytes = ReadText(folder_ + "/" + name, 1 << 20).value();
  ASSERT_TRUE(CheckLog(log, *this));
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    std::string flipped = bytes;
    flipped[at] ^= 1;
    Put(name, flipped);
    ASSERT_FALSE(CheckLog(log, *this)) << at;
    Put(name, bytes.substr(0, at));
    ASSERT_FALSE(CheckLog(log, *this)) << at;
  }
}

TEST_F(BackupFiles, AnotherClustersDefaultsDoNotDecideWhatATopicKeeps) {
  const StoredTopic topic{.configs = {{"retention.bytes", "5"}},
                          .inherited = {{"cleanup.policy", "delete"}, {"retention.ms", "-1"}}};
  EXPECT_EQ(OwnConfigs(topic, {{"cleanup.policy", "delete"}, {"retention.ms", "1000"}}),
            (ConfigMap{{"retention.bytes", "5"}, {"retention.ms", "-1"}}));
}

TEST_F(BackupFiles, GapsAreFilledHoweverWide) {
  StoredLog log = Write("t-0", 2, {Plain(4, "a"), Plain(3'000'000'000, "b")});
  EXPECT_EQ(log.segments.size(), 2U);
  log.end += 2;
  EXPECT_EQ(Describe(log),
            "gap:2-3 a@4 gap:5-2147483651 gap:2147483652-2999999999 b@3000000000 "
            "gap:3000000001-3000000002");
  log.end = std::int64_t{1} << 60;
  EXPECT_FALSE(CheckLog(log, *this));
}

TEST_F(BackupFiles, DeletedRecordsDoNotComeBack) {
  for (const auto codec : {wal::Codec::kNone, wal::Codec::kSnappy}) {
    StoredLog log =
        Write(std::string(Name(codec)), 0, {Plain(0, "a"), Plain(1, "bcd", {.codec = codec})});
    log.start = 2;
    EXPECT_EQ(Describe(log), "c@2 d@3");
  }
}

TEST_F(BackupFiles, NoTransactionStaysOpen) {
  const StoredLog log = Write("t-0", 0,
                              {InTransaction(0, "a", 7), InTransaction(1, "b", 8),
                               Marker(2, 7, true), InTransaction(3, "c", 7)});
  EXPECT_EQ(Describe(log), "a@0 b@1 commit:7@2 c@3 abort:7@4 abort:8@5");
}

// Kafka's compaction leaves the header of a producer's last marker.
TEST_F(BackupFiles, AnEmptiedMarkerBecomesAGap) {
  wal::BatchHeader emptied = Marker(0, 7, true).header;
  emptied.record_count = 0;
  EXPECT_EQ(Describe(Write("t-0", 0, {BatchOf(emptied, {}), Plain(1, "a")})), "gap:0-0 a@1");
}

}  // namespace
}  // namespace kronika::backup
