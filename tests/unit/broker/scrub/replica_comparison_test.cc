// ReplicaComparison over two models of a log, in which each offset is a batch with a number.
#include "broker/scrub/shard/replica_comparison.h"

#include <gtest/gtest.h>

#include <set>

#include "base/fake/sim_loop.h"
#include "base/rng.h"

namespace kronika::broker {
namespace {

constexpr BrokerId kOwn{1};
constexpr BrokerId kPeer{2};
constexpr std::int64_t kSegmentOffsets = 10;

struct ModelLog {
  wal::LogBounds bounds{.end = 100};
  std::int64_t altered = -1;
  std::optional<Error> error;
  std::set<std::int64_t> read;

  Result<DigestAnswer> Answer(const DigestQuestion& question) {
    if (error) return std::unexpected(*error);
    const auto [from, to] = question.range;
    DigestAnswer out{bounds, bounds.end,
                     std::min((to / kSegmentOffsets + 1) * kSegmentOffsets, bounds.end)};
    for (std::int64_t offset = from; offset < to; ++offset) read.insert(offset);
    const bool comparable = question.fold_end >= 0
                                ? from >= bounds.start && question.fold_end >= bounds.compacted_to
                                : from >= std::max(bounds.first, bounds.dense_from);
    if (comparable && to <= bounds.end) out.digest = from <= altered && altered < to ? 1 : 0;
    return out;
  }
};

class ReplicaComparisonTest : public testing::Test {
 protected:
  ReplicaComparison::Outcome Compare(BrokerId with = kPeer) {
    auto ask = [this](BrokerId at, const DigestQuestion& question, Done<DigestAnswer> done) {
      before_answer(question);
      loop.Post([answer = (at == kOwn ? own : peer).Answer(question),
                 done = std::move(done)]() mutable { done(answer); });
    };
    std::optional<ReplicaComparison::Outcome> out;
    ReplicaComparison::Run(loop, {{Uuid{{1}}, 0}, kOwn, with, ask, [](std::uint64_t) {}},
                           [&](ReplicaComparison::Outcome outcome) { out = std::move(outcome); });
    EXPECT_TRUE(scheduler.RunUntilTrue([&] { return out.has_value(); }, std::chrono::minutes(1)));
    EXPECT_EQ(std::ssize(own.read), own.bounds.end) << "the own log is read whole";
    return out.value_or(ReplicaComparison::Outcome{});
  }

  // The local metadata is at index 7 and has the digest 1.
  ReplicaComparison::Outcome CompareMetadata(DigestAnswer of_peer) {
    auto ask = [this, of_peer](BrokerId at, const DigestQuestion&, Done<DigestAnswer> done) {
      const DigestAnswer local{.bounds = {.end = 7}, .digest = 1};
      const DigestAnswer answer = at == kOwn ? local : of_peer;
      loop.Post([answer, done = std::move(done)]() mutable { done(answer); });
    };
    std::optional<ReplicaComparison::Outcome> out;
    ReplicaComparison::Run(loop, {kMetadataPartition, kOwn, kPeer, ask, [](std::uint64_t) {}},
                           [&](ReplicaComparison::Outcome outcome) { out = std::move(outcome); });
    EXPECT_TRUE(scheduler.RunUntilTrue([&] { return out.has_value(); }, std::chrono::minutes(1)));
    return out.value_or(ReplicaComparison::Outcome{});
  }

  SeededRng rng{1};
  SimScheduler scheduler{rng};
  SimLoop loop{scheduler};
  ModelLog own, peer;
  std::function<void(const DigestQuestion&)> before_answer = [](const DigestQuestion&) {};
};

TEST_F(ReplicaComparisonTest, FindsTheFirstOffsetThatDiffersInBatchesAndInTheFold) {
  peer.bounds = {.first = 10, .start = 13, .end = 100, .dense_from = 40, .compacted_to = 50};
  for (peer.altered = 0; peer.altered < 100; ++peer.altered) {
    const auto outcome = Compare();
    const bool common = peer.altered >= 13;
    EXPECT_EQ(outcome.differs_from, common ? std::optional(peer.altered) : std::nullopt);
    EXPECT_TRUE(outcome.exact);
    EXPECT_EQ(outcome.not_compared, "");
  }
}

TEST_F(ReplicaComparisonTest, WhatThePeerCompactsMeanwhileIsComparedByItsFold) {
  own.altered = 35;
  before_answer = [this](const DigestQuestion& question) {
    if (question.range.from == 30) peer.bounds.dense_from = peer.bounds.compacted_to = 60;
  };
  EXPECT_EQ(Compare().differs_from, 35);
}

TEST_F(ReplicaComparisonTest, APeerThatFailsIsNamed) {
  before_answer = [this](const DigestQuestion& question) {
    if (question.range.from == 30) peer.error = Error{ErrorCode::kUnavailable, "it is gone"};
  };
  EXPECT_TRUE(Compare().not_compared.contains("broker 2"));
}

TEST_F(ReplicaComparisonTest, APeerThatIsBehindIsWaitedForAMoment) {
  peer.bounds.end = 50;
  EXPECT_EQ(Compare().not_compared, "the other replica is still catching up");
  peer.altered = 99;
  loop.RunAfter(std::chrono::milliseconds(200), [this] { peer.bounds.end = 100; });
  EXPECT_EQ(Compare().differs_from, 99);
}

TEST_F(ReplicaComparisonTest, MetadataThatDiffersAtTheSameIndexIsReported) {
  EXPECT_EQ(CompareMetadata({.bounds = {.end = 7}, .digest = 2}).differs_from, 7);
  const auto equal = CompareMetadata({.bounds = {.end = 7}, .digest = 1});
  EXPECT_EQ(equal.differs_from, std::nullopt);
  EXPECT_EQ(equal.not_compared, "");
}

TEST_F(ReplicaComparisonTest, MetadataAtAnotherIndexIsNotCompared) {
  const auto outcome = CompareMetadata({.bounds = {.end = 8}, .digest = 2});
  EXPECT_EQ(outcome.differs_from, std::nullopt);
  EXPECT_NE(outcome.not_compared, "");
}

TEST_F(ReplicaComparisonTest, WithoutAPeerTheOwnLogIsRead) {
  EXPECT_EQ(Compare(kNoBroker).not_compared, "");
  EXPECT_TRUE(peer.read.empty());
}

}  // namespace
}  // namespace kronika::broker
