// What a link and its end must not tear, bring back or change (safety rules M12 to M14).
#include "broker/rpc/payload_fields.h"
#include "cmd/kronika/mirror/doubtful_transactions.h"
#include "proto/kafka/delete_records.h"
#include "proto/kafka/describe_producers.h"
#include "proto/kafka/list_config_resources.h"
#include "services/mirror/control/comparison_reads.h"
#include "tests/unit/cmd/mirror_link_rig.h"

namespace kronika::mirror::control::link_test {
namespace {

// "t" is promoted, and "u" stays a mirror.
class PartialPromotion : public MirrorLinkWork {
 protected:
  PartialPromotion() {
    promoted_ = {"t"};
    AddTopic("u", Uuid{{2}}, link_.id);
    source_.Serve<kafka::DescribeProducersRequest>([this](const auto&, auto& out) {
      auto& active = out.topics.emplace_back().partitions.emplace_back().active_producers;
      if (has_written_to_t_) active.push_back({.producer_id = 9});
    });
  }
  // Calls `change(n)` before the source's nth listing of transactions.
  void OnListing(auto change) {
    source_.Serve<kafka::ListTransactionsRequest>([this, change](const auto&, auto& out) {
      change(++listings_);
      out.transaction_states.push_back({.transactional_id = "x"});
    });
  }

  bool has_written_to_t_ = false;
  int listings_ = 0;
};

TEST_F(PartialPromotion, IsRefusedWhileATransactionIsOpenInAPromotedTopic) {
  accept_loss_ = true;
  for (const char* state : {"Ongoing", "PrepareCommit"}) {
    source_.transaction = state;
    ExpectRefusal("could copy a part: x");
    EXPECT_TRUE(Mentions(Promotion(/*dry_run=*/true).refusals, "could copy a part: x"));
  }
  source_.transaction = "CompleteCommit";
  EXPECT_EQ(Promotion().refusals, Lines{});
}

TEST_F(PartialPromotion, IsRefusedWhileAWriterOfAPromotedTopicHasATransactionElsewhere) {
  source_.transaction_topic = "not mirrored";
  EXPECT_EQ(Promotion().refusals, Lines{});
  has_written_to_t_ = true;
  ExpectRefusal("could copy a part: x");
}

TEST_F(PartialPromotion, WaitsForATransactionInAnotherMirrorButNotForItsSuccessor) {
  source_.transaction_topic = "u";
  ExpectRefusal("transactions of x may still write");
  OnListing([this](int count) { source_.transaction_began_ms = count < 3 ? 1 : 2; });
  EXPECT_EQ(Promotion().refusals, Lines{});
  EXPECT_FALSE(Mentions(writes_, "adopt")) << "its transaction goes on at the source";
}

TEST_F(PartialPromotion, IsRefusedIfATransactionBeginsBeforeItsLastStep) {
  source_.transaction = "CompleteCommit";
  source_.Serve<kafka::ListGroupsRequest>(
      [this](const auto&, auto&) { source_.transaction = "Ongoing"; });
  EXPECT_TRUE(Mentions(Promotion().refusals, "could copy a part: x"));
  EXPECT_FALSE(Mentions(writes_, "end"));
}

TEST_F(PartialPromotion, AWholeLinkIsPartialBesideAnotherLinkFromItsSource) {
  promoted_.clear();
  metadata::MirrorLink other{.id = Uuid{{8}}, .source_cluster = "another"};
  AddTopic("u", Uuid{{2}}, other.id);
  image_.mirror_links.Set(other.id, std::make_shared<metadata::MirrorLink>(other));
  EXPECT_EQ(Promotion().refusals, Lines{});
  other.source_cluster = link_.source_cluster;
  image_.mirror_links.Set(other.id, std::make_shared<metadata::MirrorLink>(other));
  ExpectRefusal("could copy a part: x");
}

TEST_F(MirrorLinkWork, ATransactionThatTheSourceDoesNotListNeedsConsent) {
  copy_.transactions = {{.producer_id = 9, .first_offset = 5}};
  EXPECT_EQ(Promotion().refusals, Lines{});
  source_.transaction = "CompleteCommit";
  ExpectRefusal("t-0 (producer 9 from offset 5)");
  accept_loss_ = true;
  EXPECT_TRUE(Mentions(Promotion().notes, "t-0 (producer 9 from offset 5)"));
}

TEST(MirrorDoubts, TheyReachBackToTheOldestLagOfAnyMirror) {
  broker::MirrorLinkReport link;
  link.topics.push_back(
      {.partitions = {{.source_end = 1, .lag_ms = 0}, {.source_end = 1, .lag_ms = 60'000}}});
  link.topics.push_back({.mirror = {.state = MirrorState::kPromoted}, .partitions = {{}}});
  EXPECT_EQ(cmd::mirrors::DoubtfulAgeMs(link), 65'000);
  link.topics.front().partitions.front().source_end = -1;
  EXPECT_EQ(cmd::mirrors::DoubtfulAgeMs(link), -1);
}

// The source's log begins at 6, and the copy at 0.
class DeletedAtSource : public MirrorLinkWork {
 protected:
  using enum DifferenceKind;

  DeletedAtSource() {
    source_.start = 6;
    source_.transaction = "CompleteCommit";
    local_.Serve<kafka::MetadataRequest>([](const auto&, auto& out) {
      out.brokers.push_back({.node_id = 1, .host = "127.0.0.1", .port = 1});
      out.topics.push_back({.name = "t"});
      out.topics.back().partitions.push_back({.leader_id = 1});
    });
    local_.Serve<kafka::ListOffsetsRequest>([this](const auto& in, auto& out) {
      // Only the records from offset 6 on are new.
      const std::int64_t offset = in.topics.at(0).partitions.at(0).timestamp > 0 ? 6 : 0;
      out.topics.push_back({.name = "t", .partitions = {{.offset = offset}}});
      out.topics.back().partitions.back().error_code = start_error_;
    });
    local_.Serve<kafka::DeleteRecordsRequest>([this](const auto& in, auto& out) {
      writes_.push_back("trim " + std::to_string(in.topics.at(0).partitions.at(0).offset));
      out.topics.emplace_back().partitions.emplace_back().error_code = trim_error_;
    });
  }
  DifferenceKind Verified() {
    Session session{link_, to_source_, to_local_, *this};
    auto found = ReadAndCompare(session, {}).value();
    std::erase_if(found, [](const auto& each) { return !IsDeletedAtSource(each.kind); });
    EXPECT_EQ(found.at(0).subject, "t-0 (offsets 0 to 5)");
    return found.at(0).kind;
  }

  KafkaError start_error_ = KafkaError::kNone;
  KafkaError trim_error_ = KafkaError::kNone;
};

TEST_F(DeletedAtSource, OnlyAPromotionDeletesTheCopies) {
  EXPECT_EQ(Verified(), kErasedRecords);
  EXPECT_EQ(Round(), Lines{});
  EXPECT_TRUE(Mentions(Promotion(/*dry_run=*/true).notes, "t-0 (offsets 0 to 5)"));
  EXPECT_EQ(writes_, Lines{});
  EXPECT_EQ(Promotion().refusals, Lines{});
  EXPECT_EQ(writes_, (Lines{"commit 7", "adopt 9", "trim 6", "end"}));
  follows_deletions_ = false;
  EXPECT_TRUE(Mentions(Promotion().notes, "--keep-deleted: t-0"));
  EXPECT_FALSE(Mentions(writes_, "trim"));
}

TEST_F(DeletedAtSource, APromotionThatCannotDeleteTheCopiesIsRefused) {
  start_error_ = KafkaError::kNotLeaderOrFollower;
  ExpectRefusal("log start of t-0");
  start_error_ = KafkaError::kNone;
  trim_error_ = KafkaError::kPolicyViolation;
  EXPECT_TRUE(Mentions(Promotion().refusals, "cannot delete the records of t-0"));
  EXPECT_FALSE(Mentions(writes_, "end"));
}

TEST_F(DeletedAtSource, AProtectedTopicIsNeverCutAndBlocksOnlyForErasedRecords) {
  SetState(MirrorState::kMirroring, {{"kronika.protected", "true"}});
  EXPECT_EQ(Verified(), kErasedProtected);
  ExpectRefusal("lift the protection");
  follows_deletions_ = false;
  EXPECT_EQ(Promotion().refusals, Lines{});
  follows_deletions_ = true;
  source_.configs = {{.name = "retention.ms", .value = "1000", .config_source = 1}};
  EXPECT_EQ(Verified(), kKeptRecords);
  EXPECT_EQ(Promotion().refusals, Lines{});
  EXPECT_FALSE(Mentions(writes_, "trim"));
}

TEST_F(DeletedAtSource, RetentionIsNoErasure) {
  for (const char* limit : {"retention.ms", "retention.bytes"}) {
    source_.configs = {{.name = limit, .value = "1000", .config_source = 1}};
    EXPECT_EQ(Verified(), kCleanedRecords) << limit;
    source_.configs.push_back({.name = "cleanup.policy", .value = "compact", .config_source = 1});
    EXPECT_EQ(Verified(), kErasedRecords) << limit;
  }
}

// The source's group "g" reads "t", and has a filter.
class GroupOfTheSameName : public MirrorLinkWork {
 protected:
  GroupOfTheSameName() {
    copy_.stable_offset = 10;
    AddTopic("local", Uuid{{3}});
    source_.Serve<kafka::ListConfigResourcesRequest>([](const auto&, auto& out) {
      out.config_resources.push_back({.resource_name = "g", .resource_type = 32});
    });
    source_.Serve<kafka::DescribeConfigsRequest>([](const auto& in, auto& out) {
      for (const auto& each : in.resources) {
        out.results.push_back({.resource_name = std::string(each.resource_name)});
        if (each.resource_name != "g") continue;
        out.results.back().configs = {
            {.name = "kronika.share.filter", .value = "region=eu", .config_source = 8}};
      }
    });
    local_.Serve<kafka::ListGroupsRequest>([this](const auto&, auto& out) {
      out.groups.push_back({.group_id = "g", .group_state = state_here_});
    });
    local_.Serve<kafka::OffsetFetchRequest>([this](const auto&, auto& out) {
      out.groups.emplace_back().group_id = "g";
      for (const std::string& name : read_here_)
        out.groups.back().topics.push_back({.name = name, .partitions = {{.committed_offset = 1}}});
    });
  }

  std::string state_here_ = "Empty";
  Lines read_here_;
};

TEST_F(GroupOfTheSameName, ALocalOneGetsNeitherConfigsNorOffsets) {
  read_here_ = {"local"};
  for (int round = 0; round < 2; ++round) EXPECT_EQ(Round(), Lines{});
  EXPECT_EQ(reservations_, 0);
  EXPECT_TRUE(Mentions(Progress().problems, "offsets of consumer group g are not copied"));
  EXPECT_TRUE(Mentions(Progress().notes, "configs of these groups are left out"));
  ExpectRefusal("offsets of consumer group g are not copied");
  accept_loss_ = true;
  EXPECT_EQ(Promotion().refusals, Lines{});
  EXPECT_EQ(writes_, (Lines{"adopt 9", "end"}));
}

TEST_F(GroupOfTheSameName, OneThatAlsoReadsTheMirrorGetsOnlyOffsets) {
  read_here_ = {"local", "t"};
  EXPECT_EQ(Round(), Lines{});
  EXPECT_EQ(Round(), Lines{"commit 7"});
}

TEST_F(GroupOfTheSameName, OneWithMembersIsNotConfiguredAndAPromotionNeedsConsent) {
  state_here_ = "Stable";
  EXPECT_EQ(Round(), Lines{});
  ExpectRefusal("have members or another type here: g");
  accept_loss_ = true;
  EXPECT_EQ(Promotion().refusals, Lines{});
  EXPECT_EQ(writes_, (Lines{"adopt 9", "end"}));
}

TEST_F(GroupOfTheSameName, ALinkForSomeTopicsConfiguresOnlyTheirReaders) {
  link_.topics.include = {"t"};
  source_.committed = -1;
  EXPECT_EQ(Round(), Lines{});
  source_.committed = 7;
  EXPECT_EQ(Round(), Lines{"kronika.share.filter=region=eu"});
}

TEST_F(MirrorLinkWork, ALeftOutChangelogOfAMovingGroupIsALoss) {
  source_.topics = {"g-counts-changelog", "other-counts-changelog", "t"};
  link_.topics.include = {"t"};
  ExpectRefusal("topics: g-counts-changelog of group g;");
  Round();
  EXPECT_TRUE(Mentions(Progress().problems, "with empty state"));
  accept_loss_ = true;
  EXPECT_TRUE(Mentions(Promotion().notes, "with empty state"));
  EXPECT_EQ(writes_.back(), "end");
}

TEST_F(MirrorLinkWork, AChangelogIsNoLossIfItIsCopiedOrItsGroupStays) {
  source_.topics = {"g-v2-counts-changelog", "t"};
  link_.topics.include = {"t"};
  const client::ClusterInfo source = to_source_.Describe(std::nullopt).value();
  ListedOffsets offsets;
  offsets.groups[{"g", client::GroupKind::kConsumer}][{"t", 0}] = {.offset = 7};
  const auto is_lost = [&] {
    const Sides sides{.link = link_, .source = source, .image = image_, .source_offsets = &offsets};
    return !DescribeDifferences(Compare(sides).value(), Effect::kLoses).empty();
  };
  EXPECT_TRUE(is_lost());
  offsets.not_selected = {"g-v2"};
  EXPECT_FALSE(is_lost()) << "it belongs to another application";
  offsets.not_selected.clear();
  metadata::Topic copy{.name = "g-v2-counts-changelog", .id = Uuid{{3}}};
  copy.mirror = metadata::TopicMirror{.link = Uuid{{8}}, .source_topic = source_.topic_id};
  image_.topic_names.Set(copy.name, copy.id);
  image_.topics.Set(copy.id, std::make_shared<metadata::Topic>(copy));
  EXPECT_FALSE(is_lost()) << "another link copies it";
}

// An earlier link has brought the producers of another source. This source's "x" has the id 9.
class SecondSource : public MirrorLinkWork {
 protected:
  SecondSource() {
    image_.skipped_producer_ids = {{.first = 0, .end = 1000}, {.first = 1000, .end = 2000}};
    image_.next_producer_id = 2000;
  }
  static void WriteToAudit(client::FakeBroker& cluster, std::int64_t producer) {
    cluster.Serve<kafka::DescribeProducersRequest>([producer](const auto&, auto& out) {
      auto& topic = out.topics.emplace_back();
      topic.name = "audit";
      topic.partitions.emplace_back().active_producers.push_back({.producer_id = producer});
    });
  }
};

TEST_F(SecondSource, NoTwoTransactionalIdsGetTheSameProducerId) {
  AddTopic("__transaction_state", Uuid{{7}});
  std::int64_t producer_of_y = 9;
  local_.Serve<kafka::ListTransactionsRequest>(
      [](const auto&, auto& out) { out.transaction_states.push_back({.transactional_id = "y"}); });
  local_.Serve<kafka::DescribeTransactionsRequest>([&](const auto& in, auto& out) {
    if (in.transactional_ids.at(0) == "y") {
      out.transaction_states.push_back({.transactional_id = "y", .producer_id = producer_of_y});
    } else {
      out.transaction_states.push_back(
          {.error_code = KafkaError::kTransactionalIdNotFound, .transactional_id = "x"});
    }
  });
  EXPECT_TRUE(Mentions(Promotion().notes, "restart their producers when they move: x"));
  EXPECT_EQ(writes_, (Lines{"commit 7", "end"}));
  producer_of_y = 8;
  Promotion();
  EXPECT_EQ(writes_, (Lines{"commit 7", "adopt 9", "end"}));
}

TEST_F(SecondSource, TwoProducersWithOneIdInAPartitionNeedConsent) {
  source_.topics = {"audit", "t"};
  link_.topics.exclude = {"audit"};
  AddTopic("audit", Uuid{{3}}, Uuid{{8}});
  local_.Serve<kafka::MetadataRequest>([](const auto&, auto& out) {
    out.brokers.push_back({.node_id = 1, .host = "127.0.0.1", .port = 1});
    out.topics.push_back({.name = "audit"});
    out.topics.back().partitions.push_back({.leader_id = 1});
  });
  WriteToAudit(source_, 5);
  WriteToAudit(local_, 5);
  ExpectRefusal("audit-0 (producer 5)");
  WriteToAudit(local_, 6);
  EXPECT_EQ(Promotion().refusals, Lines{});
}

TEST(MirrorPromotionRequest, FieldsThatThePreviousReleaseLeavesOutHaveTheirDefaults) {
  const std::string whole = broker::WritePayload(broker::PromotionRequest{
      .accept_loss = true, .switch_attempt = 7, .follows_deletions = true});
  const auto read = [&](std::size_t left_out) {
    const Bytes bytes = AsBytes(whole).first(whole.size() - left_out);
    const auto request = broker::ReadPayload<broker::PromotionRequest>(bytes, "").value();
    return std::tuple(request.accept_loss, request.is_switch(), request.follows_deletions);
  };
  EXPECT_EQ(read(0), std::tuple(true, true, true));
  EXPECT_EQ(read(1), std::tuple(true, true, false));
  EXPECT_EQ(read(17), std::tuple(true, false, false));
  EXPECT_EQ(read(18), std::tuple(false, false, false));
}

}  // namespace
}  // namespace kronika::mirror::control::link_test
