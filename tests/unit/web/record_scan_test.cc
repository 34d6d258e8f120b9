// RecordScan over drawn logs with gaps, short fetches and scans that stop early.
#include "services/console/record_scan.h"

#include <gtest/gtest.h>

#include "base/rng.h"
#include "wal/record_builder.h"

namespace kronika::web {
namespace {

constexpr std::int32_t kPartitions = 3;
constexpr std::int64_t kFirstOffset = std::int64_t{1} << 60;
using Place = std::pair<std::int32_t, std::int64_t>;

struct Logs {
  Logs(std::uint64_t seed, bool times_rise) : rng(seed) {
    for (std::int32_t each = 0; each < kPartitions; ++each)
      all[each] = {kFirstOffset, kFirstOffset};
    for (std::int64_t now = 0; now < 300;) {
      const auto partition = static_cast<std::int32_t>(Draw(kPartitions));
      std::int64_t& end = all[partition].to;
      if (rng.Chance(0.1)) end += Draw(10'000);
      wal::RecordBuilder builder({.base_offset = end});
      for (auto left = 1 + Draw(20); left > 0; --left, ++end, ++now) {
        const bool matches = rng.Chance(0.5);
        builder.Add(
            {.timestamp = times_rise ? now : Draw(20), .value = matches ? "a NEEDLE" : "hay"});
        if (matches) matching.emplace_back(partition, end);
      }
      batches[partition][end] = builder.Build();
    }
  }
  std::int64_t Draw(std::uint64_t below) { return static_cast<std::int64_t>(rng.Below(below)); }

  // As a broker answers: one whole batch at least, then cut anywhere.
  Slice Fetch(std::int32_t partition, std::int64_t offset, std::size_t bytes_max) {
    std::string out;
    for (const auto& [end, batch] : batches[partition]) {
      if (end <= offset) continue;
      if (out.empty()) bytes_max = std::max(bytes_max, batch.size());
      out += AsText(batch.bytes());
    }
    return Slice::CopyOf(out.substr(0, bytes_max));
  }

  // All pages, turned to the oldest first.
  std::vector<Place> Read(bool newest_first, int fetches_a_page, std::size_t bytes_max = SIZE_MAX) {
    std::vector<Place> out;
    Ranges rest = all;
    for (int page = 0; !rest.empty() && page < 10'000; ++page) {
      RecordScan scan(rest, {.newest_first = newest_first,
                             .matches =
                                 [](const wal::RecordView& record) {
                                   return AsText(record.value.value_or(Bytes{})) != "hay";
                                 },
                             .records_max = 7,
                             .bytes_max = bytes_max,
                             .out_of_time = [this] { return rng.Chance(0.1); }});
      for (int fetch = 0; fetch < fetches_a_page; ++fetch) {
        for (const auto& [partition, range] : rest) {
          const auto offset = scan.Next(partition);
          if (!offset) continue;
          const std::size_t bytes = rng.Below(3000);
          EXPECT_TRUE(
              scan.Take(partition, Fetch(partition, *offset, bytes), bytes).value_or(false));
        }
      }
      EXPECT_LE(scan.Records().size(), 7u);
      if (rng.Chance(0.1)) scan.Truncate(3);
      for (const auto& each : scan.Records()) out.emplace_back(each.partition, each.offset);
      rest = *ParseRanges(ToText(scan.Rest()));
    }
    EXPECT_TRUE(rest.empty());
    if (newest_first) std::ranges::reverse(out);
    return out;
  }

  SeededRng rng;
  Ranges all;
  std::map<std::int32_t, std::map<std::int64_t, Slice>> batches;  // by their end
  std::vector<Place> matching;                                    // as they were written
};

auto PlacesPerPartition(const std::vector<Place>& places) {
  std::map<std::int32_t, std::vector<std::int64_t>> out;
  for (const auto& [partition, offset] : places) out[partition].push_back(offset);
  return out;
}

TEST(RecordScan, PagesAreMergedByTime) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    Logs logs(seed, true);
    ASSERT_EQ(logs.Read(seed % 2 == 0, 500), logs.matching) << "seed " << seed;
  }
}

TEST(RecordScan, EarlyStopsAndWildTimesLoseAndRepeatNothing) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    Logs logs(seed, false);
    ASSERT_EQ(PlacesPerPartition(logs.Read(seed % 2 == 0, 3)), PlacesPerPartition(logs.matching))
        << "seed " << seed;
  }
}

TEST(RecordScan, PagesThatAreFullByBytesLoseAndRepeatNothing) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    Logs logs(seed, false);
    const std::size_t bytes_max = seed % 5 * sizeof(RecordExcerpt);
    ASSERT_EQ(PlacesPerPartition(logs.Read(seed % 2 == 0, 3, bytes_max)),
              PlacesPerPartition(logs.matching))
        << "seed " << seed;
  }
}

TEST(RecordScan, RefusesMalformedRanges) {
  for (const auto* text : {"1", "1.2", "1.2.3.4", "1.2.3_", "1.-2.3", "a.2.3", "1..3",
                           "2147483648.0.1", "0.0.9223372036854775808"})
    EXPECT_FALSE(ParseRanges(text)) << text;
}

TEST(RecordExcerpt, KeepsAllDigitsAndWholeCharacters) {
  Json out;
  AddRecord(
      ExcerptOf(1, {.offset = kFirstOffset + 1, .key = AsBytes("\xff<"), .value = AsBytes("ab€")},
                {.bytes_max = 4}),
      out);
  EXPECT_EQ(out.Take(),
            R"({"partition":1,"offset":"1152921504606846977","timestamp":"-1",)"
            R"("key":{"size":2,"shown":2,"hex":"ff3c"},"value":{"size":5,"shown":2,"text":"ab"},)"
            R"("header_count":0,"headers":[]})");
}

}  // namespace
}  // namespace kronika::web
