// A tiered replica over a bucket in memory. It is its group's only voter, so running commits.
#pragma once

#include "base/fake/fake_object_store.h"
#include "broker/partition/replica_tiers.h"
#include "broker/tiering/tiering.h"
#include "tests/unit/broker/partition/replica_world.h"

namespace kronika::broker {

using namespace std::chrono_literals;

class TieredReplica : public ReplicaTest, public BucketOwner {
 public:
  bool MayUpload() const override { return may_upload_; }
  bool MayDropLocal() const override { return is_right_place_; }
  bool MayDelete(const Uuid& cluster) const override { return cluster == owned_; }
  Duration grace() const override { return 20s; }

 protected:
  using Offsets = std::vector<std::int64_t>;

  void SetUp() override {
    settings_.segment_bytes = 4096;
    settings_.remote = {.uploads = true, .upload_interval_ms = 100, .local_retention_bytes = 0};
    Found(owned_);
  }
  void TearDown() override {
    EXPECT_EQ(fences_, std::vector<Error>());
    group_.reset();
  }

  // An empty partition of that cluster takes the place of the present one.
  void Found(const Uuid& cluster) {
    auto topic = std::make_shared<metadata::Topic>();
    topic->partitions = {std::make_shared<metadata::Partition>(kGroup)};
    topic->origins = {{image_->cluster, topic->id}};
    image_->cluster = cluster;
    image_->topics.Set(topic->id, topic);
    image_->groups.Set(kGroup, {topic->id, 0});
    tiering_ = &shared_;
    log_disk_ = {};
    Begin({.voters = {kSelf}});
    Pass(100ms);
  }
  // With `settings_` as they are now.
  void Pass(Duration time) {
    log().SetSettings(settings_);
    for (const Instant end = loop_.Now() + time; loop_.Now() < end; Run()) machine_->OnTimer();
  }

  void Write(wal::NewRecord record = {.value = "v"}) {
    if (record.timestamp == 0) record.timestamp = loop_.WallNowMs();
    Await(Append(wal::RecordBuilder({}).Add(record).Build()));
  }
  void WriteExtents(int count, const wal::NewRecord& record = {.value = "v"}) {
    for (int i = 0; i < count; ++i) {
      Write(record);
      Pass(200ms);
    }
  }
  void WriteInTransaction(std::int64_t producer, const wal::NewRecord& record = {.value = "v"}) {
    wal::RecordBuilder builder(
        {.producer_id = producer, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
    partition_->ConfirmTransaction(
        {producer, 0}, [](ProducerAndEpoch, ConfirmationDone done) { done(KafkaError::kNone); },
        [](const AppendResult&) {});
    Await(Append(builder.Add(record).Build()));
  }
  void EndTransaction(std::int64_t producer, bool commit) {
    partition_->AppendMarker({.producer_id = producer, .producer_epoch = 0, .commit = commit},
                             [](const AppendResult&) {});
    Pass(300ms);
  }
  void DeleteBefore(std::int64_t offset) {
    partition_->DeleteRecords(offset, [](const AppendResult&) {});
    Pass(100ms);
  }
  // The first check may only have an extent looked up.
  void CheckRetentionTwice() {
    for (int i = 0; i < 2; ++i) {
      Pass(100ms);
      if (const auto expiry = partition_->PlanRetention(gate_.permit()))
        DeleteBefore(expiry->before);
    }
  }

  ReadResult Read(std::int64_t offset, Replica* replica = nullptr) {
    std::optional<ReadResult> out;
    (replica != nullptr ? replica : partition_)
        ->Read({offset, 1 << 20, true, Isolation::kReadCommitted},
               [&](ReadResult read) { out = std::move(read); });
    scheduler_.RunUntilTrue([&] { return out.has_value(); }, 60s);
    return out.value_or(ReadResult{.error = KafkaError::kRequestTimedOut});
  }
  // Those at which a read does not give that offset's batch.
  Offsets Unreadable(Replica* replica = nullptr) {
    Offsets out;
    for (std::int64_t offset = log().start_offset(); offset < log().high_watermark(); ++offset) {
      const auto first = wal::ParseCheckedBatch(Flatten(Read(offset, replica).records).bytes());
      if (!first || first->base_offset != offset) out.push_back(offset);
    }
    return out;
  }
  OffsetAnswer Find(OffsetQuery::Kind kind, std::int64_t timestamp_ms = -1) {
    OffsetAnswer out{.error = KafkaError::kRequestTimedOut};
    partition_->FindOffset({kind, timestamp_ms}, [&](OffsetAnswer found) { out = found; });
    scheduler_.RunUntilTrue([&] { return out.error != KafkaError::kRequestTimedOut; }, 60s);
    return out;
  }

  ReplicaLog& log() { return partition_->log(); }
  wal::Catalog catalog() { return CopyCatalog(log()); }
  auto ObjectAt(int number) { return std::next(bucket_.objects.begin(), number); }

  metadata::TopicSettings settings_ = Settings();
  bool may_upload_ = true;
  bool is_right_place_ = true;
  Uuid owned_{{1}};
  std::shared_ptr<metadata::Image> image_ = std::make_shared<metadata::Image>();
  FakeBucket bucket_{loop_, rng_};
  FakeObjectStore objects_{bucket_, loop_};
  Tiering shared_{
      {loop_, NullLog(), rng_, objects_, *this, gate_, 32 << 20, [this] { return image_; },
       [this](BrokerId, const std::string& offer, Done<void> done) {
         loop_.Post([this, offer, done = std::move(done)]() mutable {
           done(partition_->tiers()->TakeOffer(CatalogOffer::Decode(AsBytes(offer)).value()));
         });
       }}};

 private:
  void Await(const Answered& answer) {
    Run();
    ASSERT_EQ(answer->value_or(AppendResult{KafkaError::kRequestTimedOut}).error,
              KafkaError::kNone);
  }
};

}  // namespace kronika::broker
