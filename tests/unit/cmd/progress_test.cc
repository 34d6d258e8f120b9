// The time left of long work.
//
// Single thread.
#include "cmd/cli/terminal/progress.h"

#include <gtest/gtest.h>

namespace kronika::cmd {
namespace {

TEST(Pace, TimeLeftIsToldOnlyOfWorkThatShrinks) {
  Pace pace;
  const auto told = [&](int second, std::int64_t left) {
    pace.Note(left, client::Moment(std::chrono::seconds(second)));
    std::vector<Fact> facts;
    pace.AddTimeLeft(facts);
    return facts.empty() ? "" : facts.front().second;
  };
  EXPECT_EQ(told(10, 100), "");
  EXPECT_EQ(told(11, 100), "");
  EXPECT_EQ(told(12, 80), "8");
  EXPECT_EQ(told(13, 200), "");
  EXPECT_EQ(told(14, 150), "3");
  EXPECT_EQ(told(15, 0), "0");
}

}  // namespace
}  // namespace kronika::cmd
