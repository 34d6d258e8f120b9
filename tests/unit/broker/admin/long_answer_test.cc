// Answers that are gathered in steps: what runs between them, and where their text is written.
#include "broker/admin/long_answer.h"

#include <gtest/gtest.h>

#include <thread>

#include "base/runtime/asio_loop.h"

namespace kronika::broker::admin::long_answer_test {
namespace {

struct ThreeSteps final : LongAnswer {
  bool Gather() override { return ++steps == 3; }
  std::size_t items() const override { return size; }
  HttpAnswer Write() override {
    return {.body = std::this_thread::get_id() == made_on ? "on the loop" : "beside it"};
  }
  const std::thread::id made_on = std::this_thread::get_id();
  int steps = 0;
  std::size_t size = 0;
};

class LongAnswers : public testing::Test {
 protected:
  void Ask() {
    AnswerInSteps(loop_, owner_.watch(), "/test", answer_).later([this](HttpAnswer told) {
      body_ = std::move(told.body);
    });
  }
  bool RunUntil(const std::function<bool()>& condition) {
    return loop_.RunUntil(condition, std::chrono::seconds(20));
  }

  AsioLoop loop_;
  Lifetime owner_;
  const std::shared_ptr<ThreeSteps> answer_ = std::make_shared<ThreeSteps>();
  std::string body_;
};

TEST_F(LongAnswers, OtherWorkRunsBetweenTheSteps) {
  Ask();
  int steps_before = 0;
  loop_.Post([&] { steps_before = answer_->steps; });
  ASSERT_TRUE(RunUntil([&] { return !body_.empty(); }));
  EXPECT_EQ(steps_before, 2);
  EXPECT_EQ(body_, "on the loop");
}

TEST_F(LongAnswers, ALargeTextIsWrittenInTheBackground) {
  answer_->size = LongAnswer::kItemsOnLoopMax + 1;
  Ask();
  ASSERT_TRUE(RunUntil([&] { return !body_.empty(); }));
  EXPECT_EQ(body_, "beside it");
}

TEST_F(LongAnswers, NothingIsGatheredOnceTheOwnerHasGone) {
  Ask();
  owner_.End();
  ASSERT_TRUE(RunUntil([&] { return answer_.use_count() == 1; }));
  EXPECT_EQ(answer_->steps, 1);
  EXPECT_EQ(body_, "");
}

}  // namespace
}  // namespace kronika::broker::admin::long_answer_test
