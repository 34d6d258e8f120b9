// Freshness: how old an image is said to be when the controller is away or ahead (safety rule C12).
#include "broker/membership/freshness.h"

#include <gtest/gtest.h>

#include "base/fake/sim_loop.h"

namespace kronika::broker {
namespace {

using std::chrono::seconds;

class FreshnessTest : public testing::Test {
 protected:
  void Ask(Done<Index> done) {
    ++questions_;
    loop_.RunAfter(delay_,
                   [answer = committed_, done = std::move(done)]() mutable { done(answer); });
  }
  Duration AgeAfter(int time) {
    scheduler_.RunFor(seconds(time));
    return freshness_.Age().value_or(Duration::max());
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  std::shared_ptr<metadata::Image> image_ = std::make_shared<metadata::Image>();
  Result<Index> committed_ = Index{};
  Duration delay_{};
  bool registered_ = false;
  int questions_ = 0;
  Freshness freshness_{{loop_, [this] { return image_; }, [this] { return registered_; },
                        [this](Instant, Done<Index> done) { Ask(std::move(done)); }}};
};

TEST_F(FreshnessTest, AnImageAgesWithoutAController) {
  freshness_.Start();
  EXPECT_LE(AgeAfter(100), seconds(2));
  committed_ = Fail(ErrorCode::kTimedOut, "no controller");
  EXPECT_GE(AgeAfter(30), Freshness::kAgeMax);
  committed_ = Index{};
  EXPECT_LE(AgeAfter(2), seconds(2));
}

TEST_F(FreshnessTest, HearingTheControllerIsNotEnough) {
  committed_ = Index{7};
  freshness_.Start();
  EXPECT_EQ(AgeAfter(40), Duration::max()) << "the image from the disk";
  image_->applied = {7};
  committed_ = Index{8};
  EXPECT_GE(AgeAfter(2), seconds(40));
  image_->applied = {8};
  EXPECT_LE(AgeAfter(2), seconds(2));
}

TEST_F(FreshnessTest, ALateAnswerIsAsOldAsItsQuestion) {
  delay_ = seconds(40);
  freshness_.Start();
  EXPECT_GE(AgeAfter(41), seconds(41));
  EXPECT_TRUE(freshness_.Age());
}

TEST_F(FreshnessTest, ARegistrationConfirmsTheImageAsOfTheStart) {
  registered_ = true;
  EXPECT_EQ(AgeAfter(5), seconds(5));
}

TEST_F(FreshnessTest, OneRequestIsOpenAndCountsAsSoonAsItsIndexIsApplied) {
  delay_ = seconds(3);
  committed_ = Index{7};
  freshness_.Start();
  EXPECT_EQ(AgeAfter(5), Duration::max());
  EXPECT_EQ(questions_, 1);
  image_->applied = {7};
  EXPECT_EQ(freshness_.Age(), seconds(5));
}

}  // namespace
}  // namespace kronika::broker
