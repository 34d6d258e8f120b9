// Safety rules S1, S4 and S7: conditions that each, alone, keep a segment or an object.
#include "broker/partition/state/control_entry.h"
#include "tests/unit/broker/bucket/misbehaving_store.h"
#include "tests/unit/broker/tiering/tiered_replica.h"
#include "wal/log/partition_log.h"

namespace kronika::broker::deletion_conditions_test {

// Uploads an object without batches, which ends at that offset.
void Extend(wal::Catalog& catalog, std::int64_t end, FakeBucket& bucket) {
  wal::ExtentBuilder builder(catalog, {.folder = {Uuid{{1}}}});
  builder.Add({.next_offset = end}, {});
  const Slice object = Flatten(builder.Finish({}));
  bucket.objects[builder.extent().Key()] = {std::string(object.text())};
  catalog.Add(builder.extent(), 0);
}

// The parts by themselves, with the test as their replica. Its catalog has 20 objects of one offset
// each; only the trailers of numbers 15 and 16 lead to those before them.
class PartConditions : public TieredReplica, public TierHost {
 public:
  wal::PartitionLog* LeaderLog() const override {
    return leads_ ? partition_->log().open_log() : nullptr;
  }
  wal::CatalogPtr CurrentCatalog() const override { return std::make_shared<wal::Catalog>(own_); }
  std::uint32_t catalog_replacements() const override { return replacements_; }
  const metadata::TopicSettings& settings() const override { return settings_; }
  GroupId group_id() const override { return kGroup; }
  const std::string& name() const override { return partition_->log().directory(); }
  std::int64_t local_start_offset() const override { return 0; }
  std::int64_t last_stable_offset() const override { return 0; }
  std::uint32_t segment_bytes() const override { return 0; }
  std::int64_t now_ms() const override { return 0; }
  Index applied() const override { return {}; }
  std::uint64_t NonceOf(std::uint64_t random) const override { return random; }
  Result<Index> ProposeExtent(const wal::Extent&) override { return Index(); }
  void OnReadFailed(const Error&) override {}
  bool MayDelete(const Uuid&) const override { return may_delete_; }

 protected:
  PartConditions() {
    for (int end = 1; end <= 20; ++end) Extend(own_, end, bucket_);
  }
  void Repeat(Duration time, const std::function<void()>& step) {
    for (const Instant end = loop_.Now() + time; loop_.Now() < end; scheduler_.RunFor(500ms))
      step();
  }
  std::size_t ObjectsAfter(Duration time) {
    Repeat(time, [this] { remover_.Advance(); });
    return bucket_.objects.size();
  }
  void Compare() {
    Repeat(1s, [this] { watch_.Advance(); });
  }
  // The most that a disk at its reserve may drop within that time.
  std::int64_t DroppableWithin(Duration time, std::int64_t wanted = 20) {
    std::int64_t out = 0;
    Repeat(time, [&] {
      watch_.Advance();
      out = std::max(out, watch_.Droppable(wanted, true));
    });
    return out;
  }
  CatalogAudit::Outcome Audit(CatalogAudit::Method method, std::int64_t from = 0) {
    CatalogAudit::Outcome out;
    CatalogAudit audit(parts_, {CurrentCatalog(), from, 20, method},
                       [&](auto ended) { out = ended; });
    scheduler_.RunFor(5s);
    return out;
  }

  wal::Catalog own_;
  std::uint32_t replacements_ = 0;
  bool leads_ = true;
  bool may_delete_ = true;
  MisbehavingStore remote_{bucket_};
  Tiering parts_{
      {loop_, NullLog(), rng_, remote_, *this, gate_, 32 << 20, [this] { return image_; }}};
  ExtentRemover remover_{parts_, *this};
  ObjectWatch watch_{parts_, *this, [] {}};
};

TEST_F(PartConditions, TheRemoverChecksThemBeforeEachListingAndDeletion) {
  own_.Trim(10);
  std::uint64_t sweeps = 0;
  for (bool* condition : {&leads_, &may_delete_, &gate_.is_open}) {
    bucket_.on_change = [condition](ObjectCall, const std::string&) { *condition = false; };
    ++sweeps;
    EXPECT_EQ(ObjectsAfter(grace() + 2s), 20 - sweeps);
    EXPECT_EQ(remote_.counts(ObjectCall::kList).requests, sweeps);
    *condition = true;
  }
}

TEST_F(PartConditions, AnObjectGoesIfItWasReleasedAGraceAgoAndStillIs) {
  bucket_.objects[own_.folders.at(0).folder.Prefix() + "-not-an-extent"];
  scheduler_.RunFor(grace());
  own_.Trim(5);
  EXPECT_EQ(ObjectsAfter(grace() - 1s), 21U);
  const wal::Catalog earlier = own_;
  own_.Trim(10);
  EXPECT_EQ(ObjectsAfter(3s), 16U);
  own_ = earlier;
  EXPECT_EQ(ObjectsAfter(2 * grace()), 16U);
}

TEST_F(PartConditions, AnAuditPassesOnlyObjectsWithTheirKeySizeAndFooter) {
  ObjectAt(1)->second.bytes.pop_back();
  auto renamed = bucket_.objects.extract(ObjectAt(3));
  renamed.key() += "x";
  bucket_.objects.insert(std::move(renamed));
  EXPECT_EQ(Audit(CatalogAudit::Method::kList).lost.size(), 2U);
  ObjectAt(5)->second.bytes.end()[-3] ^= 1;
  EXPECT_EQ(Audit(CatalogAudit::Method::kProbe).lost.size(), 3U);
}

TEST_F(PartConditions, AnAuditEndsWhereTheStoreFails) {
  remote_.denied_prefix = "";
  for (const auto method : {CatalogAudit::Method::kList, CatalogAudit::Method::kProbe}) {
    for (const std::int64_t from : {0, 17}) {
      const auto outcome = Audit(method, from);
      EXPECT_TRUE(outcome.failure);
      EXPECT_EQ(outcome.to, from);
    }
  }
}

TEST_F(PartConditions, RecordsStayIfNoTrailerLeadsToTheirObjects) {
  bucket_.objects.erase(ObjectAt(15), ObjectAt(17));
  EXPECT_EQ(DroppableWithin(2s), 0);
}

TEST_F(PartConditions, WhatWasShownCountsForOneGenerationChainAndCatalog) {
  const auto expect_forgotten = [this](auto& version) {
    EXPECT_EQ(DroppableWithin(2s), 20);
    ++version;
    EXPECT_EQ(DroppableWithin(1ms), 0);
  };
  expect_forgotten(image_->generation.value);
  expect_forgotten(replacements_);
  expect_forgotten(own_.chain);
}

TEST_F(PartConditions, AnAnswerAboutAReplacedCatalogShowsNothing) {
  watch_.Advance();
  watch_.Droppable(20, false);
  scheduler_.RunFor(1ms);
  ++replacements_;
  scheduler_.RunFor(1s);
  bucket_.faults.lost_request = 1;
  EXPECT_EQ(DroppableWithin(10s), 0);
}

TEST_F(PartConditions, AnAnswerAboutLaterObjectsDoesNotRenewEarlierOnes) {
  EXPECT_EQ(DroppableWithin(1s, 10), 10);
  scheduler_.RunFor(ObjectWatch::kShownCounts - 5s);
  DroppableWithin(1s);
  scheduler_.RunFor(10s);
  EXPECT_EQ(watch_.Droppable(10, false), 0);
}

TEST_F(PartConditions, NoComparisonCountsWhileTheBucketOrTheMetadataIsInDoubt) {
  for (bool* condition : {&may_upload_, &gate_.is_open}) {
    *condition = false;
    Compare();
    *condition = true;
  }
  bucket_.faults.lost_request = 1;
  EXPECT_EQ(DroppableWithin(10s), 0);
}

TEST_F(PartConditions, AStoreThatRefusesOrAnswersOthersIsNotSilent) {
  Compare();
  bucket_.objects.clear();  // so that no request counts as a download
  remote_.denied_prefix = "";
  EXPECT_EQ(DroppableWithin(10s), 0);
  remote_.denied_prefix.reset();
  bucket_.faults.lost_request = 1;
  for (int i = 0; i < 10; ++i) {
    parts_.OnAuditAnswered();
    EXPECT_EQ(DroppableWithin(1s), 0);
  }
  EXPECT_EQ(DroppableWithin(10s), 20);
}

TEST_F(PartConditions, SilenceCountsOnlyWhileTheStoreIsAsked) {
  Compare();
  EXPECT_EQ(DroppableWithin(1s, 10), 10);
  parts_.LastAnswerOfStore();  // dates the downloads
  scheduler_.RunFor(1s);
  bucket_.faults.lost_request = 1;
  EXPECT_EQ(DroppableWithin(ObjectWatch::kSilentAfter), 10);
  scheduler_.RunFor(1min);
  EXPECT_EQ(DroppableWithin(ObjectWatch::kSilentAfter), 10);
  EXPECT_EQ(DroppableWithin(1s), 20);
}

TEST_F(PartConditions, OnlyACurrentAnswerAboutAllOfALossEndsIt) {
  const ObjectWatch::Version before = watch_.CurrentVersion();
  watch_.Note(before, {0, 20, {{5, 10}}});
  watch_.Note(before, {0, 9});
  watch_.Note(before, {6, 20});
  ++replacements_;
  own_.Trim(7);
  watch_.Note(before, {0, 20});
  EXPECT_EQ(watch_.lost(), (std::vector<LostRange>{{7, 10}}));
  watch_.Note(watch_.CurrentVersion(), {0, 20});
  EXPECT_TRUE(watch_.lost().empty());
}

TEST_F(PartConditions, ALossThatSpansKnownLossesIsRecordedWhole) {
  watch_.Note(watch_.CurrentVersion(), {0, 20, {{2, 4}, {6, 8}, {18, 19}}});
  watch_.Note(watch_.CurrentVersion(), {12, 16, {{0, 16}}});
  EXPECT_EQ(watch_.lost(), (std::vector<LostRange>{{0, 6}, {6, 16}, {18, 19}}));
}

TEST_F(PartConditions, WhatRetentionLookedUpCountsForOneLimitAndChain) {
  WriteExtents(20);
  own_ = catalog();
  const auto each = static_cast<std::int64_t>(own_.spans.back().bytes());
  RemoteRetention retention(&parts_, *this);
  retention.Plan({-1, 10 * each}, 0);
  scheduler_.RunFor(1s);
  EXPECT_EQ(retention.Plan({-1, 10 * each}, 0), 10);
  EXPECT_EQ(retention.Plan({-1, 20 * each}, 0), 0);
  ++own_.chain;
  EXPECT_EQ(retention.Plan({-1, 10 * each}, 0), 0);
}

// Four old records, which are both on the disk and in the bucket.
class TierConditions : public TieredReplica {
 protected:
  void SetUp() override {
    TieredReplica::SetUp();
    settings_.remote.local_retention_bytes = -1;
    Pass(100ms);
    WriteExtents(4, {.timestamp = 1, .value = std::string(3000, 'v')});
    may_upload_ = false;
  }
  void SetKind(wal::ChainKind kind) {
    wal::Catalog changed = catalog();
    changed.kind = kind;
    log().catalog().Set(changed);
  }
  std::int64_t LocalStartAfter(Duration time) {
    Pass(time);
    return log().local_start_offset();
  }
  bool HasExpired() {
    log().SetSettings(settings_);
    return partition_->PlanRetention(gate_.permit()).has_value();
  }
};

TEST_F(TierConditions, OnlyATieredLogBeyondItsLocalLimitsDrops) {
  EXPECT_EQ(LocalStartAfter(2s), 0);
  settings_.remote = {.uploads = false, .local_retention_bytes = 0};
  EXPECT_EQ(LocalStartAfter(2s), 0);
  settings_.remote.uploads = settings_.compacts = true;
  EXPECT_EQ(LocalStartAfter(2s), 0);
  settings_.compacts = false;
  SetKind(wal::ChainKind::kBackup);
  EXPECT_EQ(LocalStartAfter(2s), 0);
  SetKind(wal::ChainKind::kTier);
  EXPECT_EQ(LocalStartAfter(2s), 4);
}

TEST_F(TierConditions, AFullDiskKeepsWhatASilentStoreNeverGot) {
  WriteExtents(2, {.value = std::string(3000, 'v')});
  bucket_.faults.lost_request = 1;
  settings_.remote.local_retention_bytes = 0;
  disk_.SetCapacity(kReserveBytes * 3 / 4);
  reserve_.Start();
  EXPECT_EQ(LocalStartAfter(8s), 4);
}

TEST_F(TierConditions, RemoteRetentionNeedsItsPolicyAndNoDueDeadLetter) {
  log().local()->SetLocalStart(4);
  EXPECT_FALSE(HasExpired());
  settings_.retention_ms = 1;
  settings_.deletes = false;
  EXPECT_FALSE(HasExpired());
  settings_.deletes = true;
  EXPECT_TRUE(HasExpired());
  const ShareChange changes[] = {
      {.kind = ShareChange::Kind::kOpen, .group = "g"},
      {.group = "g",
       .cursor = 1,
       .outcomes = {{{0, 1}, Unfinished{.dead_letter = DeadLetterCause::kRejected}}}}};
  ASSERT_TRUE(group_->Propose(raft::EntryType::kShare, Slice::CopyOf(EncodeShareEntry(changes))));
  Run();
  EXPECT_FALSE(HasExpired());
}

TEST_F(TierConditions, TheBackupOfACompactedLogDoesNotCountForItsSize) {
  settings_.retention_bytes = 1 << 20;
  wal::Catalog larger = catalog();
  larger.spans.back().end_position += 1 << 20;
  log().catalog().Set(larger);
  EXPECT_TRUE(HasExpired());
  SetKind(wal::ChainKind::kBackup);
  EXPECT_FALSE(HasExpired());
}

TEST_F(TierConditions, ARepairOfAnotherChainChangesNothing) {
  wal::Catalog other = catalog();
  other.oldest_chain = ++other.chain;
  ASSERT_TRUE(group_->Propose(raft::EntryType::kControl,
                              Encode({ControlKind::kCatalogRepaired, 4, AsBytes(other.Encode())})));
  Run();
  EXPECT_NE(catalog().chain, other.chain);
}

// A follower on a full disk. Its second object, with offsets 1 and 2, is lost. The leader's repair
// ends beyond the follower's log, so the catalog that the follower finds ends at offset 1.
class FollowerConditions : public TierConditions {
 protected:
  void SetUp() override {
    TierConditions::SetUp();
    follower_ = Open(Checkpoint());
    follower_->log().Bind(*group_);
    Extend(repaired_, 1, bucket_);
    wal::Catalog own = repaired_;
    Extend(own, 3, bucket_);
    Extend(repaired_, 9, bucket_);
    bucket_.objects.erase(own.KeyOf(own.spans.back()));
    follower_->log().catalog().Replace(own);
    disk_.SetCapacity(kReserveBytes / 2);
    reserve_.Start();
    Run();
  }
  void TearDown() override {
    follower_.reset();
    TierConditions::TearDown();
  }
  void FindLoss() {
    follower_->replica().tiers()->objects()->Suspect(2);
    follower_->OnTimer();
    scheduler_.RunFor(5s);
  }
  bool TakesCatalog(const std::function<void()>& during_lookup = [] {}) {
    leader_states_.Learn({.group = kGroup,
                          .term = Term{9},
                          .leader = kSecond.broker,
                          .last_extent = EncodeLastExtent(repaired_)});
    follower_->replica().tiers()->OnTimer();
    during_lookup();
    scheduler_.RunFor(1s);
    return follower_->log().catalog()->end_offset() == 1;
  }

  wal::Catalog repaired_;
  std::unique_ptr<ReplicaMachine> follower_;
};

TEST_F(FollowerConditions, AShorterCatalogIsTakenOnlyForALoss) {
  EXPECT_FALSE(TakesCatalog());
  FindLoss();
  EXPECT_TRUE(TakesCatalog());
}

TEST_F(FollowerConditions, NoneIsTakenThatLacksDroppedRecords) {
  FindLoss();
  EXPECT_FALSE(TakesCatalog([this] { follower_->log().local()->SetLocalStart(2); }));
}

TEST_F(FollowerConditions, NoneIsTakenForTheLossOfAnEarlierCatalog) {
  FindLoss();
  ReplicaLog& own = follower_->log();
  EXPECT_FALSE(TakesCatalog([&] { own.catalog().Replace(CopyCatalog(own)); }));
}

TEST_F(FollowerConditions, NoneIsTakenByAHeldBroker) {
  FindLoss();
  EXPECT_FALSE(TakesCatalog([this] { group_->Hold(raft::Silence::kAll); }));
}

// Repairs that cannot upload, and whose proposals are never committed.
class RepairConditions : public PartConditions {
 public:
  std::int64_t local_start_offset() const override { return local_start_; }

 protected:
  void RunRepair(std::int64_t lost_from, std::optional<wal::Catalog> draft = std::nullopt) {
    const auto propose = [this](const wal::Catalog& repaired) {
      proposed_.push_back(repaired);
      return Index{1};
    };
    repair_ = std::make_unique<CatalogRepair>(
        CatalogRepair::Environment{parts_, *this, [] { return nullptr; }, propose, nullptr},
        lost_from, std::move(draft));
    scheduler_.RunFor(30s);
  }
  bool GivesUp(std::int64_t lost_from) {
    RunRepair(lost_from);
    return repair_->has_ended() && proposed_.empty();
  }

  std::int64_t local_start_ = 0;
  std::vector<wal::Catalog> proposed_;
  std::unique_ptr<CatalogRepair> repair_;
};

TEST_F(RepairConditions, AnOfferedLossLiesWithinItsDraft) {
  for (const std::int64_t lost_from : {-1, 0, 20, 21}) {
    const std::string offer = CatalogOffer{kGroup, lost_from, 0, own_}.Encode();
    EXPECT_EQ(CatalogOffer::Decode(AsBytes(offer)).has_value(), lost_from == 0 || lost_from == 20);
  }
}

TEST_F(RepairConditions, AReadableObjectEndsWhereTheLossBegins) {
  Extend(own_, 30, bucket_);
  remote_.denied_prefix = "";
  EXPECT_TRUE(GivesUp(5));
  remote_.denied_prefix = ObjectAt(4)->first;
  EXPECT_TRUE(GivesUp(5));
  EXPECT_TRUE(GivesUp(25));
  EXPECT_TRUE(GivesUp(31));
  EXPECT_FALSE(GivesUp(6));
}

TEST_F(RepairConditions, TheLostRecordsAreStillLocal) {
  local_start_ = 10;
  EXPECT_TRUE(GivesUp(9));
  EXPECT_FALSE(GivesUp(10));
}

TEST_F(RepairConditions, TheCatalogOfABackupIsNotReplaced) {
  own_.kind = wal::ChainKind::kBackup;
  EXPECT_TRUE(GivesUp(20));
}

TEST_F(RepairConditions, ADraftIsProposedOnceAfterItsAuditWithTheCurrentLogStart) {
  remote_.denied_prefix = "";
  RunRepair(10, own_);
  EXPECT_TRUE(proposed_.empty());
  own_.Trim(5);
  scheduler_.RunFor(2s);
  remote_.denied_prefix.reset();
  scheduler_.RunFor(30s);
  ASSERT_EQ(proposed_.size(), 1U);
  EXPECT_EQ(proposed_[0].start_offset, 5);
}

TEST_F(RepairConditions, ASlowAuditIsNotRestarted) {
  bucket_.faults.delay_max = bucket_.faults.deadline = 2min;
  RunRepair(10, own_);
  scheduler_.RunFor(10min);
  EXPECT_EQ(proposed_.size(), 1U);
}

}  // namespace kronika::broker::deletion_conditions_test
