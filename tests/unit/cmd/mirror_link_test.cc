// A link's rounds and promotions (safety rules M2, M4, M5 and M6), between two fake clusters.
#include <gtest/gtest.h>

#include <mutex>

#include "cmd/services/mirror/control/promotion.h"
#include "proto/kafka/describe_acls.h"
#include "proto/kafka/describe_configs.h"
#include "proto/kafka/describe_transactions.h"
#include "proto/kafka/fetch.h"
#include "proto/kafka/incremental_alter_configs.h"
#include "proto/kafka/init_producer_id.h"
#include "proto/kafka/list_groups.h"
#include "proto/kafka/list_offsets.h"
#include "proto/kafka/list_transactions.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/offset_fetch.h"
#include "tests/unit/cmd/fake_broker.h"
#include "wal/record_builder.h"

namespace kronika::mirror::control::link_test {
namespace {

using kafka::KafkaError;
using metadata::MirrorState;
using metadata::Permission;
using Lines = std::vector<std::string>;

// Each topic has one partition. Group "g" and transactional id "x" use topic "t".
struct FakeSource : client::FakeBroker {
  FakeSource() {
    ServeTopics();
    ServeClients();
  }
  void ServeTopics() {
    Serve<kafka::MetadataRequest>([this](const auto&, auto& out) {
      out.cluster_id = cluster;
      out.brokers.push_back({.node_id = 1, .host = "127.0.0.1", .port = 1});
      for (const std::string& name : topics) {
        out.topics.push_back({.name = name, .topic_id = topic_id});
        out.topics.back().partitions.push_back({.leader_id = 1, .leader_epoch = epoch});
      }
    });
    Serve<kafka::ListOffsetsRequest>([this](const auto&, auto& out) {
      out.topics.push_back({.name = "t", .partitions = {{.offset = end}}});
      if (--reads_until_write == 0) ++end;
    });
    Serve<kafka::DescribeConfigsRequest>([this](const auto& in, auto& out) {
      for (const auto& each : in.resources)
        out.results.push_back(
            {.resource_name = std::string(each.resource_name), .configs = configs});
    });
  }
  void ServeClients() {
    Serve<kafka::ListGroupsRequest>(
        [](const auto&, auto& out) { out.groups.push_back({.group_id = "g"}); });
    Serve<kafka::OffsetFetchRequest>([this](const auto&, auto& out) {
      end += std::exchange(written_before_commit, 0);
      out.groups.emplace_back().topics.push_back(
          {.name = "t",
           .partitions = {{.committed_offset = committed, .committed_leader_epoch = 3}}});
    });
    Serve<kafka::ListTransactionsRequest>([](const auto&, auto& out) {
      out.transaction_states.push_back({.transactional_id = "x"});
    });
    Serve<kafka::DescribeTransactionsRequest>([this](const auto&, auto& out) {
      out.transaction_states.push_back({.transactional_id = "x",
                                        .transaction_state = transaction,
                                        .producer_id = 9,
                                        .producer_epoch = 4,
                                        .topics = {{"t", {0}}}});
    });
    Serve<kafka::DescribeAclsRequest>([this](const auto&, auto& out) {
      out.error_code = acl_error;
      for (const auto& [name, permission] : acls) {
        out.resources.push_back({.resource_type = 2,
                                 .resource_name = name,
                                 .pattern_type = 3,
                                 .acls = {{"User:u", "*", 2, std::to_underlying(permission)}}});
      }
    });
  }

  std::string cluster = "source";
  Lines topics = {"t"};
  Uuid topic_id{{1}};
  std::int32_t epoch = 3;
  std::int64_t end = 10;
  int reads_until_write = 0;
  decltype(decltype(kafka::DescribeConfigsResponse::results)::value_type::configs) configs;
  std::int64_t committed = 7;
  std::int64_t written_before_commit = 0;
  std::string transaction = "Ongoing";
  std::map<std::string, Permission> acls;
  KafkaError acl_error = KafkaError::kNone;
};

class MirrorLinkWork : public testing::Test, public Target {
 protected:
  MirrorLinkWork() {
    SetState(MirrorState::kMirroring);
    local_.Serve<kafka::OffsetCommitRequest>([this](const auto& in, auto&) {
      const auto& partition = in.topics.at(0).partitions.at(0);
      EXPECT_TRUE(in.mirrored);
      EXPECT_EQ(partition.committed_leader_epoch, -1);
      const std::lock_guard lock(writes_mutex_);
      if (partition.committed_offset < 0) {
        ++reservations_;
      } else {
        writes_.push_back("commit " + std::to_string(partition.committed_offset));
      }
    });
    local_.Serve<kafka::InitProducerIdRequest>([this](const auto& in, auto&) {
      EXPECT_TRUE(in.mirrored);
      writes_.push_back("adopt " + std::to_string(in.producer_id));
    });
    local_.Serve<kafka::IncrementalAlterConfigsRequest>([this](const auto& in, auto&) {
      for (const auto& each : in.resources.at(0).configs)
        writes_.push_back(std::string(each.name) + "=" + std::string(each.value.value_or("")));
    });
  }

  Result<metadata::ImagePtr> Image() override {
    return std::make_shared<const metadata::Image>(image_);
  }
  Result<broker::MirrorLinkReport> Gather(const std::string&) override {
    const metadata::TopicPtr topic = image_.FindTopic("t");
    return broker::MirrorLinkReport{.topics = {{"t", topic->id, *topic->mirror, {copy_}}}};
  }
  Status Change(const metadata::Caller&, const metadata::Records& records) override {
    for (const metadata::Record& record : records) {
      const auto* set = std::get_if<metadata::MirrorAclSet>(&record);
      writes_.push_back(set ? (set->present ? "add " : "remove ") + set->acl.name : "end");
    }
    return {};
  }
  Result<Lines> Follow(const Uuid&, const std::vector<broker::FollowedTopic>& topics) override {
    for (const auto& topic : topics) writes_.push_back("follow " + topic.name);
    return Lines(topics.size());
  }

  void SetState(MirrorState state, metadata::ConfigValues configs = {}) {
    metadata::Topic topic{.name = "t", .id = Uuid{{1}}, .configs = std::move(configs)};
    topic.partitions = {std::make_shared<metadata::Partition>()};
    topic.mirror =
        metadata::TopicMirror{.link = link_.id, .source_topic = topic.id, .state = state};
    image_.topic_names.Set("t", topic.id);
    image_.topics.Set(topic.id, std::make_shared<metadata::Topic>(topic));
    image_.mirrored_topics.Set(topic.id, link_.id);
    copy_.ended = state != MirrorState::kMirroring;
  }
  // What it has written.
  Lines Round() {
    writes_.clear();
    Session session{link_, to_source_, to_local_, *this};
    healthy_ = rounds_.Run(session) && session.problems.empty();
    return writes_;
  }
  broker::PromotionResponse Promotion(bool dry_run = false,
                                      client::Moment deadline = client::Moment::max()) {
    writes_.clear();
    Session session{link_, to_source_, to_local_, *this};
    return Promote(session, rounds_, {}, {.dry_run = dry_run, .quiet_ms = 0}, deadline).value();
  }
  void ExpectRefusal(std::string_view text) {
    const Lines refusals = Promotion(false, client::Now()).refusals;
    ASSERT_EQ(refusals.size(), 1U) << text;
    EXPECT_TRUE(refusals.front().contains(text)) << refusals.front();
    EXPECT_EQ(std::ranges::count(writes_, "end"), 0);
    EXPECT_EQ(std::ranges::count(writes_, "adopt 9"), 0) << "its open transaction would be fenced";
  }

  metadata::MirrorLink link_{.name = "l", .id = Uuid{{9}}, .source_cluster = "source"};
  FakeSource source_;
  client::FakeBroker local_;
  client::Cluster to_source_{source_.Options()};
  client::Cluster to_local_{local_.Options()};
  metadata::Image image_;
  broker::MirrorPartitionReport copy_{.leader = 1, .copied_end = 10, .stable_offset = 5};
  Rounds rounds_;
  std::mutex writes_mutex_;
  Lines writes_;
  int reservations_ = 0;
  bool healthy_ = false;
};

TEST_F(MirrorLinkWork, OffsetsWaitForTheEndsThatWereReadAfterThem) {
  source_.written_before_commit = 2;
  copy_ = {.copied_end = 20, .stable_offset = 11};
  EXPECT_EQ(Round(), Lines{});
  source_.committed = source_.end = 30;
  EXPECT_EQ(Round(), Lines{});
  copy_.stable_offset = 12;
  EXPECT_EQ(Round(), Lines{"commit 7"});
  copy_.stable_offset = 30;
  EXPECT_EQ(Round(), Lines{"commit 30"});
  EXPECT_EQ(Round(), Lines{});
  EXPECT_TRUE(healthy_);
}

TEST_F(MirrorLinkWork, AGroupIsClosedOnceWhileItsFirstOffsetsWait) {
  for (int round = 0; round < 3; ++round) EXPECT_EQ(Round(), Lines{});
  EXPECT_EQ(reservations_, 1);
}

TEST_F(MirrorLinkWork, ANewGroupIsClosedWhileTheOffsetsOfOthersWait) {
  Round();
  source_.Serve<kafka::ListGroupsRequest>([](const auto&, auto& out) {
    for (const char* name : {"g", "new"}) out.groups.push_back({.group_id = name});
  });
  for (int round = 0; round < 2; ++round) EXPECT_EQ(Round(), Lines{});
  EXPECT_EQ(reservations_, 2);
}

TEST_F(MirrorLinkWork, ManyGroupsAreReadInBatchesAndAllAreWritten) {
  source_.Serve<kafka::ListGroupsRequest>([](const auto&, auto& out) {
    for (int i = 0; i < 100; ++i) out.groups.push_back({.group_id = std::to_string(i)});
  });
  int fetches = 0;
  source_.Serve<kafka::OffsetFetchRequest>([&](const auto& in, auto& out) {
    ++fetches;
    for (const auto& each : in.groups) {
      out.groups.emplace_back().group_id = each.group_id;
      out.groups.back().topics.push_back({.name = "t", .partitions = {{.committed_offset = 7}}});
    }
    if (fetches == 1) out.groups.front().error_code = KafkaError::kNotCoordinator;
  });
  EXPECT_EQ(Promotion().groups, 100);
  EXPECT_EQ(std::ranges::count(writes_, "commit 7"), 100);
  EXPECT_EQ(fetches, 3) << "two batches, and the group that has moved";
}

TEST_F(MirrorLinkWork, DenyRulesComeFirstAndGoLastAndOnlyAfterAListing) {
  source_.acls = {{"a", Permission::kAllow}, {"b", Permission::kDeny}};
  image_.mirrored_acls.Set({.name = "c", .permission = Permission::kDeny}, link_.id);
  image_.mirrored_acls.Set({.name = "d"}, link_.id);
  image_.mirrored_acls.Set({.name = "of another link"}, Uuid{{8}});
  EXPECT_EQ(Round(), (Lines{"add b", "add a", "remove d", "remove c"}));
  source_.acls[""] = Permission::kDeny;
  EXPECT_EQ(Round(), Lines{}) << "a DENY rule cannot be copied";
  source_.acls.clear();
  for (const auto error :
       {KafkaError::kClusterAuthorizationFailed, KafkaError::kSecurityDisabled}) {
    source_.acl_error = error;
    EXPECT_EQ(Round(), Lines{});
    EXPECT_EQ(healthy_, error == KafkaError::kSecurityDisabled);
  }
}

TEST_F(MirrorLinkWork, FollowsOnlySelectedTopicsOfItsSourceWhileActive) {
  source_.topics = {"__internal", "ended", "excluded", "new", "t"};
  link_.ended_topics = {"ended"};
  link_.topics.exclude = {"ex.*"};
  EXPECT_EQ(Round(), Lines{"follow new"});
  link_.state = metadata::LinkState::kPaused;
  EXPECT_EQ(Round(), Lines{});
  link_.state = metadata::LinkState::kActive;
  source_.cluster = "another";
  EXPECT_EQ(Round(), Lines{});
  EXPECT_FALSE(healthy_);
}

TEST_F(MirrorLinkWork, CopiesEffectiveRetentionAndLeavesLocalConfigs) {
  SetState(MirrorState::kMirroring, {{"remote.storage.enable", "true"}, {"segment.ms", "9000"}});
  source_.configs = {{.name = "min.insync.replicas", .value = "3", .config_source = 1},
                     {.name = "retention.ms", .value = "-1", .config_source = 4}};
  EXPECT_EQ(Round(), (Lines{"retention.ms=-1", "segment.ms="}));
  source_.topic_id = Uuid{{2}};
  EXPECT_EQ(Round(), Lines{});
}

TEST_F(MirrorLinkWork, APromotionMovesClientsFirstAndDropsOlderOffsets) {
  Round();
  source_.committed = 9;
  EXPECT_EQ(Promotion(/*dry_run=*/true).topics, Lines{"t"});
  EXPECT_EQ(writes_, Lines{});
  EXPECT_EQ(Promotion().refusals, Lines{});
  EXPECT_EQ(writes_, (Lines{"commit 9", "adopt 9", "end"}));
  copy_.stable_offset = 10;
  EXPECT_EQ(Round(), Lines{});
  SetState(MirrorState::kPromoted);
  link_.state = metadata::LinkState::kEnded;
  EXPECT_EQ(Promotion().refusals, Lines{});
  EXPECT_EQ(writes_, Lines{});
}

TEST_F(MirrorLinkWork, APromotionSkipsProducerIdsOfThisCluster) {
  image_.next_producer_id = 1000;
  std::int64_t producer_here = 8;
  local_.Serve<kafka::DescribeTransactionsRequest>([&](const auto&, auto& out) {
    out.transaction_states.push_back({.transactional_id = "x", .producer_id = producer_here});
  });
  EXPECT_EQ(Promotion().forgotten_producers, std::vector<std::int64_t>{9});
  EXPECT_EQ(writes_, (Lines{"commit 7", "end"}));
  producer_here = 9;
  EXPECT_TRUE(Promotion().forgotten_producers.empty()) << "the same producer returns";
  EXPECT_EQ(writes_, (Lines{"commit 7", "adopt 9", "end"}));
}

TEST_F(MirrorLinkWork, ARefusedDryRunNamesTheProducersThatWouldBeFenced) {
  source_.reads_until_write = 1;
  const broker::PromotionResponse response = Promotion(/*dry_run=*/true);
  ASSERT_EQ(response.refusals.size(), 1U);
  const auto names_it = [](const std::string& note) { return note.ends_with("restart them: x"); };
  EXPECT_EQ(std::ranges::count_if(response.notes, names_it), 1);
}

TEST_F(MirrorLinkWork, APromotionThatCouldLoseRecordsIsRefused) {
  for (const int reads : {1, 2, 3}) {
    source_.reads_until_write = reads;
    ExpectRefusal("still write to t-0");
    source_.end = 10;
  }
  ExpectRefusal("took too long");
  source_.transaction = "PrepareCommit";
  ExpectRefusal("PrepareCommit");
  copy_.copied_end = 9;
  ExpectRefusal("has not caught up");
  copy_.copied_end = 11;
  ExpectRefusal("beyond the source's end");
  copy_.stop = broker::MirrorStop::kDiverged;
  ExpectRefusal("has stopped");
  source_.topics.emplace_back("u");
  ExpectRefusal("not all partitions of u");
  source_.topic_id = Uuid{{2}};
  ExpectRefusal("recreated t");
  source_.cluster = "another";
  ExpectRefusal("cannot reach the source");
  link_.state = metadata::LinkState::kPaused;
  ExpectRefusal("paused");
}

TEST_F(MirrorLinkWork, APromotionChecksTheEndsAgainAfterItHasFenced) {
  source_.reads_until_write = 4;
  EXPECT_EQ(Promotion().refusals.size(), 1U);
  EXPECT_EQ(writes_, (Lines{"commit 7", "adopt 9"}));
}

TEST_F(MirrorLinkWork, LateRecordsAreReportedButNotAbortMarkersOrAReversal) {
  SetState(MirrorState::kFailedOver);
  link_.state = metadata::LinkState::kEnded;
  source_.Serve<kafka::FetchRequest>([](const auto& in, auto& out) {
    const std::int64_t offset = in.topics.at(0).partitions.at(0).fetch_offset;
    Slice marker = wal::BuildTransactionMarker({.producer_id = 9, .producer_epoch = 5}, 0,
                                               /*commit=*/offset > 10, 0);
    wal::StampBatch(marker.mutable_bytes(), offset, 3);
    out.responses.emplace_back().partitions.emplace_back().records = Slices{marker};
  });
  const auto& late = rounds_.progress().late;
  source_.end = 11;
  Round();
  EXPECT_TRUE(late.empty());
  for (const std::int64_t end : {12, -1}) {
    source_.end = end;
    Round();
    ASSERT_EQ(late.size(), 1U);
    EXPECT_EQ(late.front().from, 10);
    EXPECT_EQ(late.front().to, 12);
  }
  source_.epoch += 1 << 20;
  Round();
  EXPECT_TRUE(late.empty());
}

}  // namespace
}  // namespace kronika::mirror::control::link_test
