// The fixture of the tests that speak the classic group APIs to the dispatcher.
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "proto/kafka/heartbeat.h"
#include "proto/kafka/join_group.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/offset_fetch.h"
#include "proto/kafka/sync_group.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker {

class GroupsTest : public testing::Test {
 protected:
  GroupsTest() : offsets_(cluster_.AddOffsetsTopic(1)), topic_(cluster_.AddTopic("t", 2)) {}

  kafka::JoinGroupResponse Join(std::string_view member, std::int16_t version) {
    kafka::JoinGroupRequest request;
    request.group_id = "g";
    request.member_id = member;
    request.session_timeout_ms = 10'000;
    request.rebalance_timeout_ms = 10'000;
    request.protocol_type = "consumer";
    request.protocols.push_back({"range", Slice::CopyOf("hello")});
    return cluster_.Call(request, version);
  }
  // A stable group of one member.
  std::string Stable() {
    const auto joined = Join("", 3);
    kafka::SyncGroupRequest sync;
    sync.group_id = "g";
    sync.generation_id = joined.generation_id;
    sync.member_id = joined.member_id;
    sync.assignments.push_back({joined.member_id, Slice::CopyOf("all")});
    const auto synced = cluster_.Call(sync, 5);
    EXPECT_EQ(synced.error_code, KafkaError::kNone);
    EXPECT_EQ(synced.assignment.text(), "all");
    EXPECT_EQ(synced.protocol_name, "range");
    return joined.member_id;
  }
  KafkaError Heartbeat(std::string_view member, std::int32_t generation) {
    kafka::HeartbeatRequest request;
    request.group_id = "g";
    request.member_id = member;
    request.generation_id = generation;
    return cluster_.Call(request, 4).error_code;
  }
  kafka::OffsetCommitRequest CommitRequest(std::string_view topic, std::int64_t offset,
                                           std::int32_t leader_epoch = 4) {
    kafka::OffsetCommitRequest request;
    request.group_id = "g";
    auto& asked = request.topics.emplace_back();
    asked.name = topic;
    auto& partition = asked.partitions.emplace_back();
    partition.partition_index = 1;
    partition.committed_offset = offset;
    partition.committed_leader_epoch = leader_epoch;
    partition.committed_metadata = "note";
    return request;
  }
  // Of the first generation.
  static kafka::OffsetCommitRequest OfMember(std::string_view member,
                                             kafka::OffsetCommitRequest request) {
    request.member_id = member;
    request.generation_id_or_member_epoch = 1;
    return request;
  }
  KafkaError Commit(const kafka::OffsetCommitRequest& request, std::int16_t version = 8) {
    return cluster_.Call(request, version).topics.at(0).partitions.at(0).error_code;
  }
  std::int64_t Fetch(std::string_view topic = "t") {
    kafka::OffsetFetchRequest request;
    auto& group = request.groups.emplace_back();
    group.group_id = "g";
    group.topics->push_back({.name = topic, .partition_indexes = {1}});
    const auto response = cluster_.Call(request, 8);
    EXPECT_EQ(response.groups.at(0).error_code, KafkaError::kNone);
    return response.groups.at(0).topics.at(0).partitions.at(0).committed_offset;
  }
  FakePartition& Coordinated() { return cluster_.At(offsets_, 0); }

  FakeCluster cluster_;
  const Uuid offsets_, topic_;
};

}  // namespace kronika::broker
