// Fetches within their memory. An answer counts as unsent until the test says otherwise.
#include <gtest/gtest.h>

#include "metadata/image/format_version.h"
#include "proto/kafka/describe_delegation_token.h"
#include "proto/kafka/fetch.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker {
namespace {

class FetchMemoryTest : public testing::Test {
 protected:
  // The pool of new connections holds eight batches.
  void SetUp() override {
    partition = &cluster.At(cluster.AddTopic("t", 1), 0);
    for (int i = 0; i < 9; ++i) partition->Commit(Slice::CopyOf(std::string(1000, 'x')));
    cluster.services.fetch_memory = net::FetchBudget(32'000);
    cluster.dispatcher = std::make_unique<Dispatcher>(cluster.services);
    request.max_wait_ms = 500;
    request.min_bytes = 1;
    request.max_bytes = 1 << 20;
    request.topics.emplace_back().topic = "t";
    request.topics[0].partitions.emplace_back().partition_max_bytes = 1 << 20;
  }
  std::size_t Ask(std::uint64_t connection) {
    cluster.peer.id = connection;
    cluster.peer.close = [this, connection](const std::string&) { closed.push_back(connection); };
    return cluster.Send(request, 11);
  }
  // -1: not answered.
  int Batches(std::size_t position) {
    if (!cluster.outcomes[position]) return -1;
    const auto answer = cluster.Answer<kafka::FetchRequest>(position, 11);
    const auto& part = answer.responses.at(0).partitions.at(0);
    EXPECT_EQ(part.error_code, KafkaError::kNone);
    return static_cast<int>(TotalSize(part.records.value()) / 1000);
  }
  void FillPool() {
    for (std::uint64_t id = 0; id < 7; ++id) EXPECT_EQ(Batches(Ask(id)), id == 0 ? 2 : 1);
  }
  net::FetchLease& Lease(std::size_t position) { return *cluster.outcomes[position].value().lease; }
  std::size_t Charged() { return cluster.dispatcher->fetch_memory().bytes; }
  void Run(int milliseconds) { cluster.scheduler.RunFor(std::chrono::milliseconds(milliseconds)); }

  FakeCluster cluster;
  FakePartition* partition = nullptr;
  kafka::FetchRequest request;
  std::vector<std::uint64_t> closed;
};

TEST_F(FetchMemoryTest, AConnectionKeepsItsRankOverEmptyAnswers) {
  FillPool();
  request.max_wait_ms = request.min_bytes = 0;
  const auto timed_out = Ask(10);
  Run(600);
  EXPECT_EQ(Batches(timed_out), 0);
  const auto later = Ask(11), again = Ask(10);
  Lease(1).OnSent();
  Run(1);
  EXPECT_EQ(Batches(again), 1);
  EXPECT_EQ(Batches(later), -1);
}

TEST_F(FetchMemoryTest, StoppedReadersDoNotKeepOutAQuickOne) {
  const auto first = Ask(10);
  Run(2000);  // the time until an answer is ready does not count
  Lease(first).OnProgress();
  Lease(first).OnSent();
  FillPool();
  EXPECT_EQ(Batches(Ask(10)), 4);
}

TEST_F(FetchMemoryTest, AStalledReaderIsClosedOnlyForOneThatWaits) {
  FillPool();
  for (std::size_t i = 0; i < 7; ++i) Lease(i).OnProgress();
  Run(20'000);
  EXPECT_TRUE(closed.empty());
  Lease(0).OnProgress();
  const auto newcomer = Ask(10);
  Run(1);
  EXPECT_EQ(closed, std::vector<std::uint64_t>{1});
  EXPECT_EQ(Batches(newcomer), 1);
}

TEST_F(FetchMemoryTest, AStalledReaderOfAnotherLoopIsClosedForOneThatWaits) {
  cluster.services.fetch_memory = net::FetchBudget(32'000, 2);
  cluster.dispatcher = std::make_unique<Dispatcher>(cluster.services);
  const auto reader = std::make_shared<net::FetchReader>();
  reader->close = [this](const std::string&) { closed.push_back(99); };
  net::FetchLease stalled(
      std::make_shared<net::FetchMemory>(*cluster.services.loop, cluster.services.fetch_memory),
      reader);
  EXPECT_EQ(stalled.AnswerBytesMax(), 7500U / 4) << "all but this loop's own part";
  Slices records = {Slice::CopyOf(std::string(7500, 'x'))};
  stalled.Hold(records);
  stalled.OnProgress();
  EXPECT_EQ(Batches(Ask(1)), 1) << "from this loop's own part";
  Run(20'000);
  EXPECT_TRUE(closed.empty());
  request.max_wait_ms = 5000;
  const auto waiting = Ask(2);
  EXPECT_EQ(Batches(waiting), -1);
  Run(1100);
  EXPECT_EQ(closed, std::vector<std::uint64_t>{99});
  EXPECT_EQ(Batches(waiting), 1);
}

TEST_F(FetchMemoryTest, LongListsOfTokensTakeTurns) {
  cluster.SetMetadataVersion(metadata::kFormatVersion);
  auto image = std::make_shared<metadata::Image>(*cluster.image);
  for (int i = 0; i < 200; ++i) {
    const metadata::DelegationToken token{
        .id = std::to_string(i), .owner = "User:ann", .requester = "User:ann"};
    image->delegation_tokens.Set(token.id,
                                 std::make_shared<const metadata::DelegationToken>(token));
  }
  cluster.image = image;
  cluster.services.token_secret = Secret("secret");
  cluster.dispatcher = std::make_unique<Dispatcher>(cluster.services);
  kafka::DescribeDelegationTokenRequest list;
  list.owners.reset();
  cluster.outcomes.resize(2);
  for (std::size_t id = 0; id < 2; ++id) {
    cluster.peer.id = id;
    cluster.peer.close = [this, id](const std::string&) { closed.push_back(id); };
    cluster.dispatcher->HandleAs(
        std::make_shared<const metadata::Caller>(metadata::Caller{.principal = "User:ann"}),
        cluster.peer, Flatten(kafka::EncodeRequest(list, {.version = 3, .correlation_id = 77})),
        [this, id](net::Outcome outcome) { cluster.outcomes[id] = std::move(outcome); });
  }
  Run(1000);
  EXPECT_GE(Charged(), TotalSize(cluster.outcomes[0].value().bytes));
  EXPECT_FALSE(cluster.outcomes[1]) << "the first one fills the pool until it is sent";
  Lease(0).OnProgress();
  Run(11'000);
  EXPECT_EQ(closed, std::vector<std::uint64_t>{0});
  EXPECT_EQ(cluster.Answer<kafka::DescribeDelegationTokenRequest>(1, 3).tokens.size(), 200U);
}

TEST_F(FetchMemoryTest, AReadInFlightCounts) {
  partition->hold_reads = true;
  Ask(1);
  partition->hold_reads = false;
  const auto second = Ask(2);
  EXPECT_EQ(Batches(second), -1);
  partition->held_reads.front().second({.error = KafkaError::kKafkaStorageError});
  Run(1);
  EXPECT_EQ(Batches(second), 2);
}

TEST_F(FetchMemoryTest, WholeBlocksCountUntilCopiesAreWorthIt) {
  partition->batches = {partition->batches[0].Sub(0, 10)};
  for (std::uint64_t id = 0; id < 3; ++id) Ask(id);
  EXPECT_EQ(Charged(), 2010U);
}

TEST_F(FetchMemoryTest, ParkedFetchesHoldHalfOfAPool) {
  partition->batches.resize(1);
  request.min_bytes = 5000;
  for (std::uint64_t id = 0; id < 5; ++id) EXPECT_EQ(Batches(Ask(id)), id < 4 ? -1 : 1);
  EXPECT_EQ(Charged(), 5000U);
}

}  // namespace
}  // namespace kronika::broker
