// Reads against a model: after any sequence of appends, checkpoints, restarts and crashes, a read
// from any offset with any limit gives exactly the whole batches that a list of them would give, if
// not always as many. Seen to fail with a limit that lets the batch at offset_max through.
#include <gtest/gtest.h>
// After GoogleTest, which it expects.
#include <rapidcheck/gtest.h>

#include "compaction_world.h"

namespace kronika::wal {
namespace {

struct Model {
  const std::vector<LoggedBatch>& journal;

  // The batch that holds `offset`.
  std::size_t Holding(std::int64_t offset) const {
    for (std::size_t i = 0; i < journal.size(); ++i) {
      if (ParseBatchHeader(journal[i].batch.bytes())->next_offset() > offset) return i;
    }
    return journal.size();
  }
};

void CheckRead(LogWorld& world, std::int64_t offset, const ReadLimits& limits) {
  const Model model{world.journal()};
  auto range = world.Read(offset, limits);
  RC_ASSERT(range.has_value());
  std::string found;
  for (const Slice& slice : range->batches) found += slice.text();
  RC_ASSERT(found.size() == range->bytes);
  std::string expected;
  std::size_t next = model.Holding(offset);
  while (expected.size() < found.size() && next < model.journal.size()) {
    expected += model.journal[next++].batch.text();
  }
  RC_ASSERT(found == expected);
  const bool at_end = next == model.journal.size();
  if (found.empty()) {
    const bool stopped =
        !at_end &&
        ParseBatchHeader(model.journal[next].batch.bytes())->last_offset() >= limits.offset_max;
    RC_ASSERT(at_end || stopped || !limits.at_least_one);
  }
  if (!found.empty()) {
    const auto last = ParseBatchHeader(model.journal[next - 1].batch.bytes());
    RC_ASSERT(last->last_offset() < limits.offset_max);
    RC_ASSERT(range->next_offset == last->next_offset());
    const bool one = model.Holding(offset) + 1 == next;
    RC_ASSERT(found.size() <= limits.bytes_max || (one && limits.at_least_one));
  }
}

RC_GTEST_PROP(PartitionLogProperty, ReadsEqualAListOfBatches, ()) {
  LogWorld world(*rc::gen::inRange<std::uint64_t>(1, 1'000'000), SmallOptions());
  world.cache_bytes = *rc::gen::element<std::size_t>(0, 2000, 1 << 20);
  world.Restart();
  const auto steps = *rc::gen::container<std::vector<int>>(rc::gen::inRange(0, 12));
  for (const int step : steps) {
    if (step < 7) {
      world.Append(*rc::gen::inRange(1, 6), *rc::gen::inRange<std::size_t>(0, 700), 1000 + step);
    } else if (step == 7) {
      RC_ASSERT(world.Checkpoint().has_value());
    } else if (step == 8) {
      world.Crash();
    } else if (step == 9) {
      world.Settle();
    } else {
      const auto offset = *rc::gen::inRange<std::int64_t>(0, world.log().end_offset() + 1);
      CheckRead(world, offset,
                {.bytes_max = *rc::gen::inRange<std::size_t>(1, 4000),
                 .at_least_one = *rc::gen::arbitrary<bool>(),
                 .offset_max = *rc::gen::inRange<std::int64_t>(0, world.log().end_offset() + 2)});
    }
  }
  world.ExpectSame();
}

// A compacted log against a model: after any sequence of appends with deletions, checkpoints,
// passes with any memory, crashes within them and restarts, a reader of the whole log knows exactly
// the keys and values of the model, and below cleaned_to a key has one record at most.
RC_GTEST_PROP(CompactionProperty, ACompactedLogEqualsItsModel, ()) {
  CompactionWorld world(*rc::gen::inRange<std::uint64_t>(1, 1'000'000));
  world.cache_bytes = *rc::gen::element<std::size_t>(0, 2000, 1 << 20);
  world.delete_retention_ms = *rc::gen::element<std::int64_t>(0, 20, 100'000);
  world.Restart();
  world.disk().SetDelays(std::chrono::microseconds(50), std::chrono::microseconds(400));
  const auto keys = *rc::gen::inRange<std::size_t>(1, 30);
  const auto steps = *rc::gen::container<std::vector<int>>(rc::gen::inRange(0, 20));
  for (const int step : steps) {
    world.now_ms += 3;
    if (step < 10) {
      for (int i = 0; i < 12; ++i) world.AppendRandom(keys);
    } else if (step < 12) {
      RC_ASSERT(world.TakeCheckpoint().has_value());
    } else if (step < 15) {
      const auto map_bytes = *rc::gen::element<std::size_t>(0, 500, 1 << 20);
      auto outcome = world.Compact(map_bytes);
      if (!outcome) RC_ASSERT(outcome.error().code == ErrorCode::kBusy);
    } else if (step < 17) {
      world.log().Compact(world.Task(), [](auto) {});
      world.scheduler().RunFor(
          std::chrono::microseconds(*rc::gen::inRange<std::int64_t>(0, 30'000)));
    } else if (step == 17) {
      world.CrashAndForget();
    } else if (step == 18) {
      world.Settle();
      world.log().SettleCompacted();
    } else {
      world.CheckAgainstModel();
    }
    if (::testing::Test::HasFailure()) RC_FAIL("see above");
  }
  world.CheckAgainstModel();
  RC_ASSERT(world.Verify().has_value());
  RC_ASSERT(!::testing::Test::HasFailure());
}

}  // namespace
}  // namespace kronika::wal
