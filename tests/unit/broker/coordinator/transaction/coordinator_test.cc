// The order of a transaction coordinator's records, markers and answers, its timers, and its map.
#include "broker/coordinator/transaction/coordinator.h"

#include <gtest/gtest.h>

#include "broker/coordinator/transaction/peer_payloads.h"
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {
namespace {

const Uuid kTopic{{1}};

class TransactionOrder : public testing::Test {
 protected:
  // The id "a" has an ongoing transaction on partitions 0 and 1, with a timeout of 30 s.
  void SetUp() override {
    Elect();
    ASSERT_EQ(Call(InitProducerCall{30'000}, "a"), "id?");
    coordinator_->OnProducerId("a", 7, now_);
    ASSERT_EQ(Told(), "[Empty]");
    Add(0, 0);
    Add(0, 1);
    ASSERT_EQ(Commit(), "[Ongoing] NONE");
    ASSERT_EQ(Commit(), "NONE NONE");
  }

  void Elect() { coordinator_.emplace(map_, options_, counters_, ++epoch_, now_); }
  std::string Call(TransactionCall call, const std::string& id) {
    coordinator_->Call(1, id, std::move(call), now_);
    return Told();
  }
  std::string Add(std::int16_t epoch, std::int32_t partition) {
    PartitionsCall call{PartitionsCall::Kind::kAddByLeader, {7, epoch}};
    call.partitions.Add({kTopic, partition}, "t", Index{9});
    return Call(call, "a");
  }
  std::string End(bool second_version = true) {
    return Call(EndTransactionCall{{7, 0}, true, second_version}, "a");
  }
  std::string Mark(std::int32_t partition) {
    coordinator_->OnMarked("a", {{kTopic, partition}}, now_);
    return Told();
  }
  void Apply(const std::string& id, const StoredTransaction& state) {
    const std::string value = EncodeTransaction(state);
    EXPECT_TRUE(map_.Apply(AsBytes(EncodeTransactionKey(id)),
                           state.known() ? std::optional(AsBytes(value)) : std::nullopt));
  }
  std::string Commit() {
    for (const auto& proposal : std::exchange(proposed_, {})) {
      for (const auto& state : proposal.states) Apply(proposal.transactional_id, state);
      coordinator_->OnApplied(proposal.id, now_);
    }
    return Told();
  }
  std::string Refuse() {
    for (const auto& proposal : std::exchange(proposed_, {}))
      coordinator_->OnRefused(proposal.id, KafkaError::kNotCoordinator, now_);
    return Told();
  }
  std::string Pass(std::int64_t ms) {
    for (; ms > 0; ms -= 100) {
      now_ = {now_.steady_ms + 100, now_.wall_ms + 100, now_.may_expire};
      if (coordinator_->NextDeadline() <= now_.steady_ms) coordinator_->Tick(now_);
    }
    return Told();
  }

  // A batch in brackets, with "!" if a low disk takes it; markers with their coordinator's epoch;
  // answers, with "?" if a quorum has to confirm them.
  std::string Told() {
    const TransactionOutput output = coordinator_->Take();
    std::string out = output.need_producer_id.empty() ? "" : " id?";
    for (const auto& proposal : output.proposals) {
      proposed_.push_back(proposal);
      out += " [";
      for (const auto& state : proposal.states)
        out.append(state.known() ? Name(state.state) : "gone").append(" ");
      out.back() = ']';
      if (proposal.ends_transaction) out += '!';
    }
    for (const auto& order : output.markers)
      out.append(order.marker.commit ? " commit@" : " abort@")
          .append(std::to_string(order.marker.coordinator_epoch));
    for (const auto& answer : output.answers)
      out.append(" ").append(Name(answer.error)).append(answer.committed ? "" : "?");
    return out.erase(0, 1);
  }

  TransactionMap map_;
  TransactionOptions options_{
      .id_expiration_ms = 20'000, .id_check_interval_ms = 5000, .waiting_max = 3};
  TransactionCounters counters_;
  CoordinatorTime now_{.steady_ms = 0, .wall_ms = 1'700'000'000'000};
  std::int32_t epoch_ = 0;
  std::optional<TransactionCoordinator> coordinator_;
  std::vector<TransactionProposal> proposed_;
};

TEST_F(TransactionOrder, ACommitShowsFromItsCallToItsLastMarker) {
  const std::uint64_t before = coordinator_->Commits().decisions;
  End();
  EXPECT_TRUE(coordinator_->Commits().deciding);
  Commit();
  EXPECT_FALSE(coordinator_->Commits().deciding);
  EXPECT_EQ(coordinator_->Commits().decisions, before + 1);
  Mark(0);
  EXPECT_EQ(coordinator_->Commits().unmarked_topics, std::set<std::string>{"t"});
  Mark(1);
  EXPECT_TRUE(coordinator_->Commits().unmarked_topics.empty());
}

TEST_F(TransactionOrder, MarkersFollowTheCommittedDecision) {
  ASSERT_EQ(End(), "[PrepareCommit]!");
  EXPECT_EQ(Refuse(), "NOT_COORDINATOR?");
  EXPECT_EQ(End(), "[PrepareCommit]!");
  EXPECT_EQ(Commit(), "commit@1 NONE");
  EXPECT_EQ(Mark(1), "");
  EXPECT_EQ(Mark(0), "[CompleteCommit]!");
}

TEST_F(TransactionOrder, ANewCoordinatorSendsAllMarkersAgain) {
  End();
  Commit();
  Mark(0);
  Elect();
  ASSERT_EQ(Pass(100), "commit@2");
  EXPECT_EQ(counters_.resumed, 1u);
  EXPECT_EQ(Mark(1), "");
  EXPECT_EQ(Mark(0), "[CompleteCommit]!");
}

TEST_F(TransactionOrder, TheNextTransactionWaitsForTheMarkersAndSharesTheirBatch) {
  Pass(29'000);
  End();
  Commit();
  for (const int partition : {0, 1, 2}) EXPECT_EQ(Add(1, partition), "");
  EXPECT_EQ(Add(1, 3), "CONCURRENT_TRANSACTIONS?");
  Mark(0);
  EXPECT_EQ(Mark(1), "[CompleteCommit Ongoing]!");
  EXPECT_EQ(Commit(), "NONE NONE NONE");
  EXPECT_EQ(Add(1, 2), "NONE?");
  EXPECT_EQ(Pass(29'000), "") << "it has a timeout of its own";
}

TEST_F(TransactionOrder, ACallThatWaitedTooLongIsSentAwayAndNotCarriedOut) {
  End();
  Commit();
  Add(1, 0);
  Mark(0);
  EXPECT_EQ(Pass(2000), "CONCURRENT_TRANSACTIONS?");
  TransactionGauges gauges;
  coordinator_->AddTo(gauges, now_);
  EXPECT_EQ(gauges.markers_pending, 1u);
  EXPECT_EQ(gauges.overdue_ms, 2000);
  EXPECT_EQ(Mark(1), "[CompleteCommit]!");
}

TEST_F(TransactionOrder, ARepeatedEndDoesNotWaitBehindTheNextTransaction) {
  End(false);
  Commit();
  Add(0, 0);
  EXPECT_EQ(End(false), "NONE?");
  Mark(0);
  EXPECT_EQ(Mark(1), "[CompleteCommit Ongoing]!");
}

TEST_F(TransactionOrder, ANewProducerIsAnsweredAfterTheOldTransactionsMarkers) {
  EXPECT_EQ(Call(InitProducerCall{1000}, "a"), "[PrepareAbort]!");
  EXPECT_EQ(Commit(), "abort@1");
  Mark(0);
  EXPECT_EQ(Mark(1), "[CompleteAbort Empty]!");
  EXPECT_EQ(Commit(), "NONE");
}

TEST_F(TransactionOrder, ATimeoutOutlastsElectionsAndRefusedRecords) {
  EXPECT_EQ(Pass(25'000), "") << "an id with an open transaction does not expire";
  Elect();
  EXPECT_EQ(Pass(5000), "");
  EXPECT_EQ(Pass(10'000), "[PrepareAbort]!");
  Refuse();
  EXPECT_EQ(Pass(1000), "[PrepareAbort]!");
  EXPECT_EQ(Commit(), "abort@2");
  EXPECT_EQ(counters_.timeouts, 1u);
  Mark(0);
  Mark(1);
  Refuse();
  EXPECT_EQ(Pass(1000), "[CompleteAbort]!");
}

TEST_F(TransactionOrder, AStartInTheFutureDoesNotPutOffTheTimeout) {
  now_.wall_ms -= 86'400'000;
  Elect();
  EXPECT_EQ(Pass(41'000), "[PrepareAbort]!");
}

TEST_F(TransactionOrder, UnusedIdsExpireAndMakeRoom) {
  for (int i = 0; i < 500; ++i)
    Apply(std::to_string(i), {.producer = {100 + i, 0}, .updated_ms = now_.wall_ms});
  options_.map_bytes_max = map_.bytes();
  Elect();
  EXPECT_EQ(Call(InitProducerCall{1000}, "b"), "POLICY_VIOLATION?");
  EXPECT_EQ(Pass(19'000), "");
  Pass(7000);
  Commit();
  EXPECT_EQ(map_.ids().size(), 1u);
  EXPECT_EQ(Call(EndTransactionCall{{100, 0}}, "0"), "INVALID_PRODUCER_ID_MAPPING?");
  EXPECT_EQ(Call(InitProducerCall{1000}, "b"), "id?");
  coordinator_->OnProducerId("b", -1, now_);
  EXPECT_EQ(Told(), "COORDINATOR_NOT_AVAILABLE?");
}

TEST_F(TransactionOrder, NoIdExpiresWhileTheGateRefuses) {
  Apply("unused", {.producer = {100, 0}, .updated_ms = now_.wall_ms});
  Elect();
  for (const bool may_expire : {false, true}) {
    now_.may_expire = may_expire;
    Pass(26'000);
    Commit();
    EXPECT_EQ(map_.ids().contains("unused"), !may_expire);
  }
}

TEST_F(TransactionOrder, TheMapComesBackFromItsPairs) {
  const std::string key = EncodeTransactionKey("a");
  map_.TakeChanges();
  map_.ChangesLost();
  const std::string value = map_.TakeChanges().at(key).value();
  EXPECT_TRUE(map_.TakeChanges().empty());
  TransactionMap loaded;
  for (std::size_t size = 0; size < value.size(); ++size)
    EXPECT_FALSE(loaded.Apply(AsBytes(key), AsBytes(value).first(size)));
  ASSERT_TRUE(loaded.Apply(AsBytes(key), AsBytes(value)));
  EXPECT_EQ(loaded.ids(), map_.ids());
  map_.Clear();
  EXPECT_EQ(map_.Keys(), std::vector{key});
  EXPECT_EQ(map_.TakeChanges().at(key), std::nullopt);
}

TEST_F(TransactionOrder, CallsBetweenBrokersThatAreCutShortAreRefused) {
  const TransactionPartitions& partitions = map_.Find("a").partitions;
  const Slice confirm = ToPayload<ConfirmPayload>({"a", {.partitions = partitions}});
  EXPECT_EQ(DecodePayload<ConfirmPayload>(confirm.bytes()).value().call.partitions, partitions);
  for (std::size_t size = 0; size < confirm.size(); ++size)
    EXPECT_FALSE(DecodePayload<ConfirmPayload>(confirm.bytes().first(size)));
  const Slice markers = ToPayload<MarkersPayload>({.targets = {{{kTopic, 1}, 5}}});
  for (std::size_t size = 0; size < markers.size(); ++size)
    EXPECT_FALSE(DecodePayload<MarkersPayload>(markers.bytes().first(size)));
}

}  // namespace
}  // namespace kronika::broker
