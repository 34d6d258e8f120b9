// Recompress: every codec into every other keeps the records and the numbers around them.
#include "wal/recompress.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "wal/record_builder.h"
#include "wal/record_reader.h"

namespace kronika::wal {
namespace {

constexpr Codec kAll[] = {Codec::kNone, Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd};

Slice Build(Codec codec, int records) {
  RecordBuilder builder(
      {.codec = codec, .producer_id = 9, .producer_epoch = 2, .base_sequence = 40});
  for (int i = 0; i < records; ++i) {
    const std::string value(static_cast<std::size_t>(i % 700), 'a');
    builder.Add({.timestamp = 1000 + i, .key = std::to_string(i), .value = value});
  }
  return builder.Build();
}

std::vector<std::string> ValuesOf(const Slice& batch) {
  RecordReader reader(batch.bytes(), *ParseBatchHeader(batch.bytes()));
  std::vector<std::string> out;
  while (true) {
    const auto record = reader.Next();
    if (!record) return {"does not read: " + record.error().Describe()};
    if (*record == nullptr) return out;
    out.push_back(std::string(AsText(*(*record)->key)) + std::string(AsText(*(*record)->value)));
  }
}

TEST(Recompress, KeepsRecordsAndNumbersFromEveryCodecToEveryOther) {
  for (const Codec from : kAll) {
    const Slice batch = Build(from, 2000);
    const BatchHeader before = *ParseBatchHeader(batch.bytes());
    for (const Codec to : kAll) {
      const auto after = Recompress(batch.bytes(), before, {.codec = to});
      ASSERT_TRUE(after) << Name(from) << " to " << Name(to);
      EXPECT_EQ(
          CheckBatch(after->bytes(), {.message_bytes_max = 1 << 24, .segment_bytes = 1 << 24}),
          BatchVerdict::kOk);
      const BatchHeader header = *ParseBatchHeader(after->bytes());
      EXPECT_EQ(header.codec(), to);
      EXPECT_EQ(header.producer_id, 9);
      EXPECT_EQ(header.base_sequence, 40);
      EXPECT_EQ(header.max_timestamp, before.max_timestamp);
      EXPECT_EQ(header.record_count, 2000);
      EXPECT_EQ(ValuesOf(*after), ValuesOf(batch)) << Name(from) << " to " << Name(to);
    }
  }
}

TEST(Recompress, ABatchOfSeveralPiecesIsOneFrame) {
  const Slice batch = Build(Codec::kZstd, 30'000);
  const BatchHeader header = *ParseBatchHeader(batch.bytes());
  const auto values = ValuesOf(batch);
  for (const Codec to : kAll) {
    EXPECT_TRUE(ValuesOf(*Recompress(batch.bytes(), header, {.codec = to})) == values) << Name(to);
    const auto bounded = Renumber(batch.bytes(), header, {.codec = to}, /*bytes_max=*/10'000);
    ASSERT_FALSE(bounded) << Name(to);
    EXPECT_EQ(bounded.error().code, ErrorCode::kInvalidArgument);
  }
}

TEST(Recompress, ALevelMakesADifference) {
  const Slice batch = Build(Codec::kNone, 2000);
  const BatchHeader header = *ParseBatchHeader(batch.bytes());
  const auto size = [&](Codec codec, int level) {
    return Recompress(batch.bytes(), header, {.codec = codec, .level = level})->size();
  };
  EXPECT_LT(size(Codec::kGzip, 9), size(Codec::kGzip, 1));
  EXPECT_LT(size(Codec::kLz4, 12), size(Codec::kLz4, 9)) << "9 is the fast mode, as in Kafka";
  EXPECT_LT(size(Codec::kZstd, 19), size(Codec::kZstd, 1));
}

}  // namespace
}  // namespace kronika::wal
