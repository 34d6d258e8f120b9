// The rates of a connection, and the pages in which a broker lists its connections.
#include "broker/kafka/clients/client_activity.h"

#include <gtest/gtest.h>

#include "proto/kafka/describe_cluster.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker::client_activity_test {
namespace {

using namespace std::chrono_literals;

TEST(ClientActivity, RatesFollowTheRecentRequests) {
  Instant now;
  ClientActivity activity({}, "User:a", now);
  const auto send = [&](int seconds, int per_second) {
    for (int i = 0; i < seconds * per_second; ++i)
      activity.CountRequest("id", 100, now = now + 1000ms / per_second);
  };
  send(5, 100);
  EXPECT_NEAR(activity.RatesAt(now).bytes_in, 10'000, 100);
  send(25, 10);
  EXPECT_NEAR(activity.RatesAt(now).requests, 10, 0.2);
  EXPECT_EQ(activity.RatesAt(now + 20s).requests, 0);
  now = now + 1h;
  send(20, 50);
  EXPECT_NEAR(activity.RatesAt(now).requests, 50, 1);
}

TEST(ClientActivity, OpenConnectionsAreListedInPages) {
  FakeCluster cluster;
  cluster.peer.set_paused = [](bool) {};
  cluster.peer.set_principal = [](const std::string&) {};
  for (cluster.peer.id = 1; cluster.peer.id <= 1002; ++cluster.peer.id) {
    cluster.Call(kafka::DescribeClusterRequest{.endpoint_type = 9}, 2);
    if (cluster.peer.id == 1) cluster.dispatcher->OnClosed(cluster.peer);
  }
  EXPECT_TRUE(cluster.Call(kafka::DescribeClusterRequest(), 2).connections.empty());
  const auto first = cluster.Call(kafka::DescribeClusterRequest{.connections_from = 0}, 2);
  ASSERT_EQ(first.connections.size(), 1000U);
  EXPECT_EQ(first.connections[0].client_id, "tests");
  EXPECT_EQ(first.connections[0].errors, 1);
  EXPECT_EQ(first.connections[0].last_error_code,
            std::to_underlying(KafkaError::kUnsupportedEndpointType));
  const auto second = cluster.Call(
      kafka::DescribeClusterRequest{.connections_from = first.next_connections_from}, 2);
  EXPECT_EQ(second.connections.size(), 2U);
  EXPECT_EQ(second.next_connections_from, 0);
}

}  // namespace
}  // namespace kronika::broker::client_activity_test
