// What a link does about the differences between two fake clusters (safety rules M5 and M10).
#include "metadata/controller/mirrors/mirror_changes.h"
#include "proto/kafka/describe_producers.h"
#include "services/mirror/control/comparison_reads.h"
#include "tests/unit/cmd/mirror_link_rig.h"

namespace kronika::mirror::control::link_test {
namespace {

TEST_F(MirrorLinkWork, HeldOffsetsNameTheirPartitionAndBecomeAProblem) {
  Round();
  Round();
  EXPECT_TRUE(Mentions(Progress().notes, "wait for t-0 (open transaction at offset 5)"));
  EXPECT_EQ(Progress().problems, Lines{});
  EXPECT_TRUE(Mentions(Progress(kOffsetsHoldMaxMs).problems, "t-0 (open transaction"));
  const std::int64_t since_ms = Progress().hold.value().since_ms;
  copy_.copied_end = 6;
  Round();
  EXPECT_TRUE(Mentions(Progress().notes, "t-0 (not caught up)"));
  EXPECT_EQ(Progress().hold.value().since_ms, since_ms);
  copy_.stable_offset = 10;
  EXPECT_EQ(Round(), Lines{"commit 7"});
  EXPECT_FALSE(Progress().hold);
}

TEST_F(MirrorLinkWork, ARecreatedTopicHoldsOffsetsBeforeAndAfterItsCopyStops) {
  source_.topic_id = Uuid{{2}};
  Round();
  EXPECT_TRUE(Mentions(Progress().notes, "t-0 (recreated at the source)"));
  source_.topics.clear();
  copy_.stop = broker::MirrorStop::kTopicRecreated;
  const auto holders = FindHolders(Gather("").value(), {});
  ASSERT_EQ(holders.size(), 1U);
  EXPECT_EQ(holders.front().cause, "stopped");
}

TEST_F(MirrorLinkWork, OffsetsAreRemovedOnlyIfTheSourceConfirmsThatItLacksThem) {
  has_group_here_ = true;
  source_.Serve<kafka::ListGroupsRequest>([](const auto&, auto&) {});
  const auto removes = [this] {
    Promotion();
    return Mentions(writes_, "remove g");
  };
  EXPECT_FALSE(removes()) << "the listing has only missed the group";
  source_.committed = -1;
  source_.group_error = KafkaError::kGroupAuthorizationFailed;
  EXPECT_FALSE(removes()) << "the source hides the group";
  source_.group_error = KafkaError::kNone;
  EXPECT_TRUE(removes());
}

TEST_F(MirrorLinkWork, ARoundTriesARemovalOnceAndThenNamesTheGroup) {
  copy_.stable_offset = 10;
  has_group_here_ = true;
  source_.committed = -1;
  EXPECT_EQ(Round(), Lines{"remove g"});
  EXPECT_EQ(Progress().notes, Lines{});
  EXPECT_EQ(Round(), Lines{});
  EXPECT_TRUE(Mentions(Progress().notes, "consumer group g"));
}

TEST_F(MirrorLinkWork, TheOffsetsOfATopicThatTheSourceDeletedStay) {
  has_group_here_ = true;
  source_.committed = -1;
  source_.topics.clear();
  EXPECT_EQ(Round(), Lines{});
  EXPECT_TRUE(Mentions(Progress().problems, "deleted or recreated t"));
}

TEST_F(MirrorLinkWork, ALossNeedsConsentAndIsThenNamed) {
  copy_.lost_records = 3;
  EXPECT_TRUE(Mentions(Promotion(/*dry_run=*/true).refusals, "--accept-loss"));
  ExpectRefusal("t-0 (3)");
  accept_loss_ = true;
  EXPECT_TRUE(Mentions(Promotion().notes, "t-0 (3)"));
  EXPECT_EQ(writes_.back(), "end");
}

TEST_F(MirrorLinkWork, ATopicThatIsRecreatedAfterItsMirrorIsALoss) {
  SetState(MirrorState::kFailedOver);
  link_.ended_topics = {"t"};
  source_.topic_id = Uuid{{2}};
  ExpectRefusal("recreated t after the mirror ended");
  link_.state = metadata::LinkState::kEnded;
  Round();
  EXPECT_TRUE(Mentions(Progress().problems, "recreated t"));
  source_.epoch += 1 << 20;
  Round();
  EXPECT_EQ(Progress().problems, Lines{}) << "a reversal has copied it anew";
}

TEST_F(MirrorLinkWork, ADryRunRefusesOffsetMetadataThatIsTooLong) {
  source_.commit_metadata = "äöüß";
  EXPECT_EQ(Promotion(/*dry_run=*/true).refusals, Lines{});
  source_.commit_metadata = "12345";
  EXPECT_TRUE(Mentions(Promotion(/*dry_run=*/true).refusals, "metadata of consumer group g"));
  ExpectRefusal("metadata of consumer group g");
}

TEST_F(MirrorLinkWork, TheLastComparisonOutlastsTheSource) {
  source_.topics = {"__consumer_offsets", "__heartbeats", "excluded", "t"};
  link_.topics.exclude = {"ex.*"};
  link_.groups.exclude = {"g"};
  link_.copies_quotas = false;
  image_.acls.Add({.name = "t", .principal = "User:local"});
  Round();
  source_.cluster = "another";
  Round();
  const Lines notes = Progress().notes;
  for (const char* text : {"User:local", "topic selection: excluded", "contains __: __heartbeats",
                           "group selection: g", "options: quotas"})
    EXPECT_TRUE(Mentions(notes, text)) << text;
  EXPECT_EQ(notes.size(), 5U);
}

TEST_F(MirrorLinkWork, AReservedNameIsFollowedOnlyIfAnExpressionAsksForIt) {
  source_.topics = {"__consumer_offsets", "__heartbeats", "t"};
  link_.topics.include = {".*"};
  EXPECT_EQ(Round(), Lines{});
  link_.topics.include.emplace_back("__.*");
  EXPECT_EQ(Round(), Lines{"follow __heartbeats"});
}

TEST_F(MirrorLinkWork, AQuotaFollowsTheSourceOnlyIfTheLinkOwnsOrAdoptsIt) {
  const metadata::QuotaKey key{{.user = "u"}};
  image_.quotas.Set(key, 1);
  const client::ClusterInfo source = to_source_.Describe(std::nullopt).value();
  SourceSettings settings{.quotas = client::Quotas{{key, 2}}};
  Sides sides{.link = link_, .source = source, .image = image_, .settings = &settings};
  const auto kind = [&] { return Compare(sides).value().at(0).kind; };
  EXPECT_EQ(kind(), DifferenceKind::kQuotaDiffers);
  sides.reverses = true;
  EXPECT_EQ(kind(), DifferenceKind::kSettingPending);
  settings.quotas->clear();
  EXPECT_EQ(kind(), DifferenceKind::kQuotaOnlyHere);
  image_.mirrored_quotas.Set(key, link_.id);
  EXPECT_EQ(kind(), DifferenceKind::kSettingPending);
}

TEST_F(MirrorLinkWork, TopicPoliciesThatDifferAreNamedAndDoNotDelayAPromotion) {
  const auto key = [](const std::string& name) { return "kronika.topic.policy." + name; };
  for (const char* name : {"changed", "equal", "here"})
    image_.broker_configs.Set({"", key(name)}, "replicas 3");
  image_.broker_configs.Set({"", "log.retention.ms"}, "1");
  const client::ClusterInfo source = to_source_.Describe(std::nullopt).value();
  SourceSettings settings;
  const Sides sides{.link = link_, .source = source, .image = image_, .settings = &settings};
  EXPECT_EQ(Compare(sides).value(), Differences{}) << "the source's policies were not read";
  settings.topic_policies = metadata::ConfigMap{
      {key("changed"), "replicas 2"}, {key("equal"), "replicas 3"}, {key("there"), "replicas 3"}};
  const Differences expected = {{DifferenceKind::kPolicyDiffers, key("changed")},
                                {DifferenceKind::kPolicyDiffers, key("there")},
                                {DifferenceKind::kPolicyOnlyHere, key("here")}};
  EXPECT_EQ(Compare(sides).value(), expected);
  for (const Difference& each : expected) EXPECT_EQ(EffectOf(each.kind), Effect::kStays);
  EXPECT_EQ(
      DescribeDifferences({{DifferenceKind::kPolicyOnlyHere, "p"}}, Effect::kStays),
      std::vector<std::string>{"these topic policies exist only in the mirroring cluster: p"});
}

TEST_F(MirrorLinkWork, DeletionHereIsOfferedOnlyAfterAFailoverOfOneTopic) {
  link_.ended_topics = {"t"};
  source_.topic_id = Uuid{{2}};
  const auto offers_deletion = [this] {
    Round();
    EXPECT_TRUE(Mentions(Progress().problems, "delete the topic at the source"));
    return Mentions(Progress().problems, "delete the old topic here, which discards");
  };
  SetState(MirrorState::kPromoted);
  EXPECT_FALSE(offers_deletion());
  SetState(MirrorState::kFailedOver);
  EXPECT_TRUE(offers_deletion());
  link_.state = metadata::LinkState::kEnded;
  source_.cluster = "another";
  EXPECT_FALSE(offers_deletion()) << "in the last known differences";
  source_.cluster = "source";
  EXPECT_FALSE(offers_deletion());
}

TEST_F(MirrorLinkWork, ADenyRuleStaysWhileItRestrictsAnAllowRuleThatOnlyWeHave) {
  const metadata::Acl deny{.name = "pay",
                           .principal = "User:u",
                           .operation = metadata::Operation::kDescribe,
                           .permission = Permission::kDeny};
  const auto is_kept = [&](const metadata::Acl& allow) {
    image_.acls = {};
    image_.acls.Add(deny);
    image_.acls.Add(allow);
    const bool kept = !Mentions(Round(), "remove pay");
    EXPECT_EQ(Mentions(Progress().notes, "removed these DENY rules"), kept);
    return kept;
  };
  image_.mirrored_acls.Set(deny, link_.id);
  const metadata::Acl prefixed{
      .pattern = metadata::PatternType::kPrefixed, .name = "p", .principal = "User:*"};
  EXPECT_TRUE(is_kept(prefixed));
  EXPECT_TRUE(
      is_kept({.name = "*", .principal = "User:u", .operation = metadata::Operation::kRead}));
  EXPECT_FALSE(
      is_kept({.name = "*", .principal = "User:u", .operation = metadata::Operation::kCreate}));
  EXPECT_FALSE(is_kept({.name = "pay", .principal = "User:v"}));
  EXPECT_FALSE(is_kept({.name = "p", .principal = "User:u"}));
  image_.mirrored_acls.Set(prefixed, link_.id);
  EXPECT_FALSE(is_kept(prefixed)) << "the link removes both";
}

TEST_F(MirrorLinkWork, ASkippedQuotaKeepsItsLastValue) {
  const metadata::QuotaKey key{{.user = "u"}};
  image_.quotas.Set(key, 1);
  image_.mirrored_quotas.Set(key, link_.id);
  SourceSettings settings{.quotas = client::Quotas(), .skipped_quotas = {key}};
  Session session{link_, to_source_, to_local_, *this};
  CopySettings(session, settings, rounds_.copied_configs());
  EXPECT_EQ(writes_, Lines{});
  settings.skipped_quotas.clear();
  CopySettings(session, settings, rounds_.copied_configs());
  EXPECT_EQ(writes_.size(), 1U);
}

TEST_F(MirrorLinkWork, ARecreatedTopicIsCopiedAlthoughItsNameHasTheEpochsOfADrill) {
  link_.ended_topics = {"t"};
  source_.topic_id = Uuid{{2}};
  image_ = {};
  source_.epoch += 2 << 20;
  link_.ended_floors = {{"t", Term{3 + (3 << 20)}}};
  EXPECT_EQ(Round(), Lines{"follow t"});
  EXPECT_EQ(Progress().problems, Lines{});
}

TEST_F(MirrorLinkWork, TheReversedCopyOfADeletedTopicIsNamedAndNotCopiedBack) {
  link_.ended_topics = {"t"};
  link_.ended_floors = {{"t", Term{3 + (1 << 20)}}};
  source_.topic_id = Uuid{{2}};
  image_ = {};
  source_.epoch += 2 << 20;
  EXPECT_EQ(Round(), Lines{});
  EXPECT_TRUE(Mentions(Progress().problems, "deleted t after a reversal"));
  ExpectRefusal("--accept-loss");
}

TEST_F(MirrorLinkWork, AnEndedTopicThatAnotherLinkCopiesIsNoRecreation) {
  metadata::Topic topic = *image_.FindTopic("t");
  source_.topic_id = Uuid{{2}};
  topic.mirror = metadata::TopicMirror{.link = Uuid{{8}}, .source_topic = source_.topic_id};
  image_.topics.Set(topic.id, std::make_shared<metadata::Topic>(topic));
  link_.ended_topics = {"t"};
  const client::ClusterInfo source = to_source_.Describe(std::nullopt).value();
  const Differences found = Compare({.link = link_, .source = source, .image = image_}).value();
  EXPECT_TRUE(found.empty());
}

TEST_F(MirrorLinkWork, TheDifferencesOfAPartThatCannotBeReadStay) {
  image_.acls.Add({.name = "t", .principal = "User:local"});
  has_group_here_ = true;
  source_.committed = -1;
  Round();
  Round();
  const Lines known = Progress().notes;
  EXPECT_TRUE(Mentions(known, "User:local") && Mentions(known, "consumer group g"));
  source_.acl_error = KafkaError::kClusterAuthorizationFailed;
  source_.Serve<kafka::ListGroupsRequest>(
      [](const auto&, auto& out) { out.error_code = KafkaError::kClusterAuthorizationFailed; });
  Round();
  EXPECT_EQ(Progress().notes, known);
  source_.acl_error = KafkaError::kNone;
  image_.acls = {};
  Round();
  EXPECT_FALSE(Mentions(Progress().notes, "User:local"));
}

TEST_F(MirrorLinkWork, ARemovalStopsInTimeAndReturnsTheRest) {
  source_.committed = -1;
  GroupOffsets groups;
  for (const char* name : {"a", "b", "c"})
    groups[{name, client::GroupKind::kConsumer}][{"t", 0}] = {.offset = 7};
  Session session{link_, to_source_, to_local_, *this};
  const GroupOffsets left = RemoveCopiedOffsets(session, groups, client::Now()).value();
  EXPECT_EQ(writes_, Lines{"remove a"});
  EXPECT_EQ(left.size(), 2U);
  EXPECT_TRUE(RemoveCopiedOffsets(session, left, client::Moment::max()).value().empty());
  EXPECT_EQ(writes_.size(), 3U);
}

TEST_F(MirrorLinkWork, ManyRemovalsAreConfirmedInBatches) {
  int requests = 0;
  source_.Serve<kafka::FindCoordinatorRequest>([&](const auto& in, auto& out) {
    ++requests;
    for (const auto& key : in.coordinator_keys)
      out.coordinators.push_back({.key = std::string(key), .node_id = 1});
  });
  source_.Serve<kafka::OffsetFetchRequest>([&](const auto& in, auto& out) {
    ++requests;
    for (const auto& each : in.groups) {
      auto& group = out.groups.emplace_back();
      group.group_id = each.group_id;
      if (each.group_id == "g7") group.error_code = KafkaError::kGroupAuthorizationFailed;
      const std::int64_t offset = each.group_id == "g8" ? 5 : -1;
      group.topics.push_back({.name = "t", .partitions = {{.committed_offset = offset}}});
    }
  });
  GroupOffsets groups;
  for (int i = 0; i < 100; ++i)
    groups[{"g" + std::to_string(i), client::GroupKind::kConsumer}][{"t", 0}] = {.offset = 7};
  Session session{link_, to_source_, to_local_, *this};
  EXPECT_TRUE(RemoveCopiedOffsets(session, groups, client::Moment::max()).value().empty());
  EXPECT_EQ(writes_.size(), 98U);
  for (const char* kept : {"remove g7", "remove g8"})
    EXPECT_EQ(std::ranges::count(writes_, kept), 0);
  EXPECT_EQ(requests, 5) << "one lookup, two batches, and both again for the group with an error";
}

TEST_F(MirrorLinkWork, APromotionAnnouncesRemovalsAndSkipsGroupsThatAreKnownToBeLocal) {
  has_group_here_ = true;
  source_.committed = -1;
  EXPECT_TRUE(Mentions(Promotion(/*dry_run=*/true).notes, "will remove those that are copies"));
  EXPECT_EQ(Round(), Lines{"remove g"});
  EXPECT_FALSE(Mentions(Promotion(/*dry_run=*/true).notes, "will remove"));
  EXPECT_TRUE(Mentions(Promotion().notes, "consumer group g"));
  EXPECT_FALSE(Mentions(writes_, "remove g"));
}

TEST_F(MirrorLinkWork, LateRecordsNeedConsentWhenTheWholeLinkEnds) {
  SetState(MirrorState::kPromoted);
  link_.ended_topics = {"t"};
  source_.end = 12;
  EXPECT_TRUE(Mentions(Promotion(/*dry_run=*/true).refusals, "--accept-loss"));
  ExpectRefusal("t-0 (offsets 10 to 11)");
  accept_loss_ = true;
  EXPECT_TRUE(Mentions(Promotion().notes, "t-0 (offsets 10 to 11)"));
}

TEST_F(MirrorLinkWork, APromotionReadsLateRecordsOnce) {
  SetState(MirrorState::kPromoted);
  link_.ended_topics = {"t"};
  int reads = 0;
  source_.Serve<kafka::ListOffsetsRequest>([&](const auto&, auto& out) {
    ++reads;
    out.topics.push_back({.name = "t", .partitions = {{.offset = 10}}});
  });
  EXPECT_EQ(Promotion().refusals, Lines{});
  EXPECT_EQ(reads, 1);
}

TEST_F(MirrorLinkWork, AnUnreadableEndIsNoProofThatNothingIsLate) {
  SetState(MirrorState::kPromoted);
  link_.ended_topics = {"t"};
  source_.end = -1;
  EXPECT_TRUE(Mentions(Promotion(/*dry_run=*/true, client::Now()).refusals, "late records in t-0"));
  accept_loss_ = true;
  EXPECT_EQ(Promotion().refusals, Lines{});
}

// The source's "x" has the producer id 9, and a transaction that is open in "t".
class MirrorProducers : public MirrorLinkWork {
 protected:
  using enum DifferenceKind;

  MirrorProducers() {
    source_.Serve<kafka::DescribeProducersRequest>([](const auto&, auto& out) {
      auto& active = out.topics.emplace_back().partitions.emplace_back().active_producers;
      for (const std::int64_t id : {3, 9, 5000}) active.push_back({.producer_id = id});
    });
  }
  Differences Restarts(std::set<std::string> only = {}) {
    Session session{link_, to_source_, to_local_, *this};
    auto out = ReadAndCompare(session, {.only = std::move(only), .reads_producers = true}).value();
    EXPECT_EQ(session.problems, Lines{});
    std::erase_if(out, [](const auto& each) { return EffectOf(each.kind) != Effect::kRestarts; });
    return out;
  }
};

TEST_F(MirrorProducers, AnOpenTransactionDiffersIfItWritesToAComparedTopic) {
  EXPECT_EQ(Restarts(), (Differences{{kOpenTransaction, "x"}}));
  EXPECT_EQ(Restarts({"t"}).size(), 1U);
  EXPECT_EQ(Restarts({"other"}), Differences{});
  source_.transaction = "CompleteCommit";
  EXPECT_EQ(Restarts(), Differences{});
}

TEST_F(MirrorProducers, IdsThatBothClustersHaveDiffer) {
  source_.transaction = "CompleteCommit";
  UseProducerIds(1000, 8);
  EXPECT_EQ(Restarts(), (Differences{{kTransactionalIdCollides, "x"},
                                     {kProducerIdCollides, "3"},
                                     {kProducerIdCollides, "9"}}));
  UseProducerIds(1000, 9);
  EXPECT_EQ(Restarts(), (Differences{{kProducerIdCollides, "3"}})) << "the same producer returns";
  UseProducerIds(2, 1);
  EXPECT_EQ(Restarts(), (Differences{{kTransactionalIdInUse, "x"}}));
}

TEST_F(MirrorProducers, APromotionAndItsDryRunsNameWhatTheComparisonFinds) {
  UseProducerIds(1000, 8);
  Lines lines = DescribeDifferences(Restarts(), Effect::kRestarts);
  ASSERT_EQ(lines.size(), 3U);
  source_.reads_until_write = 1;
  EXPECT_EQ(Promotion(/*dry_run=*/true).notes, lines) << "of a refusal";
  source_.end = 10;
  for (const bool dry_run : {true, false}) {
    const broker::PromotionResponse response = Promotion(dry_run);
    EXPECT_TRUE(Mentions(response.notes, lines[0]) && Mentions(response.notes, lines[1]));
    EXPECT_EQ(response.forgotten_producers, (std::vector<std::int64_t>{3, 9}));
  }
}

TEST_F(MirrorProducers, OnlyTheCoordinatorKnowsWhetherAnIdInUseIsCopied) {
  UseProducerIds(2, 1);
  EXPECT_TRUE(Mentions(Promotion(/*dry_run=*/true).notes, "have another producer here"));
  EXPECT_FALSE(Mentions(Promotion().notes, "another producer"));
  local_.Serve<kafka::InitProducerIdRequest>(
      [](const auto&, auto& out) { out.error_code = KafkaError::kProducerFenced; });
  const broker::PromotionResponse response = Promotion();
  EXPECT_TRUE(
      Mentions(response.notes, "are not copied; restart their producers when they move: x"));
  EXPECT_EQ(response.transactional_ids, 0);
}

TEST_F(MirrorProducers, ARoundListsNoTransactionalIds) {
  int listings = 0;
  source_.Serve<kafka::ListTransactionsRequest>([&](const auto&, auto&) { ++listings; });
  Round();
  EXPECT_EQ(listings, 0);
  Restarts();
  EXPECT_EQ(listings, 1);
}

}  // namespace
}  // namespace kronika::mirror::control::link_test
