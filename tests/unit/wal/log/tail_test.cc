// The tail: what is pinned stays, the rest goes in the order of its appends, and a block is charged
// whole and once.
#include "wal/tail.h"

#include <gtest/gtest.h>

#include "wal/record_builder.h"

namespace kronika::wal {
namespace {

Slice BatchForTail(std::int64_t base_offset, int records = 1, std::size_t bytes = 100) {
  RecordBuilder builder({.base_offset = base_offset});
  const std::string value(bytes, 'v');
  for (int i = 0; i < records; ++i) builder.Add({.value = value});
  return builder.Build();
}

std::vector<std::int64_t> Offsets(Tail& tail, std::int64_t from, ReadLimits limits = {}) {
  BatchRange range;
  range.next_offset = from;
  tail.Read(limits, range);
  std::vector<std::int64_t> out;
  for (const Slice& slice : range.batches) {
    for (std::size_t at = 0; at < slice.size();) {
      const auto header = ParseBatchHeader(slice.bytes().subspan(at));
      out.push_back(header->base_offset);
      at += header->total_bytes;
    }
  }
  return out;
}

using List = std::vector<std::int64_t>;

TEST(Tail, PinnedStaysAndTheOldestGoes) {
  const std::size_t block = BatchForTail(0).block_size();
  TailCache cache(3 * block);
  Tail one(cache), two(cache);
  for (int i = 0; i < 5; ++i) one.Append(BatchForTail(i), i, i + 1);
  EXPECT_EQ(cache.bytes(), 5 * block) << "pinned beyond the bound";
  EXPECT_EQ(Offsets(one, 0), (List{0, 1, 2, 3, 4}));
  one.Unpin(3);
  EXPECT_EQ(cache.bytes(), 3 * block);
  EXPECT_EQ(Offsets(one, 0), List{});
  EXPECT_EQ(Offsets(one, 2), (List{2, 3, 4})) << "0 and 1 went";
  one.Unpin(5);
  Offsets(one, 2, {.bytes_max = 1});
  two.Append(BatchForTail(0), 0, 1);
  EXPECT_EQ(Offsets(one, 2), List{}) << "what was read is no safer than what was not";
  EXPECT_EQ(Offsets(one, 3), (List{3, 4}));
}

TEST(Tail, ALateWriteOfOldBatchesDoesNotEvictNewerOnes) {
  TailCache cache(4 * BatchForTail(0).block_size());
  Tail early(cache), late(cache);
  for (int i = 0; i < 3; ++i) early.Append(BatchForTail(i), i, i + 1);
  for (int i = 0; i < 2; ++i) late.Append(BatchForTail(i), i, i + 1);
  late.Unpin(2);
  early.Unpin(3);
  EXPECT_EQ(Offsets(late, 0), (List{0, 1}));
  EXPECT_EQ(Offsets(early, 0), List{});
  EXPECT_EQ(Offsets(early, 1), (List{1, 2}));
}

TEST(Tail, WrittenBatchesKeepHalfOfTheBoundHoweverMuchIsPinned) {
  const std::size_t block = BatchForTail(0).block_size();
  TailCache cache(4 * block);
  Tail backlog(cache), tail(cache);
  for (int i = 0; i < 10; ++i) backlog.Append(BatchForTail(i), i, i + 1);
  for (int i = 0; i < 5; ++i) tail.Append(BatchForTail(i), i, i + 1);
  tail.Unpin(5);
  EXPECT_EQ(Offsets(tail, 3), (List{3, 4}));
  EXPECT_EQ(cache.bytes(), (10 + 2) * block);
}

TEST(Tail, ReadersOfOldRecordsTakeAtMostHalfFromReadersNearTheEnd) {
  TailCache cache(4 * BatchForTail(0).block_size());
  Tail tail(cache), old(cache);
  for (int i = 0; i < 4; ++i) tail.Append(BatchForTail(i), i, i + 1);
  tail.Unpin(4);
  for (int i = 0; i < 20; i += 2) old.Insert(BatchForTail(i), i, i + 1);
  EXPECT_EQ(Offsets(tail, 2), (List{2, 3}));
  EXPECT_EQ(Offsets(old, 16, {.bytes_max = 1}), List{16});
  old.Insert(BatchForTail(20), 20, 21);
  EXPECT_EQ(Offsets(old, 18), List{}) << "the least recently used one went";
  EXPECT_EQ(Offsets(old, 16), List{16});
}

TEST(Tail, EachCacheChargesASharedBlockOnce) {
  const std::size_t size = BatchForTail(0).size();
  const Slice frame = Flatten(Slices(4, BatchForTail(0)));
  TailCache cache(1 << 20), other_cache(1 << 20);
  Tail one(cache), two(cache), three(cache), other(other_cache);
  one.Append(frame.Sub(0, size), 0, 1);
  two.Append(frame.Sub(size, size), 0, 1);
  three.Append(frame.Sub(2 * size, size), 0, 1);
  other.Append(frame.Sub(3 * size, size), 0, 1);
  EXPECT_EQ(cache.bytes(), frame.size());
  one.DropWritten(1);
  two.Unpin(1);
  EXPECT_EQ(cache.bytes(), frame.size() + size) << "the frame, and the copy of what was written";
  three.Clear();
  EXPECT_EQ(cache.bytes(), size);
  EXPECT_EQ(other_cache.bytes(), frame.size());
}

TEST(Tail, WhatNobodyWillReadAgainGoesAtOnce) {
  TailCache cache(1 << 20);
  Tail tail(cache);
  for (int i = 0; i < 3; ++i) tail.Append(BatchForTail(i), i, i + 1);
  tail.DropWritten(2);
  EXPECT_EQ(cache.bytes(), BatchForTail(2).block_size());
  tail.Insert(Flatten({BatchForTail(0), BatchForTail(1)}), 0, 2);
  EXPECT_EQ(Offsets(tail, 0, {.bytes_max = 1}), List{0});
  EXPECT_EQ(Offsets(tail, 1), (List{1, 2}));
  EXPECT_EQ(cache.bytes(), BatchForTail(2).block_size()) << "the segment's run was read to its end";
}

TEST(Tail, LimitsAndTheBatchThatHoldsTheOffset) {
  TailCache cache(1 << 20);
  Tail tail(cache);
  for (int i = 0; i < 4; ++i) tail.Append(BatchForTail(10 * i, 10), 10 * i, 10 * i + 10);
  const std::size_t size = BatchForTail(0, 10).size();
  EXPECT_EQ(Offsets(tail, 15), (List{10, 20, 30})) << "from the batch that contains the offset";
  EXPECT_EQ(Offsets(tail, 0, {.bytes_max = 2 * size}), (List{0, 10}));
  EXPECT_EQ(Offsets(tail, 0, {.bytes_max = 2 * size - 1}), (List{0}));
  EXPECT_EQ(Offsets(tail, 0, {.bytes_max = 1}), (List{0})) << "at least one";
  EXPECT_EQ(Offsets(tail, 0, {.bytes_max = 1, .at_least_one = false}), List{});
  EXPECT_EQ(Offsets(tail, 0, {.offset_max = 20}), (List{0, 10}));
  EXPECT_EQ(Offsets(tail, 0, {.offset_max = 19}), List{0})
      << "a batch is below whole or not at all";
}

TEST(Tail, ASmallSliceOfALargeBlockIsCopiedWhenUnpinned) {
  TailCache cache(1 << 20);
  Tail tail(cache);
  const Slice batch = BatchForTail(0);
  Slice frame = Slice::Allocate(100'000);
  std::memcpy(frame.mutable_bytes().data(), batch.data(), batch.size());
  tail.Append(frame.Sub(0, batch.size()), 0, 1);
  EXPECT_EQ(cache.bytes(), 100'000U);
  tail.Unpin(1);
  EXPECT_EQ(cache.bytes(), batch.size());
  EXPECT_EQ(Offsets(tail, 0), List{0});
}

TEST(Tail, ConsecutiveCopiesBecomeOneRun) {
  TailCache cache(1 << 20);
  Tail tail(cache);
  const std::size_t size = BatchForTail(0).size();
  for (const int offset : {0, 1, 2, 5, 6, 7}) {
    const Slice frame = Flatten(Slices(3, BatchForTail(offset)));
    tail.Append(frame.Sub(0, size), offset, offset + 1);
  }
  tail.Unpin(7);
  EXPECT_EQ(cache.bytes(), (5 + 3) * size);
  EXPECT_EQ(Offsets(tail, 1), (List{1, 2})) << "a run does not span a gap";
  EXPECT_EQ(Offsets(tail, 6), (List{6, 7}));
  BatchRange range;
  tail.Read({}, range);
  EXPECT_EQ(range.batches.size(), 1U);
}

TEST(Tail, AReadRunReplacesWhatItCovers) {
  TailCache cache(1 << 20);
  Tail tail(cache);
  for (int i = 0; i < 4; ++i) tail.Append(BatchForTail(i), i, i + 1);
  tail.Unpin(2);
  tail.Insert(Flatten({BatchForTail(0), BatchForTail(1)}), 0, 2);
  EXPECT_EQ(Offsets(tail, 1), (List{1, 2, 3}));
  tail.Insert(Flatten({BatchForTail(0), BatchForTail(1)}), 0,
              2);  // again: that reader has passed it
  tail.Insert(Flatten({BatchForTail(1), BatchForTail(2)}), 1, 3);
  EXPECT_EQ(Offsets(tail, 0), (List{0, 1, 2, 3})) << "what reaches into pinned runs is not taken";
}

}  // namespace
}  // namespace kronika::wal
