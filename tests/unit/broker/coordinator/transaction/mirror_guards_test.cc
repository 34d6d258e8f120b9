// Safety rule M9: one transactional id, while links come and go.
#include "broker/coordinator/transaction/mirror_guards.h"

#include <gtest/gtest.h>

#include "broker/coordinator/transaction/transitions.h"
#include "metadata/image/link_events.h"

namespace kronika::broker::mirror_guards_test {
namespace {

using enum KafkaError;
using enum TransactionState;
using metadata::MirrorState;
using Kind = PartitionsCall::Kind;
using Producer = ProducerAndEpoch;

constexpr Producer kOwn{7, 0};
constexpr Producer kForeign{500, 4};

class MirrorGuards : public testing::Test {
 protected:
  MirrorGuards() {
    image_.format_version = metadata::kVersionOfLinkEvents;
    image_.next_producer_id = 100;
    AddTopic(kLocal, "local");
    AddTopic(kOffsets, "__consumer_offsets");
  }

  std::shared_ptr<metadata::Topic> AddTopic(const Uuid& id, const std::string& name) {
    const auto topic = std::make_shared<metadata::Topic>(metadata::Topic{.name = name, .id = id});
    image_.topics.Set(id, topic);
    return topic;
  }
  std::shared_ptr<metadata::MirrorLink> AddLink(const Uuid& id) {
    const auto link = std::make_shared<metadata::MirrorLink>();
    image_.mirror_links.Set(id, link);
    image_.skipped_producer_ids.push_back(
        {image_.next_producer_id, image_.next_producer_id + 1000});
    image_.next_producer_id += 1000;
    return link;
  }
  // As by a reversal.
  void CreateLink() {
    link_ = AddLink(kLink);
    topic_ = AddTopic(kOrders, "orders");
    topic_->mirror = {.link = kLink, .source_topic = kOrders, .begins_at = {3}};
    image_.mirrored_topics.Set(kOrders, kLink);
  }
  void EndTopic(MirrorState state) {
    topic_->mirror.value().state = state;
    link_->ended_topics = {"orders"};
    metadata::RecordPartlyEndedLink(image_);
  }
  void EndAndDeleteLink(MirrorState state) {
    topic_->mirror.value().state = state;
    if (state == MirrorState::kFailedOver) metadata::RecordAbandonedLink(image_);
    image_.mirror_links.Erase(kLink);
  }

  TransactionAnswer Ask(TransactionCall call) {
    const KafkaError error = CheckAgainstMirrors(image_, now_, call);
    if (error != kNone) return {.error = error};
    std::visit([&](auto& each) { each.links = FindLinkFacts(image_, now_, call); }, call);
    for (;;) {
      const Transition step = Decide(now_, call, {.fresh_producer_id = now_.known() ? 8 : 7});
      if (step.next) now_ = DecodeTransaction(AsBytes(EncodeTransaction(*step.next))).value();
      if (now_.decided()) now_ = Completed(now_, 1);
      if (step.answer) return *step.answer;
    }
  }
  Producer Init(std::optional<Producer> was = {}) {
    return Ask(InitProducerCall{1000, was}).producer;
  }
  KafkaError Copy(Producer producer, TransactionState state = kCompleteCommit) {
    return Ask(InitProducerCall{1000, producer, state}).error;
  }
  KafkaError Add(Producer producer, const Uuid& topic, Kind kind = Kind::kAddByClient) {
    PartitionsCall call{kind, producer};
    call.partitions.Add({topic, 0}, image_.FindTopic(topic)->name, Index{9});
    return Ask(call).error;
  }
  KafkaError Commit(Producer producer) { return Ask(EndTransactionCall{producer, true}).error; }
  void UseHere() {
    ASSERT_EQ(Init(), kOwn);
    ASSERT_EQ(Add(kOwn, kLocal), kNone);
    ASSERT_EQ(Commit(kOwn), kNone);
  }

  static constexpr Uuid kLink{{1}};
  static constexpr Uuid kOrders{{2}};
  static constexpr Uuid kLocal{{3}};
  static constexpr Uuid kOffsets{{4}};
  static constexpr Uuid kOtherLink{{5}};
  metadata::Image image_;
  std::shared_ptr<metadata::MirrorLink> link_;
  std::shared_ptr<metadata::Topic> topic_;
  StoredTransaction now_;
};

TEST_F(MirrorGuards, ACopyIsInDoubtUntilItsWholeLinkIsPromoted) {
  CreateLink();
  ASSERT_EQ(Copy(kForeign), kNone);
  EndTopic(MirrorState::kPromoted);
  EXPECT_EQ(Add(kForeign, kOrders), kUnknownProducerId);
  EXPECT_EQ(Add(kForeign, kOrders, Kind::kAddByLeader), kTransactionAbortable);
  EXPECT_EQ(Add(kForeign, kOffsets), kProducerFenced);
  EXPECT_EQ(Commit(kForeign), kCoordinatorLoadInProgress);
  EndAndDeleteLink(MirrorState::kPromoted);
  EXPECT_EQ(Add(kForeign, kOrders), kNone);
}

TEST_F(MirrorGuards, AFailoverIsRememberedAfterItsLinkAndBeyondOtherPromotions) {
  CreateLink();
  Copy(kForeign);
  EndAndDeleteLink(MirrorState::kFailedOver);
  CreateLink();
  EndAndDeleteLink(MirrorState::kPromoted);
  EXPECT_EQ(Add(kForeign, kOrders), kUnknownProducerId);
  EXPECT_EQ(Commit(kForeign), kProducerFenced);
  EXPECT_EQ(Add(Init(kForeign), kOrders), kNone);
}

TEST_F(MirrorGuards, AnAbortLiftsTheDoubt) {
  CreateLink();
  Copy(kForeign);
  EndTopic(MirrorState::kPromoted);
  EXPECT_EQ(Ask(EndTransactionCall{kForeign, false}).error, kNone);
  EXPECT_EQ(Commit(kForeign), kInvalidTxnState);
  EXPECT_EQ(Add(kForeign, kOrders), kNone);
}

TEST_F(MirrorGuards, AnEarlierFailoverDoesNotConcernALaterCopy) {
  CreateLink();
  EndAndDeleteLink(MirrorState::kFailedOver);
  CreateLink();
  Copy(kForeign);
  EndAndDeleteLink(MirrorState::kPromoted);
  EXPECT_EQ(Add(kForeign, kOrders), kNone);
}

TEST_F(MirrorGuards, AProducerThatTheSourceTookPastTheFenceIsInDoubt) {
  CreateLink();
  Copy(kForeign, kOngoing);
  EndAndDeleteLink(MirrorState::kFailedOver);
  EXPECT_EQ(Add({500, 5}, kOrders, Kind::kAddByLeader), kTransactionAbortable);
  const Producer next = Ask(EndTransactionCall{{500, 5}, false, true}).producer;
  EXPECT_EQ(Add(next, kOrders, Kind::kAddByLeader), kNone);
}

TEST_F(MirrorGuards, ANewProducerSharesNoEpochWithOneAtTheSource) {
  CreateLink();
  Copy(kForeign);
  EndAndDeleteLink(MirrorState::kFailedOver);
  EXPECT_EQ(Init(), (Producer{8, 0}));
}

TEST_F(MirrorGuards, AProducerThatReturnsWaitsForThePromotionAndGoesOn) {
  UseHere();
  CreateLink();
  EXPECT_EQ(Commit(kOwn), kCoordinatorLoadInProgress);
  EXPECT_EQ(Add(kOwn, kOrders), kCoordinatorLoadInProgress);
  EXPECT_EQ(Add({7, 3}, kOrders, Kind::kAddByLeader), kCoordinatorLoadInProgress);
  ASSERT_EQ(Copy(kOwn), kNone);
  EXPECT_EQ(Commit(kOwn), kCoordinatorLoadInProgress);
  EndAndDeleteLink(MirrorState::kPromoted);
  EXPECT_EQ(Add(kOwn, kOrders), kNone);
}

TEST_F(MirrorGuards, AProducerThatReturnsByAFailoverIsInDoubt) {
  UseHere();
  CreateLink();
  EXPECT_EQ(Add(kOwn, kOffsets), kNone);
  EndTopic(MirrorState::kFailedOver);
  EXPECT_EQ(Add(kOwn, kOrders), kUnknownProducerId);
  EndAndDeleteLink(MirrorState::kFailedOver);
  EXPECT_EQ(Commit(kOwn), kProducerFenced);
}

TEST_F(MirrorGuards, ARefusedPromotionDoesNotLiftTheDoubt) {
  UseHere();
  CreateLink();
  Copy(kOwn);
  EndAndDeleteLink(MirrorState::kFailedOver);
  EXPECT_EQ(Add(kOwn, kOrders), kUnknownProducerId);
}

TEST_F(MirrorGuards, ATransactionThatWasLeftOpenHereDoesNotKeepAPromotionFromFencing) {
  UseHere();
  Add(kOwn, kLocal);
  CreateLink();
  EXPECT_EQ(Copy({7, 1}, kOngoing), kNone);
  EndAndDeleteLink(MirrorState::kPromoted);
  EXPECT_EQ(Add({7, 1}, kOrders), kProducerFenced);
}

TEST_F(MirrorGuards, AProducerThatReturnsEarlyCannotCommitWithATopicThatIsNoMirror) {
  UseHere();
  CreateLink();
  EXPECT_EQ(Add(kOwn, kLocal), kUnknownProducerId);
  EXPECT_EQ(Add(kOwn, kLocal, Kind::kAddByLeader), kTransactionAbortable);
  EXPECT_EQ(Ask(EndTransactionCall{kOwn, false}).error, kNone);
  EXPECT_EQ(Add(kOwn, kLocal), kNone) << "a local producer goes on after one abort";
  EXPECT_EQ(Commit(kOwn), kNone);
}

TEST_F(MirrorGuards, AProducerThatReturnsEarlyCannotCommitOnlyItsOffsets) {
  UseHere();
  CreateLink();
  EXPECT_EQ(Add(kOwn, kOffsets), kNone);
  EXPECT_EQ(Add(kOwn, kLocal), kUnknownProducerId);
  EXPECT_EQ(Commit(kOwn), kCoordinatorLoadInProgress);
}

TEST_F(MirrorGuards, ALocalTransactionGoesOnThroughAReversal) {
  UseHere();
  ASSERT_EQ(Add(kOwn, kLocal), kNone);
  CreateLink();
  EXPECT_EQ(Add(kOwn, kOffsets), kNone);
  EXPECT_EQ(Commit(kOwn), kNone);
}

TEST_F(MirrorGuards, AnIdThatIsUsedBesideALinkIsLeftAlone) {
  UseHere();
  CreateLink();
  topic_->mirror.value().begins_at.clear();
  EXPECT_EQ(Add(kOwn, kLocal), kNone);
  EXPECT_EQ(Commit(kOwn), kNone);
  EXPECT_EQ(Copy(kForeign), kProducerFenced);
  EndAndDeleteLink(MirrorState::kFailedOver);
  EXPECT_EQ(Add(kOwn, kOrders), kNone);
}

TEST_F(MirrorGuards, ASecondLinkBesideAPartlyEndedOneLeavesALocalTransactionAlone) {
  CreateLink();
  EndTopic(MirrorState::kFailedOver);
  UseHere();
  ASSERT_EQ(Add(kOwn, kLocal), kNone);
  AddLink(kOtherLink);
  EXPECT_EQ(Add(kOwn, kOffsets), kNone);
  EXPECT_EQ(Commit(kOwn), kNone);
}

TEST_F(MirrorGuards, AnUpgradeBesideAPartlyEndedLinkLeavesALocalTransactionAlone) {
  image_.format_version = metadata::kVersionOfLinkEvents - 1;
  CreateLink();
  EndTopic(MirrorState::kFailedOver);
  UseHere();
  ASSERT_EQ(Add(kOwn, kLocal), kNone);
  image_.format_version = metadata::kVersionOfLinkEvents;
  EXPECT_EQ(Add(kOwn, kOffsets), kNone);
  EXPECT_EQ(Commit(kOwn), kNone);
}

TEST_F(MirrorGuards, ACommitInDoubtWaitsOnlyUntilItsTransactionTimesOut) {
  UseHere();
  ASSERT_EQ(Add(kOwn, kLocal), kNone);
  CreateLink();
  EndTopic(MirrorState::kFailedOver);
  EXPECT_EQ(Commit(kOwn), kCoordinatorLoadInProgress);
  now_ = Completed(Fence(now_, {}).next.value(), 1);
  EXPECT_EQ(Commit(kOwn), kProducerFenced);
  EXPECT_EQ(Commit({7, 1}), kCoordinatorLoadInProgress) << "it may have that epoch from the source";
  EXPECT_EQ(Add(Init(kOwn), kLocal), kNone);
}

TEST_F(MirrorGuards, AnIdThatWasNotUsedSinceTheLinksCreationTakesTheSourcesProducer) {
  UseHere();
  CreateLink();
  EXPECT_EQ(Copy(kForeign), kNone);
}

TEST_F(MirrorGuards, NothingIsCountedBeforeTheMetadataVersion) {
  image_.format_version = metadata::kVersionOfLinkEvents - 1;
  CreateLink();
  Copy(kForeign);
  EXPECT_EQ(now_.link_events, 0);
  EXPECT_TRUE(UsesUncountedCopy(image_, now_, PartitionsCall{.producer = kForeign}));
}

TEST_F(MirrorGuards, ASwitchHoldsBackOnlyTheBeginningOfATransaction) {
  const auto waits = [&](TransactionState state, const TransactionCall& call) {
    return WaitsForSwitch(image_, {.producer = kOwn, .state = state}, call);
  };
  image_.site_switch.phase = metadata::SwitchPhase::kDraining;
  EXPECT_TRUE(waits(kEmpty, PartitionsCall{.kind = Kind::kAddByClient}));
  EXPECT_TRUE(waits(kPrepareCommit, PartitionsCall{.kind = Kind::kAddByLeader}));
  EXPECT_FALSE(waits(kOngoing, PartitionsCall{.kind = Kind::kAddByLeader}));
  EXPECT_FALSE(waits(kCompleteAbort, PartitionsCall{.kind = Kind::kVerify}));
  EXPECT_FALSE(waits(kCompleteCommit, EndTransactionCall{.commit = true}));
  image_.site_switch.phase = metadata::SwitchPhase::kStandby;
  EXPECT_FALSE(waits(kEmpty, PartitionsCall{.kind = Kind::kAddByClient}));
}

}  // namespace
}  // namespace kronika::broker::mirror_guards_test
