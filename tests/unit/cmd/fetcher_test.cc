// What a consumer gets of a fetch with transactions in it.
#include "client/fetcher.h"

#include <gtest/gtest.h>

#include "wal/record_builder.h"

namespace kronika::client {
namespace {

// `log` has two characters an offset, from 10 on: a producer's digit, then d for its data, p for
// data outside of a transaction, C or A for a marker. Gives the visible offsets.
std::string Visible(std::string_view log, std::multimap<std::int64_t, std::int64_t> aborted) {
  Slices batches;
  std::int64_t offset = 10;
  for (std::size_t at = 0; at < log.size(); at += 3) {
    const char kind = log[at + 1];
    const wal::RecordBuilder::Options options{.base_offset = offset++,
                                              .producer_id = log[at] - '0',
                                              .producer_epoch = 0,
                                              .transactional = kind != 'p'};
    batches.push_back(kind == 'C' || kind == 'A'
                          ? wal::BuildTransactionMarker(options, 0, kind == 'C', 0)
                          : wal::RecordBuilder(options).Add({.value = "v"}).Build());
  }
  std::string out;
  const auto read =
      ReadVisibleRecords({.records = Flatten(batches), .aborted = std::move(aborted)}, 10,
                         [&](const auto&, const auto& record) {
                           out += (out.empty() ? "" : " ") + std::to_string(record.offset);
                         });
  EXPECT_EQ(read.value().next_offset, offset);
  return out;
}

TEST(VisibleRecords, WithoutAnAbortedListOnlyMarkersAreHidden) {
  EXPECT_EQ(Visible("1d 1A 1d 1C", {}), "10 12");
}

TEST(VisibleRecords, AnAbortReachesFromItsFirstOffsetToItsMarker) {
  EXPECT_EQ(Visible("1d 1C 1d 1d 1A 1d 1C 1d 1A", {{12, 1}, {17, 1}}), "10 15");
}

TEST(VisibleRecords, OtherProducersInBetweenStay) {
  EXPECT_EQ(Visible("1d 2d 3p 2C 1d 1A", {{10, 1}}), "11 12");
}

TEST(VisibleRecords, AnAbortMayBeginBeforeTheFetchAndEndBehindIt) {
  EXPECT_EQ(Visible("1d 2d 2A 1d", {{3, 1}, {11, 2}}), "");
}

}  // namespace
}  // namespace kronika::client
