// Every pair of served APIs on one connection: the second request starts when the first one is
// answered, so no read overtakes a write. tests/support/ordered.py asks real brokers.
#include <gtest/gtest.h>

#include <set>
#include <utility>

#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "proto/kafka/api_table.h"
#include "tests/unit/broker/net/connection_fakes.h"
#include "tests/unit/broker/net/socket_client.h"

namespace kronika::broker::net {
namespace {

// Whether the second of two requests that arrive together starts before the first has an outcome.
bool Overlap(kafka::ApiKey first, kafka::ApiKey second) {
  SeededRng rng{1};
  SimScheduler scheduler{rng};
  SimLoop loop{scheduler};
  FakeStream stream;
  FakeSink sink;
  const auto connection = std::make_shared<Connection>(
      ConnectionLimits{}, Peer{}, &stream, &sink,
      std::make_shared<RequestMemory>(&loop, &NullLog(), RequestMemoryOptions{}));
  connection->Start();
  Feed(*connection, stream,
       Framed(WithKey(std::to_underlying(first))) + Framed(WithKey(std::to_underlying(second))));
  const bool overlap = sink.requests.size() == 2;
  sink.Reply(0, "answer");
  stream.sending = false;
  connection->OnSent();
  EXPECT_EQ(sink.requests.size(), 2u) << "the second request never starts";
  return overlap;
}

TEST(RequestOrder, OnlyProduceBehindProduceAndCommitBehindCommitOverlap) {
  using Pairs = std::set<std::pair<std::string_view, std::string_view>>;
  Pairs overlapping;
  for (const kafka::ApiInfo& first : kafka::ApiTable()) {
    for (const kafka::ApiInfo& second : kafka::ApiTable()) {
      if (Overlap(first.key, second.key)) overlapping.emplace(first.name, second.name);
    }
  }
  EXPECT_EQ(overlapping, (Pairs{{"Produce", "Produce"}, {"OffsetCommit", "OffsetCommit"}}));
}

}  // namespace
}  // namespace kronika::broker::net
