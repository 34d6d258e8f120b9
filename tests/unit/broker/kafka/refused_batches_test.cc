// RefusedBatches: which error the batches behind a rejected one get.
#include "broker/kafka/request/refused_batches.h"

#include <gtest/gtest.h>

namespace kronika::broker {
namespace {

// A leader reports a gap only after a quorum has confirmed it, but other errors at once.
TEST(RefusedBatches, RejectionsMayComeInAnotherOrderThanTheBatches) {
  RefusedBatches refused;
  const auto note = [&](std::int32_t sequence, KafkaError error) {
    return refused.Note({.records = 10, .producer_id = 7, .first_sequence = sequence}, error);
  };
  note(10, KafkaError::kNotLeaderOrFollower);
  note(30, KafkaError::kNotEnoughReplicas);
  EXPECT_EQ(note(20, KafkaError::kOutOfOrderSequenceNumber), KafkaError::kNotLeaderOrFollower);
  EXPECT_EQ(note(20, KafkaError::kOutOfOrderSequenceNumber), KafkaError::kOutOfOrderSequenceNumber)
      << "it came again without its predecessor";
}

}  // namespace
}  // namespace kronika::broker
