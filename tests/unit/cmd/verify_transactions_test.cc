// The checker of transactions finds each kind of violation, and nothing in a right history.
#include <gtest/gtest.h>

#include "cmd/verify/transaction_checker.h"

namespace kronika::verify {
namespace {

constexpr Place kInput{Role::kInput, 0};
constexpr Place kOutput{Role::kOutput, 0};
constexpr Place kCompacted{Role::kCompacted, 0};

// Every case goes through the history's text.
class VerifyTransactions : public testing::Test {
 protected:
  void Reach(Outcome outcome, std::int64_t number) {
    text_ += TransactionLine(number, {.outcome = outcome});
  }
  void Begin(std::int64_t number) { Reach(Outcome::kUnfinished, number); }
  void Ask(std::int64_t number, std::vector<Written> written, Consumed consumed = {}) {
    text_ += TransactionLine(
        number,
        {.outcome = Outcome::kCommitAsked, .consumed = consumed, .written = std::move(written)});
  }
  void Commit(std::int64_t number, std::vector<Written> written, Consumed consumed = {}) {
    Begin(number);
    Ask(number, std::move(written), consumed);
    Reach(Outcome::kCommitted, number);
  }
  void Read(Place place, std::vector<Seen> records, std::int32_t broker = 1) {
    text_ +=
        ReadingLine({.place = place, .broker = broker, .to = 100, .records = std::move(records)});
  }
  // "KIND TOPIC@OFFSET;" of each finding.
  std::string Check(std::int64_t group_offset = 0) {
    Findings findings;
    CheckTransactions(ParseTransactionHistory(text_).value(), {{0, group_offset}}, findings);
    std::string out;
    for (const auto& each : findings.named)
      out +=
          std::string(Name(each.kind)) + " " + each.topic + "@" + std::to_string(each.offset) + ";";
    return out;
  }

  std::string text_ = HeadLines(
      {.name = "v",
       .starts = {{kInput, 0}, {kOutput, 0}, {kCompacted, 0}, {{Role::kExpiring, 0}, 0}}});
};

TEST_F(VerifyTransactions, ARightHistoryHasNoFinding) {
  Commit(1, {{kInput, 0, 0}});
  Read(kInput, {{0, 1, 0}});
  Begin(2);
  Reach(Outcome::kAborted, 2);
  Commit(3, {{kOutput, 0, 2}, {kOutput, 0, 3}, {kOutput, 0, 100}}, {0, 0, 2});
  Begin(4);
  Read(kOutput, {{2, 3, 0}, {3, 3, 1}});
  EXPECT_EQ(Check(2), "");
}

TEST_F(VerifyTransactions, AnAbortedRecordIsFoundOnce) {
  Begin(1);
  Reach(Outcome::kAborted, 1);
  Read(kOutput, {{5, 1, 0}});
  Read(kOutput, {{5, 1, 0}});
  EXPECT_EQ(Check(), "aborted v-output@5;");
}

TEST_F(VerifyTransactions, AReadBeforeTheCommitIsFoundEvenIfTheCommitFollows) {
  Begin(1);
  Read(kOutput, {{5, 1, 0}});
  EXPECT_EQ(Check(), "uncommitted v-output@5;");
  Ask(1, {{kOutput, 0, 5}});
  Reach(Outcome::kCommitted, 1);
  EXPECT_EQ(Check(), "uncommitted v-output@5;");
}

TEST_F(VerifyTransactions, AnUnansweredCommitMayGoEitherWayButNotBoth) {
  Begin(1);
  Ask(1, {{kInput, 0, 7}, {kOutput, 0, 5}}, {0, 0, 2});
  const std::string asked = text_;
  Read(kInput, {{7, 1, 0}});
  Read(kOutput, {{5, 1, 1}});
  EXPECT_EQ(Check(2), "");
  EXPECT_EQ(Check(0), "offsets v-input@2;") << "records without their offset";
  text_ = asked;
  Read(kOutput, {});
  EXPECT_EQ(Check(0), "");
  EXPECT_EQ(Check(2), "offsets v-input@0;") << "an offset without its records";
  Read(kInput, {{7, 1, 0}});
  EXPECT_EQ(Check(2), "torn v-output@5;");
}

TEST_F(VerifyTransactions, ALossOnOneReplicaIsFound) {
  Commit(1, {{kOutput, 0, 5}});
  Read(kOutput, {{5, 1, 0}}, 1);
  Read(kOutput, {}, 2);
  EXPECT_EQ(Check(), "lost v-output@5;");
}

TEST_F(VerifyTransactions, AnOffsetThatWasAcknowledgedTwiceIsALoss) {
  Commit(1, {{kOutput, 0, 5}});
  Commit(2, {{kOutput, 0, 5}});
  Read(kOutput, {{5, 1, 0}});
  EXPECT_EQ(Check(), "lost v-output@5;");
}

TEST_F(VerifyTransactions, ASecondCopyIsFound) {
  Commit(1, {{kOutput, 0, 5}});
  Read(kOutput, {{5, 1, 0}, {6, 1, 0}});
  EXPECT_EQ(Check(), "duplicated v-output@6;");
}

TEST_F(VerifyTransactions, InputThatWasTransformedTwiceOrSkippedIsFound) {
  Commit(1, {}, {0, 0, 4});
  Commit(2, {}, {0, 2, 6});
  Commit(3, {}, {0, 8, 9});
  EXPECT_EQ(Check(9), "duplicated v-input@2;offsets v-input@6;");
}

TEST_F(VerifyTransactions, OnlyTheCompactedTopicMayDropAReplacedRecord) {
  Commit(1, {{kCompacted, 9, 0}, {kOutput, 9, 0}, {kCompacted, 8, 1}});
  Commit(2, {{kCompacted, 9, 3}, {kOutput, 9, 2}});
  Read(kCompacted, {{3, 2, 0}});
  Read(kOutput, {{2, 2, 1}});
  EXPECT_EQ(Check(), "lost v-compacted@1;lost v-output@0;");
}

TEST_F(VerifyTransactions, AnOpenTransactionReplacesNoRecord) {
  Commit(1, {{kCompacted, 9, 0}});
  Read(kCompacted, {});
  Commit(2, {{kCompacted, 9, 200}});
  EXPECT_EQ(Check(), "lost v-compacted@0;");
}

TEST_F(VerifyTransactions, StrangeRecordsAreFound) {
  Commit(1, {{kInput, 0, 2}, {kOutput, 0, 4}, {kOutput, 0, 5}});
  Read(kOutput,
       {{0, kDamagedValue}, {1, kForeignValue}, {2, 1, 0}, {3, 1, -1}, {5, 1, 2}, {4, 1, 1}});
  EXPECT_EQ(Check(),
            "damaged v-output@0;unexpected v-output@1;unexpected v-output@2;unexpected "
            "v-output@3;reordered v-output@4;");
}

TEST_F(VerifyTransactions, ALineThatWasCutOffCountsAsNotWritten) {
  Begin(1);
  Ask(1, {{kOutput, 0, 5}});
  text_.pop_back();
  text_ += NoteLine("two\nlines");
  Read(kOutput, {{5, 1, 0}});
  EXPECT_EQ(Check(), "uncommitted v-output@5;");
}

TEST_F(VerifyTransactions, AWrongLineIsRefused) {
  Begin(1);
  for (const char* line : {"begin 1;", "begin x;", "committed 1;", "aborted 2;", "commit 1 0 0;",
                           "read 4 0 1 0 9;", "read 0 0 1 0 9 1;", "start 0 7 0;", "what;"})
    EXPECT_FALSE(ParseTransactionHistory(text_ + "\n" + line)) << line;
}

}  // namespace
}  // namespace kronika::verify
