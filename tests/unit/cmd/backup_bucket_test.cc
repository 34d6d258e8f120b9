// A restore from a cluster's uploads: surveys, the choice of offsets, and the search for each log.
#include "base/crc32c.h"
#include "client/net/cluster.h"
#include "services/backup/bucket/bucket_backup.h"
#include "services/backup/bucket/group_offsets.h"
#include "services/backup/bucket/known_surveys.h"
#include "services/backup/bucket/recent_commits.h"
#include "services/backup/bucket/survey_names.h"
#include "services/backup/bucket/uploaded_log.h"
#include "services/backup/cleanup_forecast.h"
#include "tests/unit/cmd/backup_world.h"
#include "wal/compression.h"
#include "wal/remote/trailer.h"

namespace kronika::backup {
namespace {

class BackupBucket : public BackupTest, public Bucket {
 public:
  Status Put(const std::string&, Slices) override { return put_; }
  Status Delete(const std::string&) override { return {}; }
  Result<Slice> Get(const std::string& key, ByteRange range) const override {
    ++requests_;
    if (!objects_.contains(key)) return Fail(ErrorCode::kNotFound, "no such key", key);
    return Slice::CopyOf(objects_.at(key).substr(range.position, range.bytes));
  }
  Result<ObjectPage> List(const ListRequest& request) const override {
    ++requests_;
    ObjectPage out;
    for (const auto& [key, bytes] : objects_) {
      if (!key.starts_with(request.prefix) || key <= request.start_after) continue;
      out.truncated = out.objects.size() == request.keys_max;
      if (!out.truncated) out.objects.push_back({key, bytes.size()});
    }
    return out;
  }
  std::string location() const override { return "s3://test"; }

 protected:
  // As a leader would, with what `next_` says.
  void Upload(const Batches& batches) {
    wal::Trailer trailer{catalog_, next_};
    trailer.extent.sequence = catalog_.sequence;
    wal::Span& span = trailer.extent.span;
    if (next_.chain == catalog_.chain)
      span = {catalog_.end_offset(), catalog_.end_offset(), catalog_.end_position()};
    std::string bytes;
    for (const auto& [header, batch] : batches) {
      trailer.chunks.push_back({std::uint32_t(bytes.size()), std::uint32_t(batch.size()),
                                std::exchange(span.end_offset, header.next_offset()), -1,
                                crc32c::Value(batch.bytes())});
      bytes += batch.text();
    }
    span.end_position = span.position + bytes.size();
    span.youngest_ms = 1000 + span.end_offset - 1;
    span.last = next_.span.last;
    span.last.nonce = keys_.size();
    bytes += SealTrailer(trailer);
    objects_[keys_.emplace_back(trailer.extent.Key())] = bytes;
    ASSERT_TRUE(catalog_.Add(trailer.extent, 0));
  }
  void UploadMany(int count) {
    while (count-- > 0) Upload({Plain(catalog_.end_offset(), "a")});
  }
  Result<UploadedLog> Find(UploadQuery query = {}) {
    query.folder = next_.folder;
    return FindUploadedLog(*this, query, *this);
  }

  // The group "g" reads "in", and writes "out".
  static StoredSurvey SurveyAt(std::int64_t offset, std::int64_t end) {
    StoredSurvey out{.topics = {{"in", {Uuid{{1}}, true}}, {"out", {Uuid{{2}}, true}}}};
    for (const char* name : {"in", "out"})
      out.contents.topics.push_back({.name = name, .partitions = {{.end = end}}});
    out.contents.groups["g"][{"in", 0}].offset = offset;
    return out;
  }

  std::map<std::string, std::string> objects_;
  Status put_;
  mutable int requests_ = 0;
  std::vector<std::string> keys_;
  wal::Catalog catalog_;
  wal::Extent next_{.folder = {Uuid{{1}}, Uuid{{2}}}};
};

TEST_F(BackupBucket, ADryRunFailsIfItMayNotWrite) {
  client::Cluster unused(client::ClientOptions{});
  const auto refusal = [&] { return TakeBackup(unused, *this, {.dry_run = true}, *this).error(); };
  put_ = Fail(ErrorCode::kDenied, "read-only");
  objects_["dry-run"] = "of an earlier one";
  EXPECT_EQ(refusal().code, ErrorCode::kDenied);
  objects_["manifest"] = "of a backup";
  EXPECT_EQ(refusal().code, ErrorCode::kAlreadyExists);
}

TEST_F(BackupBucket, TheSampleOfASurveyIsReadAndWrittenAlike) {
  const auto decode = [](const std::string& text) {
    return DecodeSurvey(AsBytes(wal::Compress(wal::Codec::kZstd, AsBytes(text))));
  };
  std::string text = ReadText("tests/released/survey-1", 1 << 20).value();
  const StoredSurvey sample = decode(text).value();
  const auto between_sums = [](const std::string& each) {
    return each.substr(each.find('\n'), each.rfind("end ") - each.find('\n'));
  };
  std::string written = SurveyText(DecodeSurvey(AsBytes(EncodeSurvey(sample))).value());
  written.replace(written.find("kronika-backup 4"), 16, "kronika-backup 3");
  EXPECT_EQ(between_sums(written), between_sums(text));
  EXPECT_EQ(sample.topics.at("orders"), (SurveyedTopic{Uuid{{4}}, true, {1}}));
  EXPECT_TRUE(sample.users.contains("my app") && sample.has_stale_groups);
  for (char& letter : text) {
    letter ^= 1;
    EXPECT_FALSE(decode(text));
    letter ^= 1;
  }
  text[15] = '2';
  EXPECT_EQ(decode(text).error().code, ErrorCode::kUnsupported);
}

TEST_F(BackupBucket, ThinningLeavesASurveyForEveryLag) {
  constexpr std::uint64_t kLast = 20'000;
  ListedSurveys kept;
  for (std::uint64_t number = 1; number <= kLast; ++number) {
    kept.push_back({{.number = number}});
    for (const auto& surplus : SurplusSurveys(kept))
      std::erase_if(kept, [&](const auto& each) { return each.name == surplus.name; });
  }
  EXPECT_LT(kept.size(), 140U);
  EXPECT_EQ(kept.front().name.number, 1U);
  for (std::size_t at = 1; at < kept.size(); ++at) {
    const std::uint64_t wanted = kept[at].name.number - 1;
    EXPECT_LE(wanted - kept[at - 1].name.number, (kLast - wanted) / 7);
  }
}

// Ten years of surveys, thinned. Each number that is gone stands for a delete marker.
class OldSurveys : public BackupBucket {
 protected:
  static constexpr std::uint64_t kNewest = 5'256'000;
  static constexpr Uuid kCluster{{1}};
  static std::string KeyOf(std::uint64_t number) {
    return SurveyName{{0, 1}, number}.Key(kCluster);
  }

  OldSurveys() {
    objects_[KeyOf(1)];
    for (std::uint64_t width = 1; width < kNewest / 8; width *= 2) {
      for (std::uint64_t back = 0; back < std::min<std::uint64_t>(16, kNewest / width); ++back)
        objects_[KeyOf((kNewest / width - back) * width)];
    }
  }
  static std::uint64_t CountKeysUpTo(const std::string& key) {
    std::uint64_t count = 0;
    for (std::uint64_t step = 1U << 22; step > 0; step /= 2) {
      if (count + step <= kNewest && KeyOf(count + step) <= key) count += step;
    }
    return count;
  }
  Result<ObjectPage> List(const ListRequest& request) const override {
    EXPECT_LT(CountKeysUpTo(request.prefix + '~') -
                  CountKeysUpTo(std::max(request.prefix, request.start_after)),
              1100U);
    return BackupBucket::List(request);
  }
};

TEST_F(OldSurveys, AreFollowedWithShortListings) {
  const SurveyName::History after_a_recovery{1, 2};
  KnownSurveys known(*this, kCluster);
  const ListedSurveys first = known.Refresh(after_a_recovery).value();
  EXPECT_EQ(first.back().name.number, kNewest);
  EXPECT_LT(std::exchange(requests_, {}), 40);
  const SurveyName next{after_a_recovery, kNewest + 1};
  objects_[next.Key(kCluster)];
  const ListedSurveys second = known.Refresh(after_a_recovery).value();
  EXPECT_EQ(second.back().name, next);
  EXPECT_LT(second.front().name, first.front().name) << "older ones become known for thinning";
  EXPECT_EQ(requests_, 2);
}

TEST_F(BackupBucket, ClustersAreFoundWithoutListingTheirExtents) {
  UploadMany(1000);
  for (const Uuid& cluster : {Uuid{{1}}, Uuid{{9}}})
    objects_[SurveyName{{0, 1}, 2, 3, 4}.Key(cluster)];
  objects_["notes"];
  EXPECT_EQ(ListAllSurveys(*this).value().size(), 2U);
  EXPECT_EQ(requests_, 4);
}

TEST_F(BackupBucket, ASurveyCountsOnlyIfTheUploadsReachItsEnds) {
  StoredSurvey newest = SurveyAt(20, 20);
  const auto behind = [&](const StoredSurvey& survey) {
    return PartitionsBehind(survey, newest, {{"in", {{0, 20, 20}}}, {"out", {{0, 15, 10}}}}).size();
  };
  EXPECT_EQ(behind(newest), 1U);
  EXPECT_EQ(behind(SurveyAt(11, 11)), 1U) << "a transaction below its end is aborted";
  StoredSurvey old = SurveyAt(10, 10);
  EXPECT_EQ(behind(old), 0U);
  old.topics["out"].uploads = false;  // its backlog is uploaded since
  old.topics["out"].stale = {0};
  EXPECT_EQ(behind(old), 1U);
  old.topics["out"].id = Uuid{{3}};
  EXPECT_EQ(behind(old), 0U);
  newest.topics["out"].uploads = false;
  EXPECT_EQ(behind(newest), 0U);
}

TEST_F(BackupBucket, OffsetsSkipNothingAndStayInsideTheLog) {
  const auto chosen = [](const StoredSurvey& reached, std::int64_t newest) {
    return ChooseOffsets(client::GroupKind::kConsumer, reached, SurveyAt(newest, 40),
                         {{"in", {{5, 20, 20}}}})
        .at("g")
        .at({"in", 0})
        .offset;
  };
  StoredSurvey old = SurveyAt(10, 10);
  EXPECT_EQ(chosen(old, 30), 10);
  EXPECT_EQ(chosen(old, 7), 7) << "the group has gone back";
  EXPECT_EQ(chosen(old, 2), 5);
  EXPECT_EQ(chosen(SurveyAt(30, 40), 30), 20);
  EXPECT_EQ(chosen({}, 30), 5);
  old.topics["in"].id = Uuid{{3}};
  EXPECT_EQ(chosen(old, 30), 5) << "the offset is another topic's";
}

TEST_F(BackupBucket, AnAdoptionReadsFewTrailersAndAbortsWhatIsUnended) {
  UploadMany(300);
  next_.unended = {{7, 2, 300}};
  Upload({InTransaction(300, "ab", 7)});
  const StoredLog log = Find({.start = 40}).value().log;
  catalog_.Trim(40);
  EXPECT_EQ(wal::Catalog::Decode(log.remote->catalog.bytes()).value(), catalog_);
  EXPECT_EQ(log.remote->markers.at(0).header.base_offset, 302);
  EXPECT_EQ(log.remote->facts->FirstAborted(), 300);
  EXPECT_EQ(requests_, 6);
  EXPECT_EQ(Describe(Find({.start = 301, .copies = true}).value().log), "b@301 abort:7@302");
  EXPECT_EQ(Find({.start = 400}).value().log.end, 400);
  EXPECT_EQ(warnings_, "");
}

TEST_F(BackupBucket, MissingAndDamagedObjectsAreNamed) {
  UploadMany(40);
  for (const std::size_t at : {0U, 1U, 9U, 20U}) objects_.erase(keys_[at]);
  objects_[keys_.back()].pop_back();
  const UploadedLog found = Find().value();
  EXPECT_EQ(std::pair(found.log.start, found.log.end), std::pair(2L, 39L));
  EXPECT_TRUE(found.lacks_objects);
  for (const char* text : {"0 to 1 were deleted", "16 to 31, 2 to 15", "early, at offset 39"})
    EXPECT_TRUE(warnings_.contains(text)) << warnings_;
}

TEST_F(BackupBucket, ACopyFindsARepairBehindAnUploadThatLeadsToTheLostObject) {
  UploadMany(1);
  const wal::Catalog sound = catalog_;
  UploadMany(100);
  objects_.erase(keys_[1]);
  catalog_ = sound;
  Upload({Plain(1, "a"), Plain(2, "a")});
  EXPECT_EQ(Describe(Find({.copies = true}).value().log), "a@0 a@1 a@2");
  EXPECT_LT(requests_, 130) << "each trailer behind the loss is read once";
  EXPECT_TRUE(warnings_.contains("early, at offset 3")) << warnings_;
  EXPECT_FALSE(warnings_.contains("Consumers will stall"));
}

TEST_F(BackupBucket, ACopyCountsWhatItLeavesOutBehindALostObject) {
  UploadMany(5);
  EXPECT_EQ(Find({.copies = true}).value().offsets_left_out, 0);
  objects_.erase(keys_[3]);
  EXPECT_EQ(Find({.copies = true}).value().offsets_left_out, 2);
}

TEST_F(BackupBucket, ObjectsThatARepairReplacedDoNotMoveTheStart) {
  UploadMany(3);
  objects_.erase(keys_[0]);
  catalog_ = {.sequence = catalog_.sequence};
  Upload({Plain(0, "a"), Plain(1, "a"), Plain(2, "a")});
  EXPECT_EQ(Find().value().log.start, 0);
  EXPECT_EQ(Describe(Find({.copies = true}).value().log), "a@0 a@1 a@2");
  EXPECT_EQ(warnings_, "");
}

TEST_F(BackupBucket, AClaimOutranksALongerHistory) {
  UploadMany(2);
  const wal::Catalog older_state = catalog_;
  UploadMany(5);
  catalog_ = older_state;
  next_.span.last.claim = 1;
  Upload({Plain(2, "b")});
  EXPECT_EQ(Describe(Find({.copies = true}).value().log), "a@0 a@1 b@2");
}

TEST_F(BackupBucket, AFallbackToAnAbandonedHistoryIsReported) {
  next_.kind = wal::ChainKind::kBackup;
  UploadMany(1);
  const wal::Catalog older_state = catalog_;
  next_.chain = 1;
  Upload({Plain(0, "a"), Plain(1, "b")});
  objects_.erase(keys_[0]);
  EXPECT_FALSE(Find().value().superseded);
  catalog_ = older_state;
  next_.chain = 0;
  next_.span.last.claim = 1;
  Upload({Plain(1, "c")});
  EXPECT_TRUE(Find().value().superseded);
  const UploadedLog chosen = Find({.claim_max = 0}).value();
  EXPECT_FALSE(chosen.superseded);
  EXPECT_EQ(Describe(chosen.log), "a@0 b@1");
}

TEST_F(BackupBucket, ThinningKeepsTheLastSurveyBeforeAClaim) {
  ListedSurveys all;
  for (std::uint64_t number = 1; number <= 1000; ++number)
    all.push_back({{.history = {.claim = number > 10 ? 1U : 0U}, .number = number}});
  for (const auto& surplus : SurplusSurveys(all)) EXPECT_NE(surplus.name.number, 10U);
}

TEST_F(BackupBucket, ExpiredRecordsAreCountedOrEstimated) {
  UploadMany(100);
  for (const int expired : {0, 5, 40, 100}) {
    const LossQuery losses{.expired_before_ms = 1000 + expired};
    const auto count = [&](bool copies) {
      const UploadedLog found = Find({.copies = copies, .losses = losses}).value();
      return found.log.remote->facts.value_or(LogFacts{}).expired;
    };
    EXPECT_EQ(count(true), expired);
    EXPECT_LE(std::abs(count(false) - expired), 1);
  }
}

TEST(StorageErrorText, NamesTheBucketToo) {
  const Error error = client::FromKafka(kafka::KafkaError::kKafkaStorageError, "orders-0");
  EXPECT_TRUE(error.text.contains("bucket"));
  EXPECT_EQ(client::DetailOf(error), "");
}

TEST(CleanupForecastTest, OnlyTheCommandRequestsALossByRetention) {
  const LogFacts log{.bytes = 1000, .records = 100};
  for (const auto& [name, value, count] :
       {std::tuple("retention.bytes", "300", "70 of 100"),
        std::tuple("cleanup.policy", "compact", "100 records")}) {
    const ConfigMap defaults = {{std::string("log.") + name, value}};
    StoredTopic topic{.name = "orders"};
    const auto losses = CleanupForecast(topic, defaults).Losses({&log, 1}, {});
    ASSERT_EQ(losses.size(), 1U);
    EXPECT_TRUE(losses.front().warning.contains(count));
    EXPECT_FALSE(losses.front().requested);
    topic.inherited[name] = value;
    for (const auto& loss : CleanupForecast(topic, defaults).Losses({&log, 1}, {}))
      EXPECT_FALSE(loss.requested);
    for (const auto& loss : CleanupForecast(topic, defaults).Losses({&log, 1}, {{name, value}}))
      EXPECT_TRUE(loss.requested);
  }
}

TEST_F(BackupBucket, CommitsBehindTheReachedSurveyAreDoubtful) {
  Upload({InTransaction(0, "a", 7), Marker(1, 7, true), InTransaction(2, "b", 8)});
  Upload({Marker(3, 8, true), InTransaction(4, "c", 9), Marker(5, 9, false)});
  UploadedLog found = Find().value();
  ASSERT_TRUE(
      AddRecentCommits(*this, {{{.folder = next_.folder}, found.last, 3, found.log}}, *this));
  EXPECT_EQ(found.log.remote->facts->doubts.commits, (decltype(LogDoubts::commits){{8, 3}}));
  EXPECT_TRUE(IsAdopted(found.log));
  EXPECT_EQ(warnings_, "");
}

TEST_F(BackupBucket, AnExtentWithoutBatchesHidesNone) {
  UploadMany(1);
  next_.span.last.claim = 1;
  Upload({});
  EXPECT_EQ(Describe(Find({.copies = true}).value().log), "a@0");
}

TEST_F(BackupBucket, WhatARecoveryLostCanBeChosen) {
  UploadMany(2);
  catalog_ = {};
  ++next_.span.last.generation.value;
  Upload({Plain(0, "b")});
  EXPECT_EQ(Describe(Find({.copies = true}).value().log), "b@0");
  EXPECT_EQ(Describe(Find({.copies = true, .generation_max = 0}).value().log), "a@0 a@1");
}

TEST_F(BackupBucket, WhatARecoveryLeftBehindDoesNotMoveTheStart) {
  UploadMany(2);
  objects_.erase(keys_[0]);
  catalog_ = {};
  ++next_.span.last.generation.value;
  Upload({Plain(0, "b"), Plain(1, "b"), Plain(2, "b")});
  EXPECT_EQ(Describe(Find({.copies = true}).value().log), "b@0 b@1 b@2");
  EXPECT_EQ(warnings_, "");
}

TEST_F(BackupBucket, ARestoredLogIsRestoredAgain) {
  UploadMany(2);
  catalog_.Adopt(1);
  next_.folder.cluster = Uuid{{9}};
  Upload({});
  EXPECT_EQ(Find().value().adopted.size(), 2U);
  EXPECT_EQ(Find().value().log.end, 2);
  UploadMany(1);
  EXPECT_EQ(Describe(Find({.copies = true}).value().log), "a@0 a@1 a@2");
  EXPECT_EQ(warnings_, "");
}

TEST_F(BackupBucket, ACompactedLogIsItsNewestWholeChain) {
  next_.kind = wal::ChainKind::kBackup;
  Upload({Plain(0, "a"), Plain(1, "b")});
  next_.chain = 1;
  next_.compacted_to = 3;
  Upload({Plain(1, "b")});
  EXPECT_EQ(Describe(Find().value().log), "a@0 b@1");
  Upload({Plain(2, "a")});
  Upload({Plain(3, "c")});
  EXPECT_EQ(Describe(Find().value().log), "gap:0-0 b@1 a@2 c@3");
  objects_[keys_[3]][7] ^= 1;
  EXPECT_EQ(Describe(Find().value().log), "gap:0-0 b@1 a@2");
  objects_.erase(keys_[1]);
  EXPECT_EQ(Describe(Find().value().log), "a@0 b@1");
  objects_.erase(keys_[0]);
  EXPECT_FALSE(Find());
}

TEST_F(BackupBucket, TheMarkPinsTheEndsOfAnInterruptedRestore) {
  UploadMany(2);
  RestoreMark mark{Uuid{{2}}, false, {Find().value().last, kNoExtent, 0xff'ffff}};
  EXPECT_EQ(RestoreMark::Parse(mark.ToString()), mark);
  UploadMany(2);
  EXPECT_EQ(Find({.last = mark.pins[0]}).value().log.end, 2);
  EXPECT_EQ(Find({.last = mark.pins[1]}).value().log.end, 0);
  EXPECT_FALSE(Find({.last = mark.pins[2]}));
  EXPECT_FALSE(RestoreMark::Parse("0badcafe"));
  for (const std::size_t partitions : {8000U, 100'000U}) {
    mark.pins.resize(partitions);
    EXPECT_LT(mark.ToString().size(), 32'767U);
  }
}

}  // namespace
}  // namespace kronika::backup
