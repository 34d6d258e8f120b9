// A partition's share groups over a log in memory. The test says when entries are committed.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/fake/sim_loop.h"
#include "broker/share/share_leader.h"
#include "tests/unit/broker/model/fake_gate.h"
#include "wal/record_builder.h"

namespace kronika::broker {

class FakeShareHost final : public ShareHost {
 public:
  explicit FakeShareHost(const Loop& loop) : loop_(loop) {}

  GroupId group_id() const override { return GroupId{1}; }
  Term term() const override { return Term{1}; }
  bool MayDeliver() const override { return true; }
  const ShareState& state() const override { return committed; }
  ShareLog log() const override { return offsets; }
  std::int64_t AgreedWallMs() const override { return loop_.WallNowMs(); }
  Index last_sent() const override { return applied_ + uncommitted.size(); }
  Index applied() const override { return applied_; }
  Result<Index> Propose(Slice entry) override {
    if (!has_room) return Fail(ErrorCode::kBusy, "no room");
    uncommitted.push_back(std::move(entry));
    return last_sent();
  }
  void Confirm(std::move_only_function<void(bool)> done) override {
    if (!delay_confirmation) return done(true);
    delay_confirmation([done = std::move(done)]() mutable { done(true); });
  }
  void Read(std::int64_t offset, std::size_t bytes_max, bool read_committed,
            std::move_only_function<void(ShareRead)> done) override {
    if (offset >= lost.first && offset < lost.end) return done({KafkaError::kKafkaStorageError});
    if (offset < offsets.local_start && store_is_silent) return done({});
    ShareRead out{.aborted = read_committed ? aborted : std::vector<AbortedFrom>()};
    std::size_t bytes = 0;
    for (auto it = batches_.upper_bound(offset); it != batches_.end() && bytes < bytes_max; ++it)
      bytes += out.batches.emplace_back(it->second).size();
    if (!delay_read) return done(std::move(out));
    delay_read([out, done = std::move(done)]() mutable { done(std::move(out)); });
  }
  std::int64_t EndOfUnreadable(std::int64_t /*offset*/) const override { return lost.end; }
  void FindTimestamp(std::int64_t /*timestamp_ms*/,
                     std::move_only_function<void(std::optional<std::int64_t>)> done) override {
    done(-1);
  }

  void Append(Slice batch) {
    wal::StampBatch(batch.mutable_bytes(), offsets.high_watermark, 1);
    offsets.high_watermark = wal::ParseBatchHeader(batch.bytes())->next_offset();
    offsets.last_stable_offset = offsets.high_watermark;
    batches_.emplace(offsets.high_watermark, std::move(batch));
  }
  void ApplyAll() {
    for (const Slice& entry : std::exchange(uncommitted, {})) {
      const auto changes = DecodeShareEntry(entry.bytes());
      for (const ShareChange& change : changes.value()) committed.Apply(change);
      applied_ = applied_ + 1;
    }
  }

  ShareState committed;
  ShareLog offsets;
  std::vector<AbortedFrom> aborted;
  std::vector<Slice> uncommitted;
  bool has_room = true;
  OffsetRange lost = {};  // by the bucket
  bool store_is_silent = false;
  std::function<void(Thunk end)> delay_read;  // null: reads end inside the call
  std::function<void(Thunk end)> delay_confirmation;

 private:
  const Loop& loop_;
  std::map<std::int64_t, Slice> batches_;  // by the offset behind them
  Index applied_;
};

class FakeDeadLetterTopic final : public DeadLetterTopics {
 public:
  explicit FakeDeadLetterTopic(Loop& loop) : loop_(loop) {}

  Result<DeadLetterRoute> Route(GroupId /*source*/, const std::string& /*topic*/) override {
    return DeadLetterRoute{.source_topic = "jobs", .batch_bytes_max = 2'000};
  }
  void Write(PartitionId /*target*/, const Slice& batch, Done<void> done) override {
    loop_.Post([this, batch, done = std::move(done)]() mutable {
      if (!is_up) return done(Fail(ErrorCode::kUnavailable, "down"));
      wal::RecordReader reader(batch.bytes(), wal::ParseCheckedBatch(batch.bytes()).value());
      while (const wal::RecordView* record = reader.Next().value()) {
        const auto headers = wal::ParseHeaders(*record);
        letters.push_back(std::string(AsText(headers.at(2).value.value_or(Bytes()))) + ":" +
                          std::string(AsText(record->value.value_or(AsBytes("-")))));
      }
      done({});
    });
  }

  bool is_up = true;
  std::vector<std::string> letters;  // "offset:value"

 private:
  Loop& loop_;
};

class ShareLeaderTest : public testing::Test {
 protected:
  static constexpr Holder kAnn{1};
  static constexpr Holder kBob{2};
  using Outcome = std::shared_ptr<std::optional<KafkaError>>;

  void Configure(metadata::ConfigValues configs) {
    auto next = std::make_shared<metadata::Image>(*image_);
    next->applied = next->applied + 1;
    next->group_configs.Set(group_,
                            std::make_shared<const metadata::ConfigValues>(std::move(configs)));
    image_ = next;
  }
  void SetTopicHidden(bool hidden) {
    metadata::Topic topic{.name = "jobs", .id = Uuid{{1}}};
    topic.partitions.push_back(std::make_shared<metadata::Partition>());
    if (hidden) topic.hidden = metadata::Grace{};
    auto next = std::make_shared<metadata::Image>(*image_);
    next->topics.Set(topic.id, std::make_shared<metadata::Topic>(topic));
    next->groups.Set(host_.group_id(), metadata::GroupPlace{topic.id, 0});
    image_ = next;
    leader_->OnChanged();
  }
  void Produce(int count, const wal::NewRecord& record = {.value = "v"},
               wal::RecordBuilder::Options options = {}) {
    wal::RecordBuilder builder(options);
    for (int i = 0; i < count; ++i) builder.Add(record);
    host_.Append(builder.Build());
  }
  static ShareDone Into(const Outcome& outcome) {
    return [outcome](KafkaError error) { *outcome = error; };
  }
  static Outcome NoOutcome() { return std::make_shared<std::optional<KafkaError>>(); }
  void BeginToOpen() {
    leader_->Open(
        group_, [](ShareOpeningDone done) { done({.epoch = {1, 1}}); }, [](KafkaError) {});
  }
  void Open(metadata::ConfigValues configs = {}) {
    Configure(std::move(configs));
    BeginToOpen();
    Commit();
  }
  void Wait(int ms) { scheduler_.RunFor(std::chrono::milliseconds(ms)); }
  void Commit() {
    scheduler_.RunFor({});
    host_.ApplyAll();
    leader_->OnApplied();
    scheduler_.RunFor({});
  }
  void WorkOn() {
    for (int i = 0; i < 10; ++i) {
      Commit();
      Wait(500);
    }
  }
  void FailOver() {
    leader_.reset();
    host_.uncommitted.clear();
    leader_ = std::make_unique<ShareLeader>(broker_, host_);
  }
  // As "first-last*delivery count", with blanks between.
  std::string Fetch(Holder holder, std::int64_t records_max = 500) {
    ShareBudget budget{.records_max = records_max, .strict = true, .bytes_max = 1 << 20};
    auto got = leader_->Find(group_)->Acquire(holder, budget);
    while (got.more_soon && got.records.ranges.empty() && scheduler_.Step())
      got = leader_->Find(group_)->Acquire(holder, budget);
    std::string out;
    for (const auto& [offsets, count] : got.records.ranges) {
      out += (out.empty() ? "" : " ") + std::to_string(offsets.first) + "-" +
             std::to_string(offsets.end - 1) + "*" + std::to_string(count);
    }
    return out;
  }
  Outcome Ack(Holder holder, OffsetRange range, AckType type = AckType::kAccept) {
    Outcome out = NoOutcome();
    const std::vector<ShareAck> acks = {{range, type}};
    leader_->Find(group_)->Acknowledge(holder, acks, Into(out));
    return out;
  }
  std::int64_t Lag() const {
    return host_.committed.Find(group_)->Lag({host_.offsets.start, host_.offsets.high_watermark});
  }

  const std::string group_ = "g";
  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeGate gate_{loop_};
  metadata::ImagePtr image_ = std::make_shared<metadata::Image>();
  metadata::BrokerSettings defaults_;
  FakeShareHost host_{loop_};
  FakeDeadLetterTopic dead_letters_{loop_};
  ShareEnvironment broker_{loop_,     NullLog(),     [this] { return image_; },
                           defaults_, dead_letters_, gate_};
  std::unique_ptr<ShareLeader> leader_ = std::make_unique<ShareLeader>(broker_, host_);
};

}  // namespace kronika::broker
