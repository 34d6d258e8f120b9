// MirrorLinkWork: a link's rounds and promotions between two fake clusters.
#pragma once

#include <gtest/gtest.h>

#include <mutex>

#include "broker/model/mirrored_commit.h"
#include "proto/kafka/describe_acls.h"
#include "proto/kafka/describe_configs.h"
#include "proto/kafka/describe_transactions.h"
#include "proto/kafka/incremental_alter_configs.h"
#include "proto/kafka/init_producer_id.h"
#include "proto/kafka/list_groups.h"
#include "proto/kafka/list_offsets.h"
#include "proto/kafka/list_transactions.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/offset_fetch.h"
#include "services/mirror/control/promotion.h"
#include "tests/unit/cmd/fake_broker.h"

namespace kronika::mirror::control::link_test {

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
    Serve<kafka::ListOffsetsRequest>([this](const auto& in, auto& out) {
      const bool of_start = in.topics.at(0).partitions.at(0).timestamp == client::kStartOfLog;
      out.topics.push_back({.name = "t", .partitions = {{.offset = of_start ? start : end}}});
      if (!of_start && --reads_until_write == 0) ++end;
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
      out.groups.emplace_back().topics.push_back({.name = "t",
                                                  .partitions = {{.committed_offset = committed,
                                                                  .committed_leader_epoch = 3,
                                                                  .metadata = commit_metadata}}});
      out.groups.back().error_code = group_error;
    });
    Serve<kafka::ListTransactionsRequest>([](const auto&, auto& out) {
      out.transaction_states.push_back({.transactional_id = "x"});
    });
    Serve<kafka::DescribeTransactionsRequest>([this](const auto&, auto& out) {
      out.transaction_states.push_back({.transactional_id = "x",
                                        .transaction_state = transaction,
                                        .transaction_start_time_ms = transaction_began_ms,
                                        .producer_id = 9,
                                        .producer_epoch = 4,
                                        .topics = {{transaction_topic, {0}}}});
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
  std::int64_t start = 0;
  std::int64_t end = 10;
  int reads_until_write = 0;
  decltype(decltype(kafka::DescribeConfigsResponse::results)::value_type::configs) configs;
  std::int64_t committed = 7;
  std::string commit_metadata;
  KafkaError group_error = KafkaError::kNone;
  std::int64_t written_before_commit = 0;
  std::string transaction = "Ongoing";
  std::string transaction_topic = "t";
  std::int64_t transaction_began_ms = 0;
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
      if (partition.committed_offset == broker::kRemoveCopiedOffset) {
        writes_.push_back("remove " + std::string(in.group_id));
      } else if (partition.committed_offset < 0) {
        ++reservations_;
      } else {
        writes_.push_back("commit " + std::to_string(partition.committed_offset));
      }
    });
    local_.Serve<kafka::ListGroupsRequest>([this](const auto&, auto& out) {
      if (has_group_here_) out.groups.push_back({.group_id = "g"});
    });
    local_.Serve<kafka::OffsetFetchRequest>([](const auto&, auto& out) {
      out.groups.emplace_back().group_id = "g";
      out.groups.back().topics.push_back({.name = "t", .partitions = {{.committed_offset = 7}}});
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
    if (!topic) return broker::MirrorLinkReport{};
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
  std::int64_t OffsetMetadataMax() const override { return 4; }
  Result<std::int64_t> AgreedWallMs() override { return client::WallMilliseconds(); }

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
  // A zero `link` makes it a topic of this cluster.
  void AddTopic(const std::string& name, const Uuid& id, const Uuid& link = {}) {
    metadata::Topic topic{.name = name, .id = id};
    if (!link.IsZero()) {
      topic.mirror = metadata::TopicMirror{.link = link, .source_topic = id};
      image_.mirrored_topics.Set(id, link);
    }
    image_.topic_names.Set(name, id);
    image_.topics.Set(id, std::make_shared<metadata::Topic>(topic));
  }
  // This cluster has given out the producer ids below `next_id`, and "x" has `producer` here.
  void UseProducerIds(std::int64_t next_id, std::int64_t producer) {
    AddTopic("__transaction_state", Uuid{{7}});
    image_.next_producer_id = next_id;
    local_.Serve<kafka::DescribeTransactionsRequest>([producer](const auto&, auto& out) {
      out.transaction_states.push_back({.transactional_id = "x", .producer_id = producer});
    });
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
    return Promote(session, rounds_, {},
                   {.topics = promoted_,
                    .dry_run = dry_run,
                    .quiet_ms = 0,
                    .accept_loss = accept_loss_,
                    .follows_deletions = follows_deletions_},
                   deadline)
        .value();
  }
  static bool Mentions(const Lines& lines, std::string_view text) {
    return std::ranges::any_of(lines, [&](const auto& each) { return each.contains(text); });
  }
  broker::LinkProgress Progress(std::int64_t later_ms = 0) const {
    return rounds_.Progress(client::WallMilliseconds() + later_ms);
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
  bool has_group_here_ = false;
  bool accept_loss_ = false;
  bool follows_deletions_ = true;
  Lines promoted_;  // empty: the whole link
};

}  // namespace kronika::mirror::control::link_test
