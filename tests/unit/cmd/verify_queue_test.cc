// The checker of queues finds each kind of violation, and nothing in a right history.
#include <gtest/gtest.h>

#include "cmd/verify/queue_checker.h"

namespace kronika::verify::queue_test {
namespace {

using enum client::AcknowledgeType;

// Every case goes through the text. A transaction has one record, whose offset is its number.
class VerifyQueue : public testing::Test {
 protected:
  void Reach(Outcome outcome, std::int64_t offset, std::int64_t deliver_at_ms = 0) {
    text_ += TransactionLine(
        offset,
        QueueTransaction{.outcome = outcome, .records = {{{role_, 0}, offset, deliver_at_ms}}});
  }
  void Commit(std::int64_t offset, std::int64_t deliver_at_ms = 0) {
    for (const Outcome each : {Outcome::kUnfinished, Outcome::kCommitAsked, Outcome::kCommitted})
      Reach(each, offset, deliver_at_ms);
  }
  void Fetch(std::int64_t worker) { text_ += Lines(worker).Fetch(); }
  void Got(std::int64_t worker, Seen seen, std::int64_t count = 1) {
    text_ += Lines(worker).Got(0, seen, count, now_ms_);
  }
  void Deliver(std::int64_t worker, std::int64_t offset, std::int64_t count = 1) {
    Fetch(worker);
    Got(worker, {offset, offset, 0}, count);
  }
  void Ask(std::int64_t worker, std::int64_t offset, client::AcknowledgeType type) {
    text_ += Lines(worker).Ask(0, offset, type, now_ms_);
  }
  void Confirm(std::int64_t worker, std::int64_t offset, client::AcknowledgeType type) {
    Ask(worker, offset, type);
    text_ += Lines(worker).Answer(0, {offset}, true);
  }
  void Pass(std::int64_t group_start, std::int64_t log_start = 0) {
    text_ += PositionLine({{role_, 0}, group_start, log_start});
  }
  // "KIND@OFFSET;" of each finding.
  std::string Check(const std::vector<Seen>& dead_letters = {},
                    std::int64_t deliveries = kDeliveryLimit) {
    QueueHistory history = ParseQueueHistory(text_).value();
    for (const Seen& each : dead_letters)
      history.records[{Place{role_, 0}, each.offset}].dead_letters.push_back({each, deliveries});
    Findings findings;
    counts_ = CheckQueue(history, findings);
    std::string out;
    for (const auto& each : findings.named)
      out += std::string(Name(each.kind)) + "@" + std::to_string(each.offset) + ";";
    return out;
  }
  WorkerLines Lines(std::int64_t worker) const { return {.worker = worker, .role = role_}; }

  Role role_ = Role::kInput;
  std::int64_t now_ms_ = 10'000;
  std::string text_ = HeadLines(QueueRun{.name = "q", .partitions = 1, .tolerance_ms = 10});
  QueueCounts counts_;
};

TEST_F(VerifyQueue, ARightHistoryAccountsForEveryRecord) {
  for (const std::int64_t offset : {0, 1, 2, 3}) Commit(offset);
  Deliver(1, 0);
  Confirm(1, 0, kRelease);
  now_ms_ += kBackoffMs;
  Deliver(2, 0, 2);
  Confirm(2, 0, kAccept);
  Deliver(1, 1);
  Confirm(1, 1, kReject);
  Deliver(1, 2);
  Ask(1, 2, kAccept);
  Pass(3);
  EXPECT_EQ(Check({{1, 1, 0}, {1, 1, 0}}), "");
  EXPECT_EQ(std::tuple(counts_.committed, counts_.accepted, counts_.dead_letters, counts_.waiting,
                       counts_.redeliveries),
            std::tuple(4U, 2U, 1U, 1U, 1U));
}

TEST_F(VerifyQueue, APassedRecordThatWasNotFinishedIsLost) {
  for (const std::int64_t offset : {0, 1, 2, 3, 4}) Commit(offset);
  for (const std::int64_t offset : {1, 2, 3, 4}) Deliver(1, offset);
  Confirm(1, 1, kRelease);
  Confirm(1, 2, kReject);
  Ask(1, 3, kAccept);
  text_ += Lines(1).Answer(0, {3}, false);
  Ask(1, 4, kAccept);
  Deliver(2, 4);  // so the acceptance had failed
  EXPECT_EQ(Check(), "");
  Pass(5, 5);
  EXPECT_EQ(Check(), "lost@0;lost@1;lost@2;lost@3;lost@4;");
}

TEST_F(VerifyQueue, ADeadLetterNeedsARejectionOrTheLastDelivery) {
  for (const std::int64_t offset : {0, 1, 2, 3}) Commit(offset);
  for (const std::int64_t offset : {1, 2, 3}) Deliver(1, offset);
  Ask(1, 1, kReject);
  Ask(1, 2, kReject);
  text_ += Lines(1).Answer(0, {2}, false);
  Confirm(1, 3, kAccept);
  const std::vector<Seen> letters = {{0, 0, 0}, {1, 1, 0}, {2, 2, 0}, {3, 3, 0}};
  EXPECT_EQ(Check(letters, kDeliveryLimit - 1), "unexpected@0;unexpected@2;unexpected@3;");
  EXPECT_EQ(Check(letters, kDeliveryLimit), "");
}

TEST_F(VerifyQueue, RetentionExplainsOnlyWhatItTookBeforeTheGroupPassedIt) {
  role_ = Role::kExpiring;
  for (const std::int64_t offset : {0, 1, 2, 3}) Commit(offset);
  Pass(2, 1);
  Pass(4, 4);
  EXPECT_EQ(Check({{3, kForeignValue, 0}}), "lost@1;");
  EXPECT_EQ(counts_.expired, 2U);
}

TEST_F(VerifyQueue, AnUnansweredCommitCountsOnceOneOfItsRecordsCame) {
  text_ += "\nbegin 7;\ncommit 7 0 0 0 0 0 0 1 0;";
  Pass(2);
  EXPECT_EQ(Check(), "");
  EXPECT_EQ(Check({{0, 7, 0}}), "lost@1;");
}

TEST_F(VerifyQueue, OnlyAFetchThatBeganBeforeTheConfirmationMayBringTheRecordAgain) {
  for (const auto& [offset, type] : {std::pair(0, kAccept), std::pair(1, kReject)}) {
    Commit(offset);
    Deliver(1, offset);
    Fetch(2);
    Confirm(1, offset, type);
    Got(2, {offset, offset, 0});
  }
  EXPECT_EQ(Check(), "");
  Deliver(2, 0);
  Deliver(1, 1);
  EXPECT_EQ(Check(), "duplicated@0;duplicated@1;");
}

TEST_F(VerifyQueue, ARecordBeforeItsDeliveryTimeIsEarly) {
  Commit(0, now_ms_ + 10);
  Commit(1, now_ms_ + 11);
  Deliver(1, 0);
  Deliver(1, 1);
  EXPECT_EQ(Check(), "early@1;");
}

TEST_F(VerifyQueue, TheBackoffDoublesUpToItsBound) {
  const std::pair<int, std::int64_t> cases[] = {
      {2, 2 * kBackoffMs}, {2, kBackoffMs}, {4, kBackoffMaxMs}};
  for (std::int64_t offset = 0; const auto& [count, waited_ms] : cases) {
    Commit(offset);
    Deliver(1, offset, count);
    Confirm(1, offset, kRelease);
    now_ms_ += waited_ms;
    Deliver(2, offset++, count + 1);
  }
  EXPECT_EQ(Check(), "early@1;");
}

TEST_F(VerifyQueue, OnlyCommittedRecordsAreDeliveredOrDeadLetters) {
  for (const std::int64_t offset : {0, 1, 2}) Reach(Outcome::kUnfinished, offset);
  for (const std::int64_t offset : {0, 1}) Deliver(1, offset);
  Reach(Outcome::kAborted, 0);
  Reach(Outcome::kCommitAsked, 1);
  EXPECT_EQ(Check({{0, 0, 0}, {2, 2, 0}}), "aborted@0;aborted@0;uncommitted@1;uncommitted@2;");
}

TEST_F(VerifyQueue, ARecordIsWhatWasWrittenAtItsOffset) {
  Commit(0);
  Fetch(1);
  for (const Seen& each : {Seen{1, 0, 0}, {2, 0, 1}, {3, kDamagedValue, 0}}) Got(1, each);
  EXPECT_EQ(Check({{4, kForeignValue, 0}}), "moved@1;unexpected@2;damaged@3;unexpected@4;");
}

TEST_F(VerifyQueue, ALineThatCannotBeIsNamed) {
  for (const char* line : {"got 1 0 0 5 5 0 1 9;", "ask 1 0 0 5 1 9;", "confirmed 1 0 0 5;",
                           "committed 5;", "fetch x;", "other 1;"}) {
    const auto parsed = ParseQueueHistory(text_ + "\n" + line);
    ASSERT_FALSE(parsed) << line;
    EXPECT_TRUE(parsed.error().text.starts_with("line 4 ")) << parsed.error().text;
  }
  EXPECT_TRUE(ParseQueueHistory(text_ + "\ngot 1 0"));
}

}  // namespace
}  // namespace kronika::verify::queue_test
