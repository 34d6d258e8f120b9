// The protocol's rules for one transactional id. Every state goes through its record's bytes, as it
// does on its way to another coordinator.
#include "broker/coordinator/transaction/transitions.h"

#include <gtest/gtest.h>

#include "broker/coordinator/transaction/mirror_guards.h"

namespace kronika::broker::transitions_test {
namespace {

using enum KafkaError;
using enum TransactionState;
using Kind = PartitionsCall::Kind;
using Producer = ProducerAndEpoch;

constexpr bool kCommit = true;
constexpr bool kAbort = false;

class Transitions : public testing::Test {
 protected:
  void SetUp() override { ASSERT_EQ(Init().producer, (Producer{7, 0})); }

  void Store(const StoredTransaction& next) {
    now_ = DecodeTransaction(AsBytes(EncodeTransaction(next))).value();
    EXPECT_EQ(now_, next);
    if (!now_.decided()) return;
    decided_ = now_;
    Store(Completed(decided_, 1));
  }
  TransactionAnswer Ask(const TransactionCall& call) {
    Transition step = Decide(now_, call, {});
    if (step.needs_producer_id) step = Decide(now_, call, {.fresh_producer_id = next_id_++});
    if (step.next) Store(*step.next);
    return step.answer ? *step.answer : Ask(call);
  }
  TransactionAnswer Init(std::optional<Producer> was = {}) {
    return Ask(InitProducerCall{1000, was});
  }
  TransactionAnswer Add(Producer producer, Kind kind = Kind::kAddByLeader, int partitions = 1) {
    PartitionsCall call{kind, producer};
    for (int i = 0; i < partitions; ++i) call.partitions.Add({Uuid{{1}}, i}, "t", Index{9});
    return Ask(call);
  }
  TransactionAnswer EndFirst(Producer producer, bool commit) {
    return Ask(EndTransactionCall{producer, commit, false});
  }
  TransactionAnswer EndSecond(Producer producer, bool commit) {
    return Ask(EndTransactionCall{producer, commit, true});
  }
  void TimeOut() { Store(Fence(now_, {.fresh_producer_id = next_id_++}).next.value()); }

  StoredTransaction now_;
  StoredTransaction decided_;
  std::int64_t next_id_ = 7;
};

TEST_F(Transitions, AMirroredProducerGoesOnAndMayRepeatItsLastCommit) {
  const InitProducerCall adopt{1000, Producer{90, 4}, kCompleteCommit};
  EXPECT_EQ(Ask(adopt).error, kProducerFenced) << "the id is in use here";
  now_ = {};
  for (int i = 0; i < 2; ++i) EXPECT_EQ(Ask(adopt).error, kNone);
  EXPECT_EQ(EndFirst({90, 4}, kCommit).error, kNone);
  EXPECT_EQ(EndSecond({90, 3}, kCommit).producer, (Producer{90, 4}));
  EXPECT_EQ(EndFirst({90, 3}, kCommit).error, kProducerFenced);
  EXPECT_EQ(Init(Producer{90, 3}).error, kProducerFenced);
  EXPECT_EQ(Add({90, 4}).error, kNone);
  EXPECT_EQ(Ask(adopt).error, kProducerFenced);
  EXPECT_EQ(EndSecond({90, 4}, kCommit).error, kNone);
  EXPECT_EQ(Ask(adopt).error, kProducerFenced) << "no epoch is lowered";
}

TEST_F(Transitions, AMirroredOpenTransactionEndsAsByATimeout) {
  now_ = {};
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(Ask(InitProducerCall{1000, Producer{90, 4}, kOngoing}).producer, (Producer{90, 5}));
  EXPECT_EQ(Add({90, 4}).error, kProducerFenced);
  EXPECT_EQ(EndFirst({90, 4}, kCommit).error, kProducerFenced);
  EXPECT_EQ(EndSecond({90, 4}, kCommit).error, kInvalidTxnState);
  EXPECT_EQ(Init(Producer{90, 4}).producer, (Producer{90, 5}));
}

TEST_F(Transitions, ALaterPromotionTakesBackTheFenceOfOneThatFailed) {
  const InitProducerCall open{1000, Producer{90, 4}, kOngoing};
  const InitProducerCall committed{1000, Producer{90, 4}, kCompleteCommit};
  now_ = {};
  Ask(open);
  EXPECT_EQ(Ask(committed).producer, (Producer{90, 4}));
  EXPECT_EQ(Add({90, 4}, Kind::kAddByClient).error, kNone);
  TimeOut();
  EXPECT_EQ(Ask(committed).error, kProducerFenced) << "this transaction began here";

  now_ = {};
  Ask(open);
  Init(Producer{90, 4});
  EXPECT_EQ(Ask(committed).error, kProducerFenced) << "the producer has moved here";
}

TEST_F(Transitions, AProducerRecoversIfTheSourceHasTimedItsFencedTransactionOut) {
  now_ = {};
  Ask(InitProducerCall{1000, Producer{90, 4}, kOngoing});
  EXPECT_EQ(Ask(InitProducerCall{1000, Producer{90, 5}, kCompleteAbort}).error, kNone);
  EXPECT_EQ(Init(Producer{90, 4}).producer, (Producer{90, 5}));
}

TEST_F(Transitions, APromotionFencesATransactionThatIsOpenOnBothSides) {
  now_ = {};
  Ask(InitProducerCall{1000, Producer{90, 4}, kCompleteCommit});
  Add({90, 4}, Kind::kAddByClient);
  EXPECT_EQ(Ask(InitProducerCall{1000, Producer{90, 4}, kOngoing}).error, kNone);
  EXPECT_EQ(EndFirst({90, 4}, kCommit).error, kProducerFenced);
}

TEST_F(Transitions, AfterAPartialPromotionNoCommitIsConfirmedThatMayBeAborted) {
  metadata::Image image;
  const auto link = std::make_shared<metadata::MirrorLink>();
  image.mirror_links.Set(Uuid{{1}}, link);
  const InitProducerCall committed{1000, Producer{90, 4}, kCompleteCommit};
  now_ = {};
  Ask(committed);
  EXPECT_TRUE(AwaitsPromotion(image, now_, EndTransactionCall{{90, 4}, kCommit, false}));
  EXPECT_FALSE(AwaitsPromotion(image, now_, EndTransactionCall{{90, 3}, kCommit, true}));
  EXPECT_TRUE(AwaitsPromotion(image, now_, PartitionsCall{.producer = {90, 4}}));
  link->ended_topics = {"promoted"};
  EXPECT_FALSE(AwaitsPromotion(image, now_, PartitionsCall{.producer = {90, 4}}));
  link->ended_topics = {};
  Ask(InitProducerCall{1000, Producer{90, 4}, kOngoing});
  EXPECT_FALSE(KeepsFenceOfPromotion(image, now_, committed));
  link->ended_topics = {"promoted"};
  EXPECT_TRUE(KeepsFenceOfPromotion(image, now_, committed));
}

TEST_F(Transitions, AnIdThatWasCopiedBeforeItsFirstTransactionWaitsLikeOthers) {
  metadata::Image image;
  image.mirror_links.Set(Uuid{{1}}, std::make_shared<metadata::MirrorLink>());
  now_ = {};
  Ask(InitProducerCall{1000, Producer{90, 4}, kEmpty});
  EXPECT_TRUE(AwaitsPromotion(image, now_, PartitionsCall{.producer = {90, 4}}));
  EXPECT_EQ(EndSecond({90, 3}, kAbort).error, kProducerFenced);
  EXPECT_EQ(Init().producer, (Producer{90, 5}));
  EXPECT_FALSE(AwaitsPromotion(image, now_, PartitionsCall{.producer = {90, 5}}));
}

TEST_F(Transitions, AProducerOfAPromotedLinkDoesNotWaitForAnotherLink) {
  metadata::Image image;
  const auto promoted = std::make_shared<metadata::MirrorLink>();
  const auto topic = std::make_shared<metadata::Topic>();
  promoted->state = metadata::LinkState::kEnded;
  topic->id = Uuid{{3}};
  topic->mirror = {.link = Uuid{{1}}, .state = metadata::MirrorState::kPromoted};
  image.mirror_links.Set(Uuid{{1}}, promoted);
  image.mirror_links.Set(Uuid{{2}}, std::make_shared<metadata::MirrorLink>());
  image.topics.Set(topic->id, topic);
  now_ = {};
  Ask(InitProducerCall{1000, Producer{90, 4}, kCompleteCommit});
  PartitionsCall add{.producer = {90, 4}};
  EXPECT_TRUE(AwaitsPromotion(image, now_, add)) << "the id may be of the other link";
  add.partitions.Add({topic->id, 0}, "orders", Index{9});
  EXPECT_FALSE(AwaitsPromotion(image, now_, add));
  image.mirror_links.Erase(Uuid{{1}});
  EXPECT_FALSE(AwaitsPromotion(image, now_, add)) << "its link has been deleted";
  topic->mirror = {.link = Uuid{{2}}};
  EXPECT_TRUE(AwaitsPromotion(image, now_, add));
}

TEST_F(Transitions, ALinkShowsThatItWasFailedOverAsAWhole) {
  metadata::Image image;
  const auto link = std::make_shared<metadata::MirrorLink>();
  const auto topic = std::make_shared<metadata::Topic>();
  link->id = Uuid{{1}};
  topic->id = Uuid{{2}};
  topic->name = "orders";
  topic->mirror = {.link = link->id, .state = metadata::MirrorState::kFailedOver};
  image.mirror_links.Set(link->id, link);
  image.topics.Set(topic->id, topic);
  image.mirrored_topics.Set(topic->id, link->id);
  EXPECT_FALSE(HasFailedOverLink(image));
  link->state = metadata::LinkState::kEnded;
  EXPECT_TRUE(HasFailedOverLink(image));
  link->ended_topics = {"orders"};
  EXPECT_FALSE(HasFailedOverLink(image));
}

TEST_F(Transitions, TheFirstVersionKeepsItsEpochAndRepeatsOnlyTheSameEnd) {
  for (const bool commit : {kCommit, kAbort})
    EXPECT_EQ(EndFirst({7, 0}, commit).error, kInvalidTxnState);
  for (const bool commit : {kCommit, kAbort}) {
    EXPECT_EQ(Add({7, 0}, Kind::kAddByClient).error, kNone);
    EXPECT_EQ(EndFirst({7, 0}, commit).error, kNone);
    EXPECT_EQ(decided_.state, commit ? kPrepareCommit : kPrepareAbort);
    EXPECT_FALSE(decided_.second_version);
    EXPECT_EQ(EndFirst({7, 0}, commit).error, kNone);
    EXPECT_EQ(EndFirst({7, 0}, !commit).error, kInvalidTxnState);
  }
}

TEST_F(Transitions, AnEndOfTheSecondVersionWithoutAnOngoingTransaction) {
  struct Row {
    TransactionState state;  // at epoch 1
    std::int16_t epoch;
    bool commit;
    KafkaError error;
    std::int16_t epoch_told = -1;
  };
  const Row rows[] = {{kEmpty, 0, kAbort, kProducerFenced},
                      {kEmpty, 1, kAbort, kNone, 2},
                      {kEmpty, 0, kCommit, kProducerFenced},
                      {kEmpty, 1, kCommit, kInvalidTxnState},
                      {kCompleteAbort, 0, kAbort, kNone, 1},
                      {kCompleteAbort, 1, kAbort, kNone, 2},
                      {kCompleteAbort, 0, kCommit, kInvalidTxnState},
                      {kCompleteAbort, 1, kCommit, kInvalidTxnState},
                      {kCompleteCommit, 0, kAbort, kInvalidTxnState},
                      {kCompleteCommit, 1, kAbort, kNone, 2},
                      {kCompleteCommit, 0, kCommit, kNone, 1},
                      {kCompleteCommit, 1, kCommit, kInvalidTxnState}};
  Add({7, 0});
  const StoredTransaction ongoing = now_;
  for (const Row& row : rows) {
    SCOPED_TRACE(&row - rows);
    now_ = ongoing;
    EndSecond({7, 0}, row.state == kCompleteCommit);
    if (row.state == kEmpty) Init(Producer{7, 0});
    ASSERT_EQ(now_.state, row.state);
    const TransactionAnswer answer = EndSecond({7, row.epoch}, row.commit);
    EXPECT_EQ(answer.error, row.error);
    EXPECT_EQ(answer.producer.epoch, row.epoch_told);
  }
}

TEST_F(Transitions, LateCallsOfTheSecondVersionMissTheNextTransaction) {
  Add({7, 0});
  const Producer next = EndSecond({7, 0}, kAbort).producer;
  EXPECT_EQ(Add({7, 0}).error, kProducerFenced);
  Add(next);
  EXPECT_EQ(EndSecond({7, 0}, kAbort).error, kProducerFenced);
  EXPECT_EQ(Init(Producer{7, 0}).error, kProducerFenced);
  EXPECT_EQ(now_.state, kOngoing);
}

TEST_F(Transitions, ANewProducerAbortsTheOpenTransactionAndFencesItsOwner) {
  Add({7, 0}, Kind::kAddByClient);
  EXPECT_EQ(Init().producer, (Producer{7, 2}));
  EXPECT_EQ(decided_.state, kPrepareAbort);
  EXPECT_EQ(decided_.producer, (Producer{7, 1}));
  EXPECT_EQ(EndFirst({7, 0}, kCommit).error, kProducerFenced);
  EXPECT_EQ(Init(Producer{7, 0}).error, kProducerFenced);
  EXPECT_EQ(Add({8, 2}).error, kInvalidProducerIdMapping);
}

TEST_F(Transitions, AFencedProducerDoesNotTakeItsSuccessorsCommitForItsOwn) {
  Init();
  Add({7, 1}, Kind::kAddByClient);
  EndFirst({7, 1}, kCommit);
  EXPECT_EQ(EndSecond({7, 0}, kCommit).error, kProducerFenced);
  EXPECT_EQ(EndFirst({7, 0}, kCommit).error, kProducerFenced);
}

TEST_F(Transitions, AProducerRecoversFromATimeout) {
  Add({7, 0}, Kind::kAddByClient);
  TimeOut();
  EXPECT_EQ(EndFirst({7, 0}, kCommit).error, kProducerFenced);
  EXPECT_EQ(EndFirst({7, 0}, kAbort).error, kProducerFenced);
  for (int tries = 0; tries < 2; ++tries)
    EXPECT_EQ(Init(Producer{7, 0}).producer, (Producer{7, 1}));
}

TEST_F(Transitions, AResumedTransactionCommitsInTheOtherVersion) {
  Add({7, 0});
  EXPECT_EQ(EndFirst({7, 0}, kCommit).error, kNone);
  EXPECT_FALSE(decided_.second_version) << "its markers must end their own epoch";
  Add({7, 0});
  EndSecond({7, 0}, kCommit);
  EXPECT_EQ(EndFirst({7, 0}, kCommit).error, kNone);
}

TEST_F(Transitions, EveryWayPastTheLastEpochGivesANewIdOnce) {
  const Producer last{7, kLastProducerEpoch};
  now_.producer = last;
  const StoredTransaction idle = now_;
  for (int tries = 0; tries < 3; ++tries) EXPECT_EQ(Init(last).producer, (Producer{8, 0}));

  now_ = idle;
  Add(last);
  const StoredTransaction ongoing = now_;
  for (int tries = 0; tries < 3; ++tries)
    EXPECT_EQ(EndSecond(last, kCommit).producer, (Producer{9, 0}));
  EXPECT_EQ(decided_.producer, (Producer{7, INT16_MAX})) << "markers have the old id";
  EXPECT_EQ(Add(last).error, kInvalidProducerIdMapping);
  EXPECT_EQ(Add({9, 0}).error, kNone);

  now_ = ongoing;
  TimeOut();
  EXPECT_EQ(Init(last).producer, (Producer{10, 0}));

  now_ = ongoing;
  EXPECT_EQ(Init().producer, (Producer{11, 1}));
  EXPECT_EQ(Init(last).error, kProducerFenced);
}

TEST_F(Transitions, AMirroredProducerWaitsForThePromotion) {
  metadata::Image image;
  const EndTransactionCall end{.producer = {7, 0}};
  EXPECT_FALSE(AwaitsPromotion(image, {}, end));
  const auto link = std::make_shared<metadata::MirrorLink>();
  image.mirror_links.Set(Uuid{{1}}, link);
  EXPECT_TRUE(AwaitsPromotion(image, {}, end));
  EXPECT_FALSE(AwaitsPromotion(image, now_, end));
  EXPECT_TRUE(AwaitsPromotion(image, now_, PartitionsCall{.producer = {7, 1}}));
  EXPECT_FALSE(AwaitsPromotion(image, now_, InitProducerCall{1000, Producer{7, 1}, kEmpty}));
  link->state = metadata::LinkState::kEnded;
  EXPECT_FALSE(AwaitsPromotion(image, {}, end));
  link->state = metadata::LinkState::kActive;
  image.next_producer_id = 8;
  EXPECT_FALSE(AwaitsPromotion(image, {}, end)) << "this cluster has assigned the id";
}

TEST_F(Transitions, OnlyPartitionsOfTheOngoingTransactionAreVerified) {
  Add({7, 0}, Kind::kAddByClient);
  EXPECT_EQ(Add({7, 0}, Kind::kVerify, 2).missing, (std::set<PartitionId>{{Uuid{{1}}, 1}}));
  EndFirst({7, 0}, kCommit);
  EXPECT_EQ(Add({7, 0}, Kind::kVerify).missing.size(), 1u);
}

TEST_F(Transitions, ATransactionStaysSmallEnoughToBeDecided) {
  EXPECT_EQ(Add({7, 0}, Kind::kAddByClient, kTransactionBytesMax / 4).error, kPolicyViolation);
  EXPECT_EQ(now_.state, kEmpty);
}

}  // namespace
}  // namespace kronika::broker::transitions_test
