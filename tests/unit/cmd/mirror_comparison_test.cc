// What a link does about the differences between two fake clusters (safety rules M5 and M10).
#include "broker/rpc/payload_fields.h"
#include "metadata/controller/mirror_changes.h"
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
  image_.format_version = metadata::kVersionOfMirrorComparisons;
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
  --image_.format_version;
  EXPECT_FALSE(removes());
  EXPECT_TRUE(Mentions(Promotion(/*dry_run=*/true).notes, "consumer group g"));
}

TEST_F(MirrorLinkWork, ARoundTriesARemovalOnceAndThenNamesTheGroup) {
  image_.format_version = metadata::kVersionOfMirrorComparisons;
  copy_.stable_offset = 10;
  has_group_here_ = true;
  source_.committed = -1;
  EXPECT_EQ(Round(), Lines{"remove g"});
  EXPECT_EQ(Progress().notes, Lines{});
  EXPECT_EQ(Round(), Lines{});
  EXPECT_TRUE(Mentions(Progress().notes, "consumer group g"));
}

TEST_F(MirrorLinkWork, TheOffsetsOfATopicThatTheSourceDeletedStay) {
  image_.format_version = metadata::kVersionOfMirrorComparisons;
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

TEST(MirrorPromotionRequest, ItKeepsItsEarlierLayoutUnlessItAcceptsLoss) {
  const std::string plain = broker::WritePayload(broker::PromotionRequest{});
  const std::string accepting = broker::WritePayload(broker::PromotionRequest{.accept_loss = true});
  EXPECT_EQ(accepting, plain + '\1');
  EXPECT_FALSE(
      broker::ReadPayload<broker::PromotionRequest>(AsBytes(plain), "").value().accept_loss);
  EXPECT_TRUE(
      broker::ReadPayload<broker::PromotionRequest>(AsBytes(accepting), "").value().accept_loss);
}

}  // namespace
}  // namespace kronika::mirror::control::link_test
