// Which connections the broker closes to free a librdkafka producer.
#include "broker/kafka/clients/stalled_offsets.h"

#include <gtest/gtest.h>

#include "base/fake/sim_loop.h"
#include "proto/kafka/add_offsets_to_txn.h"

namespace kronika::broker::stalled_offsets_test {
namespace {

using Ids = std::vector<std::uint64_t>;

class StalledOffsets : public testing::Test {
 protected:
  net::Completion AddOffsets(std::uint64_t connection) {
    const net::Peer peer{.id = connection, .close = [this, connection](const std::string&) {
                           closed_.push_back(connection);
                           watch_.OnClosed(connection);
                         }};
    kafka::AddOffsetsToTxnRequest request;
    request.producer_id = 7;
    return watch_.OnAddOffsets(peer, 0, Flatten(request.Encode(0)), [](const net::Outcome&) {});
  }
  void Wait() { scheduler_.RunFor(2 * StalledOffsetsWatch::kPatience); }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  StalledOffsetsWatch watch_{loop_};
  Ids closed_;
};

TEST_F(StalledOffsets, ASlowProducerIsDisconnectedOnceAfterTheResponse) {
  net::Completion answer = AddOffsets(1);
  Wait();
  EXPECT_EQ(closed_, Ids{});
  answer({});
  Wait();
  EXPECT_EQ(closed_, Ids{1});
  for (int transaction = 0; transaction < 2; ++transaction) {
    AddOffsets(2)({});
    Wait();
  }
  EXPECT_EQ(closed_, Ids{1});
  AddOffsets(3)({});
  Wait();
  EXPECT_EQ(closed_, (Ids{1, 3})) << "it may have bootstrapped again";
}

TEST_F(StalledOffsets, AConnectionThatHasEndedATransactionIsLeftAlone) {
  AddOffsets(1)({});
  watch_.OnEndTransaction(1);
  AddOffsets(1)({});
  Wait();
  EXPECT_EQ(closed_, Ids{});
}

TEST(StalledOffsetsClients, AreThoseThatUseLibrdkafka) {
  EXPECT_TRUE(UsesLibrdkafka("librdkafka", "2.16.0"));
  EXPECT_TRUE(UsesLibrdkafka("confluent-kafka-go", "2.16.0"));
  EXPECT_FALSE(UsesLibrdkafka("apache-kafka-java", "4.4.0"));
}

}  // namespace
}  // namespace kronika::broker::stalled_offsets_test
