// Safety rules G1 and Q11: conditions that each, alone, keep a queue's record or its dead letter.
#include "tests/unit/broker/share/share_world.h"

namespace kronika::broker::deletion_conditions_test {

using QueueConditions = ShareLeaderTest;

TEST_F(QueueConditions, ARecordWithoutATimestampDoesNotExpire) {
  Open({{"kronika.share.ttl.ms", "1000"}});
  Produce(1, {.timestamp = wal::kNoTimestamp});
  EXPECT_EQ(Fetch(kAnn), "0-0*1");
}

TEST_F(QueueConditions, OnlyLettersThatWereDueBeforeAConfirmationAreDropped) {
  Open();
  Produce(2);
  Fetch(kAnn);
  gate_.is_open = gate_.answers_at_once = false;
  for (const std::int64_t offset : {0, 1}) {
    Ack(kAnn, {offset, offset + 1}, AckType::kReject);
    WorkOn();
  }
  gate_.is_open = true;
  gate_.AnswerWaiting();
  WorkOn();
  EXPECT_EQ(Lag(), 1);
}

TEST_F(QueueConditions, ALetterToAnotherTopicKeepsItsRecordThroughAnOutage) {
  const auto topic = std::make_shared<metadata::Topic>();
  topic->name = "jobs";
  topic->partitions = {std::make_shared<metadata::Partition>(host_.group_id())};
  const auto image = std::make_shared<metadata::Image>();
  image->topics.Set(topic->id, topic);
  image->groups.Set(host_.group_id(), {topic->id, 0});
  image_ = image;
  Open({{"errors.deadletterqueue.copy.record.enable", "true"},
        {"errors.deadletterqueue.topic.name", "dlq.jobs"}});
  Produce(1);
  Fetch(kAnn);
  Ack(kAnn, {0, 1}, AckType::kReject);
  for (const bool is_up : {false, true}) {
    dead_letters_.is_up = is_up;
    WorkOn();
  }
  EXPECT_EQ(dead_letters_.letters, std::vector<std::string>{"0:v"});
}

}  // namespace kronika::broker::deletion_conditions_test
