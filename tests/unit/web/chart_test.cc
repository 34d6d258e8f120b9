// The brokers' time series on their way to one chart.
#include "services/console/chart.h"

#include <gtest/gtest.h>

namespace kronika::web {
namespace {

Chart::Line LastFour(const Chart::Line& line) {
  return {line.end() - 4, line.end()};
}

TEST(Chart, BrokersAreAddedUpWhateverTheirClocks) {
  Chart chart(1000, Chart::Merge::kSum);
  chart.Add({{"", 998, {1}}});
  chart.Add({{"", 999, {10}}, {"", 1000, {20}}, {"", 1001, {30}}});
  EXPECT_EQ(LastFour(chart.Column(0)), (Chart::Line{std::nullopt, 1, 11, 21}));
}

TEST(Chart, AGroupWithTwoCoordinatorsCountsOnce) {
  Chart chart(1000, Chart::Merge::kMax);
  chart.Add({{"", 1, {5}}, {"", 999, {}}});
  chart.Add({{"", 998, {4}}, {"", 1000, {}}});
  EXPECT_EQ(LastFour(chart.Column(0)), (Chart::Line{5, 5, 4, std::nullopt}));
}

TEST(Chart, QuantilesAreOfAllBrokersRequests) {
  Chart chart(1000, Chart::Merge::kSum);
  chart.Add({{"", 997, {0, 0, 0}}, {"", 998, {2, 0, 0}}});
  chart.Add({{"", 999, {0, 4, 0}}, {"", 1000, {0, 0, 9}}});
  constexpr std::int64_t kBounds[] = {100, 200};
  EXPECT_EQ(LastFour(chart.Quantile(0.5, kBounds)), (Chart::Line{std::nullopt, 50, 125, 200}));
}

TEST(ConsoleQuery, AFrameThatIsCutIsRefused) {
  const Slice query = broker::EncodeConsoleQuery({.names = {"a", "b"}});
  const Slice rows = broker::EncodeConsoleRows({{"a", 7, {0.5}}});
  EXPECT_EQ(broker::DecodeConsoleQuery(query).value().names.at(1), "b");
  EXPECT_EQ(broker::DecodeConsoleRows(rows).value().at(0).values, std::vector{0.5});
  for (std::size_t size = 0; size < query.size(); ++size)
    EXPECT_FALSE(broker::DecodeConsoleQuery(Slice::CopyOf(query.bytes().first(size))));
  for (std::size_t size = 0; size < rows.size(); ++size)
    EXPECT_FALSE(broker::DecodeConsoleRows(Slice::CopyOf(rows.bytes().first(size))));
}

}  // namespace
}  // namespace kronika::web
