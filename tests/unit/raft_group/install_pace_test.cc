// How fast the chunks of installs leave.
#include "raft/snapshot/install_pace.h"

#include <gtest/gtest.h>

namespace kronika::raft::install_pace_test {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

constexpr double kMegabyte = 1e6;
constexpr std::size_t kChunk = 500'000;

// A sender that could read 5,000 MB/s.
struct Link {
  // MB/s in the last second of three.
  double Run() {
    std::size_t sent = 0;
    pace.OnAnswered(0, delay);
    for (int step = 0; step < 30'000; ++step) {
      now = now + microseconds(100);
      demand.written += static_cast<std::uint64_t>(producers * kMegabyte / 10'000);
      if (pace.Wait(demand, now) > Duration::zero()) continue;
      pace.OnSent(kChunk);
      pace.OnAnswered(kChunk, delay + busy);
      sent += step >= 20'000 ? kChunk : 0;
    }
    return static_cast<double>(sent) / kMegabyte;
  }

  double producers = 1;  // MB/s
  Duration delay = microseconds(100);
  Duration busy = microseconds(500);  // with each chunk
  InstallPace::Demand demand = {};
  InstallPace pace = {};
  Instant now = {};
};

TEST(InstallPace, TheRateHoldsOnALoopThatComesBackLate) {
  InstallPace pace;
  std::size_t sent = 0;
  for (Instant now; now < Instant{std::chrono::seconds(1)}; now = now + milliseconds(10)) {
    for (; pace.Wait({.rate = 300'000'000}, now) == Duration::zero(); sent += kChunk)
      pace.OnSent(kChunk);
  }
  EXPECT_NEAR(static_cast<double>(sent) / kMegabyte, 300, 5);
}

TEST(InstallPace, WithoutProducersNothingWaits) {
  Link link{.producers = 0};
  EXPECT_EQ(link.Run(), 5000);
  link.producers = 1;
  EXPECT_LT(link.Run(), 500);
}

TEST(InstallPace, AFasterPeerIsSentMoreAndDelayCostsNothing) {
  const double usual = Link{}.Run();
  EXPECT_NEAR(Link{.busy = microseconds(250)}.Run(), 2 * usual, 2);
  EXPECT_NEAR(Link{.delay = milliseconds(100)}.Run(), usual, 1);
}

TEST(InstallPace, GainsOnProducersHoweverSlowTheAnswersAre) {
  for (const double producers : {1, 50, 1000})
    EXPECT_GT((Link{.producers = producers, .busy = milliseconds(900)}.Run()), 1.4 * producers);
}

TEST(InstallPace, LowPriorityIsSlowerAndStillGainsOnProducers) {
  EXPECT_NEAR(Link{.demand = {.low_priority = true}}.Run(), Link{}.Run() / 2, 1);
  Link slow{.producers = 10, .busy = milliseconds(900)};
  EXPECT_NEAR(slow.Run(), 48, 1);
  slow.demand.low_priority = true;
  EXPECT_NEAR(slow.Run(), 19, 1);
}

TEST(InstallPace, ARateThatIsSetCountsWithAndWithoutProducers) {
  for (const double producers : {0, 500}) {
    Link link{.producers = producers, .demand = {.rate = 1}};
    EXPECT_EQ(link.Run(), 0);
    link.demand.rate = 700'000'000;
    EXPECT_NEAR(link.Run(), 700, 1);
  }
}

TEST(InstallPace, APauseIsNotSavedUp) {
  InstallPace pace;
  const Instant later = Instant{} + std::chrono::hours(1);
  EXPECT_EQ(pace.Wait({.rate = 10'000'000}, later), Duration::zero());
  pace.OnSent(kChunk);
  EXPECT_GT(pace.Wait({.rate = 10'000'000}, later), milliseconds(45));
}

}  // namespace
}  // namespace kronika::raft::install_pace_test
