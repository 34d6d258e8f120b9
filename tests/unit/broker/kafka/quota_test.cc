// Quotas through the dispatcher, in simulated time: precedence, pauses, and each type.
#include <gtest/gtest.h>

#include "broker/kafka/quota/throttle.h"
#include "proto/kafka/create_partitions.h"
#include "proto/kafka/create_topics.h"
#include "proto/kafka/delete_topics.h"
#include "proto/kafka/fetch.h"
#include "proto/kafka/metadata.h"
#include "proto/kafka/produce.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker::quota_test {
namespace {

using namespace std::chrono_literals;
using enum metadata::QuotaType;
using metadata::QuotaEntity;
using metadata::QuotaType;

constexpr KafkaError kExceeded = KafkaError::kThrottlingQuotaExceeded;

class Quotas : public testing::Test {
 protected:
  void SetUp() override {
    cluster_.SetMetadataVersion(metadata::kFormatVersion);
    topic_ = cluster_.AddTopic("t", 1);
    cluster_.services.precise_now = [this] { return clock_ = clock_ + clock_step_; };
    cluster_.dispatcher = std::make_unique<Dispatcher>(cluster_.services);
    cluster_.peer.set_paused = [this](bool paused) { paused_ = paused; };
    cluster_.peer.set_principal = [](const std::string&) {};
  }
  void Set(QuotaType type, std::optional<double> value,
           QuotaEntity entity = {.user = "ANONYMOUS"}) {
    cluster_.ApplyRecord(metadata::QuotaSet{{std::move(entity), type}, value});
  }
  void Reconnect() {
    cluster_.dispatcher->OnClosed(cluster_.peer);
    ++cluster_.peer.id;
    paused_ = false;
  }
  double SecondsUntil(const std::function<bool()>& condition) {
    const Instant began = cluster_.loop.Now();
    cluster_.scheduler.RunUntilTrue(condition, 1h);
    return std::chrono::duration<double>(cluster_.loop.Now() - began).count();
  }
  double PausedSeconds() {
    return SecondsUntil([this] { return !paused_; });
  }

  static kafka::ProduceRequest Producing(std::size_t bytes, std::int16_t acks = -1) {
    return {
        .acks = acks,
        .topic_data = {{.name = "t",
                        .partition_data = {{.records = Slice::CopyOf(std::string(bytes, '\0'))}}}}};
  }
  // Returns the number of batches, and the throttle time.
  std::pair<std::size_t, std::int32_t> Fetch(std::size_t batch_bytes) {
    const kafka::FetchRequest request{
        .topics = {{.topic = "t", .partitions = {{.partition_max_bytes = 1 << 20}}}}};
    const auto answer = cluster_.Call(request, 12);
    return {
        TotalSize(answer.responses.at(0).partitions.at(0).records.value_or(Slices())) / batch_bytes,
        answer.throttle_time_ms};
  }
  static kafka::CreateTopicsRequest Creating(std::string_view name, std::int32_t partitions) {
    return {.topics = {{.name = name, .num_partitions = partitions, .replication_factor = -1}}};
  }
  KafkaError Create(const kafka::CreateTopicsRequest& request) {
    return cluster_.Call(request, 7).topics.at(0).error_code;
  }

  bool paused_ = false;
  Instant clock_;
  Duration clock_step_{};
  FakeCluster cluster_;
  ClientQuotas quotas_{cluster_.loop, cluster_};
  Uuid topic_;
};

TEST_F(Quotas, TheFirstMatchCountsAndSaysWhoSharesTheBudget) {
  const std::vector<QuotaEntity> order = {{"u", "c"},         {"u", ""},        {"u"},
                                          {"", "c"},          {"", ""},         {""},
                                          {.client_id = "c"}, {.client_id = ""}};
  for (const QuotaEntity& entity : order) Set(kProduce, 1, entity);
  EXPECT_EQ(quotas_.Find({"u", "c"}, kFetch), nullptr);
  for (const QuotaEntity& entity : order) {
    const auto budget = quotas_.Find({"u", "c"}, kProduce);
    quotas_.CountPause(*budget, {});
    ASSERT_EQ(quotas_.throttled().at(budget->owner()).matched, entity);
    EXPECT_EQ(quotas_.Find({"other", "c"}, kProduce) == budget, !entity.user);
    EXPECT_EQ(quotas_.Find({"u", "other"}, kProduce) == budget, !entity.client_id);
    Set(kProduce, std::nullopt, entity);
  }
  EXPECT_EQ(quotas_.Find({"u", "c"}, kProduce), nullptr);
}

TEST_F(Quotas, TheTablesAreBoundedAndForgetNoOverdraft) {
  Set(kProduce, 1, {.client_id = ""});
  const auto find = [&](std::size_t id) {
    return quotas_.Find({"u", std::to_string(id)}, kProduce);
  };
  for (std::size_t id = 0; id < 2 * ClientQuotas::kThrottledMax; ++id)
    quotas_.CountPause(*find(id), 1s);
  EXPECT_EQ(quotas_.budgets(), 1U);
  EXPECT_EQ(quotas_.throttled().size(), ClientQuotas::kThrottledMax);
  for (std::size_t id = 0; id < ClientQuotas::kBudgetsMax + 3; ++id)
    find(id)->Take(11, cluster_.loop.Now());
  EXPECT_EQ(find(0)->bucket().Tokens(cluster_.loop.Now()), -1);
  EXPECT_EQ(find(SIZE_MAX)->bucket().Tokens(cluster_.loop.Now()), -23) << "three share it";
}

TEST_F(Quotas, AProduceBeyondTheBurstIsStoredAnsweredAndThenPaused) {
  Set(kProduce, 10'000);
  EXPECT_EQ(cluster_.Call(Producing(90'000), 9).throttle_time_ms, 0);
  EXPECT_FALSE(paused_);
  EXPECT_NEAR(cluster_.Call(Producing(40'000), 9).throttle_time_ms, 3000, 20);
  EXPECT_EQ(cluster_.At(topic_, 0).batches.size(), 2U);
  EXPECT_NEAR(PausedSeconds(), 3, 0.1);
  cluster_.Send(Producing(20'000, 0), 9);
  EXPECT_NEAR(PausedSeconds(), 2, 0.1);
  EXPECT_NEAR(cluster_.dispatcher->quotas().throttled().at({{"ANONYMOUS"}, kProduce}).seconds, 5,
              0.1);
}

TEST_F(Quotas, AConnectionThatChangesItsClientIdGetsTheQuotaOfTheNewOne) {
  Set(kProduce, 10'000, {.client_id = "limited"});
  EXPECT_EQ(cluster_.Call(Producing(130'000), 9).throttle_time_ms, 0);
  cluster_.client_id = "limited";
  EXPECT_NEAR(cluster_.Call(Producing(130'000), 9).throttle_time_ms, 3000, 20);
  EXPECT_NEAR(PausedSeconds(), 3, 0.1);
  cluster_.client_id = "unlimited";
  EXPECT_EQ(cluster_.Call(Producing(130'000), 9).throttle_time_ms, 0);
}

TEST_F(Quotas, ANewConnectionWaitsForTheOverdraftButNotForItsTimeout) {
  Set(kProduce, 10'000);
  cluster_.Call(Producing(150'000), 9);
  for (const double seconds : {5, 20}) {
    Reconnect();
    cluster_.Call(kafka::MetadataRequest(), 12);
    EXPECT_FALSE(paused_) << "other requests do not wait";
    const std::size_t sent = cluster_.Send(Producing(900'000), 9);
    EXPECT_TRUE(paused_);
    EXPECT_NEAR(SecondsUntil([&] { return cluster_.outcomes[sent].has_value(); }), seconds, 0.1);
  }
  Reconnect();
  cluster_.Send(Producing(1), 9);
  Reconnect();
  cluster_.scheduler.RunFor(1min);
  EXPECT_EQ(cluster_.At(topic_, 0).batches.size(), 3U) << "a held request ends with its connection";
}

TEST_F(Quotas, WhatAClientGaveUpInAPauseIsDroppedUnlessItHasAcksZero) {
  bool hung_up = false;
  cluster_.peer.has_hung_up = [&] { return hung_up; };
  Set(kProduce, 10'000);
  cluster_.Call(Producing(150'000), 9);
  Reconnect();
  const std::size_t held = cluster_.Send(Producing(900'000), 9);
  hung_up = true;
  EXPECT_NEAR(PausedSeconds(), 5, 0.1) << "it is not charged";
  EXPECT_EQ(cluster_.outcomes[held].value().kind, net::Outcome::Kind::kNoReply);
  cluster_.Send(Producing(1), 9);
  EXPECT_EQ(cluster_.At(topic_, 0).batches.size(), 1U) << "nor is the one behind it stored";
  cluster_.Send(Producing(1, 0), 9);
  EXPECT_EQ(cluster_.At(topic_, 0).batches.size(), 2U);
}

TEST_F(Quotas, ShortMemoryEndsTheWaitAndTenMinutesOfOverdraftTheConnection) {
  Set(kProduce, 1000);
  cluster_.Call(Producing(400'000), 9);
  for (const auto kind : {net::Outcome::Kind::kReply, net::Outcome::Kind::kClose}) {
    Reconnect();
    const std::size_t sent = cluster_.Send(Producing(400'000), 9);
    cluster_.dispatcher->OnHurry(cluster_.peer);
    EXPECT_LT(SecondsUntil([&] { return cluster_.outcomes[sent].has_value(); }), 1);
    EXPECT_EQ(cluster_.outcomes[sent].value_or(net::Outcome()).kind, kind);
    EXPECT_TRUE(paused_);
  }
  EXPECT_EQ(cluster_.At(topic_, 0).batches.size(), 2U);
}

TEST_F(Quotas, RaisingOrDeletingAQuotaEndsThePause) {
  for (const std::optional<double> next : {std::optional(1e9), std::optional<double>()}) {
    Set(kProduce, 1);
    EXPECT_EQ(cluster_.Call(Producing(100'000), 9).throttle_time_ms, 600'000);
    Set(kProduce, next);
    EXPECT_LE(PausedSeconds(), 1.1);
  }
}

TEST_F(Quotas, AFetchIsMadeSmallerButNeverEmpty) {
  constexpr std::size_t kBatch = 2000;
  for (int i = 0; i < 100; ++i)
    cluster_.At(topic_, 0).Commit(Slice::CopyOf(std::string(kBatch, 'x')));
  Set(kFetch, 1000);
  EXPECT_EQ(Fetch(kBatch), std::pair(std::size_t{5}, 0));
  const auto [batches, throttle_ms] = Fetch(kBatch);
  EXPECT_EQ(batches, 1U);
  EXPECT_NEAR(throttle_ms, 2000, 20);
  EXPECT_NEAR(PausedSeconds(), 2, 0.1);
}

TEST_F(Quotas, WaitingFetchesShareOneBurst) {
  Set(kFetch, 1000);
  const kafka::FetchRequest request{
      .max_wait_ms = 5000,
      .min_bytes = 1,
      .topics = {{.topic = "t", .partitions = {{.partition_max_bytes = 1 << 20}}}}};
  for (int i = 0; i < 4; ++i) cluster_.Send(request, 12);
  for (int i = 0; i < 20; ++i) cluster_.At(topic_, 0).Commit(Slice::CopyOf(std::string(1000, 'x')));
  cluster_.scheduler.RunFor(50ms);
  EXPECT_NEAR(PausedSeconds(), 3, 0.2) << "the burst, and a batch for each of the other three";
}

TEST_F(Quotas, TimeIsChargedButPausesForASecondAtMost) {
  Set(kRequest, 10);
  clock_step_ = 100ms;  // before the answer, and once more behind it
  for (int i = 0; i < 5; ++i) EXPECT_EQ(cluster_.Call(Producing(1), 9).throttle_time_ms, 0);
  cluster_.Send(Producing(1, 0), 9);
  EXPECT_FALSE(paused_) << "with acks=0 only bytes count";
  clock_step_ = 1h;
  EXPECT_EQ(cluster_.Call(Producing(1), 9).throttle_time_ms, 1000);
  EXPECT_NEAR(PausedSeconds(), 1, 0.1);
  clock_step_ = 1ms;
  cluster_.scheduler.RunFor(10s);
  EXPECT_EQ(cluster_.Call(Producing(1), 9).throttle_time_ms, 0);
}

TEST_F(Quotas, TheTimeOfAShardIsChargedToo) {
  Set(kRequest, 10);
  const auto throttle =
      std::make_shared<Throttle>(quotas_, cluster_.peer, [this] { return clock_; });
  throttle->Identify("User:ANONYMOUS", "");
  const auto [here, there] = Mailbox::Connect(cluster_.loop, cluster_.loop);
  const auto tokens = [&] {
    return throttle->budget(kRequest)->bucket().Tokens(cluster_.loop.Now());
  };
  RemoteWork(throttle).Run(*there, [this] { clock_ = clock_ + 1h; });
  EXPECT_GT(tokens(), 0);
  cluster_.scheduler.RunFor(1ms);
  EXPECT_LT(tokens(), 0);
  here->Close();
  there->Close();
}

TEST_F(Quotas, MutationsAreRefusedWhileTheBudgetIsOverdrawn) {
  Set(kMutation, 1);
  EXPECT_EQ(Create(Creating("large", 15)), KafkaError::kNone);
  EXPECT_FALSE(paused_);
  EXPECT_EQ(Create(Creating("next", 1)), kExceeded);
  Reconnect();
  const kafka::CreatePartitionsRequest more{.topics = {{.name = "t", .count = 2}}};
  EXPECT_EQ(cluster_.Call(more, 3).results.at(0).error_code, kExceeded);
  Reconnect();
  cluster_.Call(
      kafka::MetadataRequest{
          .topics = std::vector<kafka::MetadataRequest::Topic>{{.name = "automatic"}},
          .allow_auto_topic_creation = true},
      12);
  EXPECT_EQ(cluster_.created.size(), 1U);
  Reconnect();
  const auto deleted = cluster_.Call(kafka::DeleteTopicsRequest{.topic_names = {"t"}}, 5);
  EXPECT_EQ(deleted.responses.at(0).error_code, kExceeded);
  EXPECT_NEAR(deleted.throttle_time_ms, 5000, 100);
  EXPECT_NEAR(PausedSeconds(), 5, 0.1);
  EXPECT_EQ(Create(Creating("next", 1)), KafkaError::kNone);
}

TEST_F(Quotas, OnlyRealMutationsCountAndOldVersionsArePausedInstead) {
  Set(kMutation, 1);
  auto only_checked = Creating("a", 1000);
  only_checked.validate_only = true;
  Create(only_checked);
  cluster_.create_refusal = metadata::Refusal{};
  Create(Creating("a", INT32_MAX));
  cluster_.create_refusal.reset();
  auto two = Creating("a", 12);
  two.topics.push_back(Creating("b", 1).topics.front());
  const auto answer = cluster_.Call(two, 5);
  EXPECT_EQ(answer.topics.at(1).error_code, KafkaError::kNone);
  EXPECT_NEAR(answer.throttle_time_ms, 3000, 100);
}

TEST_F(Quotas, AnImpossibleCountAndARefusedAutomaticTopicCostNothing) {
  Set(kMutation, 1);
  cluster_.create_refusal = metadata::Refusal{};
  auto two = Creating("mistyped", 10'000'000);
  two.topics.push_back(Creating("b", 1).topics.front());
  EXPECT_NE(cluster_.Call(two, 7).topics.at(1).error_code, kExceeded);
  const kafka::MetadataRequest automatic{
      .topics = std::vector<kafka::MetadataRequest::Topic>{{.name = "automatic"}},
      .allow_auto_topic_creation = true};
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(cluster_.Call(automatic, 12).throttle_time_ms, 0);
    cluster_.scheduler.RunFor(50ms);
  }
}

TEST_F(Quotas, RefusedConnectionsCostNothing) {
  Set(kConnection, 2, {.ip = ""});
  Set(kConnection, 3, {.ip = "::1"});
  const auto admitted = [&](std::string_view host) {
    int out = 0;
    for (int i = 0; i < 100; ++i) out += quotas_.ThrottleNewConnection(host) == 0s ? 1 : 0;
    return out;
  };
  EXPECT_EQ(admitted("10.0.0.1"), 20);
  EXPECT_EQ(admitted("10.0.0.2"), 20);
  EXPECT_EQ(admitted("::1"), 30);
  cluster_.scheduler.RunFor(2100ms);
  EXPECT_EQ(admitted("10.0.0.1"), 4);
}

TEST_F(Quotas, OldVersionsOfCreatePartitionsAndDeleteTopicsAreNotRejected) {
  Set(kMutation, 1);
  Create(Creating("large", 15));
  const kafka::CreatePartitionsRequest more{.topics = {{.name = "t", .count = 2}}};
  EXPECT_NE(cluster_.Call(more, 2).results.at(0).error_code, kExceeded);
  Reconnect();
  const auto deleted = cluster_.Call(kafka::DeleteTopicsRequest{.topic_names = {"t"}}, 4);
  EXPECT_NE(deleted.responses.at(0).error_code, kExceeded);
}

TEST_F(Quotas, AConnectionFollowsItsPrincipalAndNewQuotas) {
  Set(kProduce, 1, {.user = "limited"});
  Throttle throttle(quotas_, cluster_.peer, nullptr);
  throttle.Identify("User:other", "c");
  EXPECT_EQ(throttle.budget(kProduce), nullptr);
  throttle.Identify("User:limited", "c");
  EXPECT_NE(throttle.budget(kProduce), nullptr);
  Set(kFetch, 1, {.user = "limited"});
  throttle.Identify("User:limited", "c");
  EXPECT_NE(throttle.budget(kFetch), nullptr);
}

TEST_F(Quotas, NestedWorkIsChargedFromItsOuterBeginning) {
  Set(kRequest, 10);
  Throttle throttle(quotas_, cluster_.peer, [this] { return clock_; });
  throttle.Identify("User:ANONYMOUS", "c");
  throttle.BeginWork();
  clock_ = clock_ + 500ms;
  throttle.BeginWork();
  throttle.EndWork();
  const TokenBucket bucket = throttle.budget(kRequest)->bucket();
  EXPECT_NEAR(bucket.burst() - bucket.Tokens(cluster_.loop.Now()), 50, 1);
}

TEST_F(Quotas, AHurriedRequestEndsWithItsConnection) {
  auto throttle = std::make_shared<Throttle>(quotas_, cluster_.peer, nullptr);
  bool ran = false;
  throttle->Hold([&] { ran = true; });
  throttle->Hurry();
  throttle.reset();
  cluster_.scheduler.RunFor(1s);
  EXPECT_FALSE(ran);
}

}  // namespace
}  // namespace kronika::broker::quota_test
